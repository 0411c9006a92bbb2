package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProducerSettingsTest {
    @ParameterizedTest
    @CsvSource({"1, 1000000", "8, 262144", "1000, 65536"})
    void fewPartitionsGetLargeBatches(int partitions, int bytes) {
        IngestConfig.Kafka kafka = ConfigLoader.fromYaml("").ingest().kafka();

        assertThat(ProducerSettings.batchBytes(kafka, 64 << 20, partitions)).isEqualTo(bytes);
    }
}
