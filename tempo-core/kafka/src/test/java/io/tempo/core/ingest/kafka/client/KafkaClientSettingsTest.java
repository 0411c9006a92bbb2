package io.tempo.core.ingest.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.testing.TestCertificates;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

class KafkaClientSettingsTest {

    private static IngestConfig.Kafka kafka(String key, Path file) throws Exception {
        String yaml =
                "ingest: {kafka: {address: 'localhost:9092', topic: spans, tls_enabled: true, %s: '%s'}}"
                        .formatted(key, file);
        return ConfigLoader.fromYaml(yaml).ingest().kafka();
    }

    @Test
    void aFileThatCannotBeUsedIsNamedBeforeAnyConnection(@TempDir Path folder) throws Exception {
        Path absent = folder.resolve("absent.pem");
        IngestConfig.Kafka missing = kafka("tls_ca_path", absent);
        assertThatThrownBy(() -> KafkaClientSettings.of(missing))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(
                        "ingest.kafka.tls_ca_path: "
                                + absent
                                + ": there is no such file or folder");
        Path junk = Files.writeString(folder.resolve("junk.pem"), "junk");
        IngestConfig.Kafka unusable = kafka("tls_ca_path", junk);
        assertThatThrownBy(() -> KafkaClientSettings.of(unusable))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("ingest.kafka.tls_")
                .hasMessageContaining("junk.pem");
    }

    @Test
    void aClientCanBeCreatedWhileAFileIsBeingRenewed(@TempDir Path folder) throws Exception {
        Path authority = TestCertificates.make(folder, "kafka", "dns:kafka").certificate();
        IngestConfig.Kafka kafka = kafka("tls_ca_path", authority);
        Object tls = KafkaClientSettings.of(kafka).get(KafkaTlsEngineFactory.TLS_CONFIG);

        Files.writeString(authority, "-----BEGIN");

        assertThat(KafkaClientSettings.reader(kafka, "group"))
                .containsEntry(KafkaTlsEngineFactory.TLS_CONFIG, tls);
    }

    @Test
    void deadConnectionsAreGivenUpInTimeForAnotherAttempt() {
        IngestConfig.Kafka kafka = ConfigLoader.fromYaml("").ingest().kafka();
        assertThat(KafkaClientSettings.reader(kafka, "group"))
                .containsEntry("request.timeout.ms", 10_000);
        assertThat(KafkaClientSettings.admin(kafka, Duration.ofSeconds(15)))
                .containsEntry("request.timeout.ms", 5_000)
                .containsEntry("default.api.timeout.ms", 15_000);
    }

    @Test
    void adminClientsMayTakeTheDialTimeoutToConnect() {
        IngestConfig.Kafka kafka =
                ConfigLoader.fromYaml("ingest: {kafka: {dial_timeout: 12s}}").ingest().kafka();
        assertThat(KafkaClientSettings.admin(kafka, Duration.ofSeconds(15)))
                .containsEntry("request.timeout.ms", 12_000);
    }

    @Test
    void consumersNameTheProtocolThatTheirAssignorsNeed() {
        IngestConfig.Kafka kafka = ConfigLoader.fromYaml("").ingest().kafka();
        assertThat(KafkaClientSettings.reader(kafka, "group"))
                .containsEntry("group.protocol", "classic");
    }
}
