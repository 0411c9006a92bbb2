package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConsumerGroupsTest {

    private static IngestConfig.Kafka kafka(String group) {
        return ConfigLoader.fromYaml("ingest: {kafka: {consumer_group: '%s'}}".formatted(group))
                .ingest()
                .kafka();
    }

    @ParameterizedTest
    @CsvSource({
        "'', block-builder, live-store-zone-a",
        "mine, mine, mine-live-store-zone-a",
        "live-store-zone-a, live-store-zone-a, live-store-zone-a-live-store-zone-a",
        "block-builder, block-builder, block-builder-live-store-zone-a",
    })
    void namesOfGroups(String configured, String blockBuilders, String liveStores) {
        IngestConfig.Kafka kafka = kafka(configured);
        assertThat(ConsumerGroups.blockBuilders(kafka)).isEqualTo(blockBuilders);
        assertThat(ConsumerGroups.liveStores(kafka, "live-store-zone-a-12")).isEqualTo(liveStores);
        assertThat(ConsumerGroups.isLiveStores(kafka, liveStores)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "mine", "live-store", "live-store-0", "block-builder", "x-y"})
    void noConfigurationPutsBlockBuildersAndLiveStoresIntoOneGroup(String configured) {
        IngestConfig.Kafka kafka = kafka(configured);
        for (String instance : new String[] {"live-store-0", "block-builder-0", "a", "a-1", "-0"}) {
            assertThat(ConsumerGroups.liveStores(kafka, instance))
                    .isNotEqualTo(ConsumerGroups.blockBuilders(kafka));
        }
    }

    @Test
    void liveStoresAreKnownByTheirGroups() {
        assertThat(ConsumerGroups.liveStores(kafka(""), "pod-7")).isEqualTo("live-store-pod");
        assertThat(ConsumerGroups.isLiveStores(kafka(""), "tempo-live-store-zone-b")).isTrue();
        assertThat(ConsumerGroups.isLiveStores(kafka(""), "block-builder")).isFalse();
        assertThat(ConsumerGroups.isLiveStores(kafka("mine"), "live-store")).isFalse();
        assertThat(ConsumerGroups.isLiveStores(kafka("live-store"), "live-store")).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "store-1.example.com, live-store-store.example.com",
        "store-22.example.com, live-store-store.example.com",
        "store-1.zone-b.example.com, live-store-store.zone-b.example.com",
        "zone-1.store-3, live-store-zone-1.store",
        "store.rack-1.example.com, live-store-store.rack-1.example.com",
    })
    void theNumberOfAHostComesBeforeItsDomain(String instance, String group) {
        assertThat(ConsumerGroups.liveStores(kafka(""), instance)).isEqualTo(group);
    }

    @Test
    void aGroupForEachPartitionIsRefused() {
        assertThatThrownBy(() -> ConsumerGroups.blockBuilders(kafka("g-<partition>")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("ingest.kafka.consumer_group 'g-<partition>'");
    }
}
