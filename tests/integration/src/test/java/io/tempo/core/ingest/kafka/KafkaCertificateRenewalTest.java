package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.TestCertificates;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Running clients whose certificate is renewed, and a real broker that then refuses the old one.
 */
@FullSuite
final class KafkaCertificateRenewalTest {

    private static final TopicPartition PARTITION = new TopicPartition("spans", 0);

    private final List<Long> offsets = new ArrayList<>();

    private static IngestConfig.Kafka kafka(
            KafkaBroker broker, Path authority, Path certificate, Path key) {
        String yaml =
                """
                ingest:
                  kafka:
                    address: %s
                    write_timeout: 2m
                    tls_enabled: true
                    tls_ca_path: %s
                    tls_cert_path: %s
                    tls_key_path: %s
                """
                        .formatted(broker.tlsAddress(), authority, certificate, key);
        return ConfigLoader.fromYaml(yaml).ingest().kafka();
    }

    private static Admin admin(IngestConfig.Kafka kafka) {
        return KafkaClients.REAL.admin(KafkaClientSettings.admin(kafka, Duration.ofMinutes(2)));
    }

    private void writeAndRead(Producer<byte[], byte[]> producer, Consumer<?, ?> consumer)
            throws Exception {
        long offset =
                producer.send(new ProducerRecord<>(PARTITION.topic(), new byte[1])).get().offset();
        Eventually.until(
                "the record arrives",
                () -> {
                    consumer.poll(Duration.ofMillis(500))
                            .forEach(record -> offsets.add(record.offset()));
                    return offsets.contains(offset);
                });
    }

    @Test
    void clientsReconnectWithTheRenewedCertificate(@TempDir Path directory) throws Exception {
        TestCertificates.Pair own = TestCertificates.make(directory, "broker", "ip:127.0.0.1");
        TestCertificates.Pair old = TestCertificates.make(directory, "old", "dns:client");
        TestCertificates.Pair renewed = TestCertificates.make(directory, "new", "dns:client");
        Path certificate = Files.copy(old.certificate(), directory.resolve("tls.crt"));
        Path key = Files.copy(old.key(), directory.resolve("tls.key"));
        try (KafkaBroker broker =
                KafkaBroker.start(directory.resolve("broker"), own, old.certificate())) {
            IngestConfig.Kafka kafka = kafka(broker, own.certificate(), certificate, key);
            try (Admin admin = admin(kafka);
                    Producer<byte[], byte[]> producer =
                            KafkaClients.REAL.producer(ProducerSettings.of(kafka, 1 << 20));
                    Consumer<byte[], byte[]> consumer =
                            KafkaClients.REAL.consumer(KafkaClientSettings.consumer(kafka))) {
                admin.createTopics(List.of(new NewTopic(PARTITION.topic(), 1, (short) 1)))
                        .all()
                        .get();
                consumer.assign(List.of(PARTITION));
                consumer.seek(PARTITION, 0);
                writeAndRead(producer, consumer);

                Files.copy(renewed.certificate(), certificate, StandardCopyOption.REPLACE_EXISTING);
                try (Admin beforeTheKey = admin(kafka)) {
                    assertThat(beforeTheKey.describeCluster().nodes().get()).hasSize(1);
                }
                Files.copy(renewed.key(), key, StandardCopyOption.REPLACE_EXISTING);
                broker.restartTrusting(renewed.certificate());

                writeAndRead(producer, consumer);
                assertThat(offsets).containsExactly(0L, 1L);
                assertThat(admin.listTopics().names().get()).containsExactly(PARTITION.topic());
            }
            try (Admin notRenewed =
                    admin(kafka(broker, own.certificate(), old.certificate(), old.key()))) {
                assertThatThrownBy(() -> notRenewed.describeCluster().nodes().get())
                        .hasCauseInstanceOf(SslAuthenticationException.class);
            }
        }
    }
}
