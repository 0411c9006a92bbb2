package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.loader.ConfigLoader;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaLiveStoreSettingsTest {

    private final KafkaLiveStoreSettings settings =
            KafkaLiveStoreSettings.of(
                    ConfigLoader.fromYaml("ingest: {kafka: {address: 'localhost:9092'}}"), "here:9095");

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 12, 100, 1_000})
    void whatTheClientKeepsDoesNotGrowWithThePartitions(int partitions) {
        int ofOne =
                (int)
                        settings.consumer(partitions)
                                .get(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG);
        assertThat((long) partitions * ofOne).isLessThanOrEqualTo(64 << 20);
        assertThat(ofOne).isBetween(64 << 10, 8 << 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {12, 257, 1_000})
    void theBacklogOfOnePartitionEndsTheBrokersWait(int partitions) {
        var consumer = settings.consumer(partitions);
        assertThat((int) consumer.get(ConsumerConfig.FETCH_MIN_BYTES_CONFIG))
                .isLessThanOrEqualTo(
                        (int) consumer.get(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG));
    }
}
