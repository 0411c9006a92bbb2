package io.tempo.blockbuilder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.SectionSize;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;

class BlockBuilderSettingsTest {

    private static BlockBuilderSettings settings(String blockBuilder) {
        return BlockBuilderSettings.of(
                ConfigLoader.fromYaml(
                        "ingest: {kafka: {topic: spans}}\nblock_builder: {" + blockBuilder + "}"));
    }

    @Test
    void listedPartitionsWin() {
        assertThat(
                        settings(
                                        "instance_id: b-1, partitions_per_instance: 3,"
                                            + " assigned_partitions: {b-0: [0], b-1: [4, 2, 4]}")
                                .partitions())
                .contains(List.of(2, 4));
    }

    @Test
    void theInstancesNumberGivesARange() {
        assertThat(settings("instance_id: b-0, partitions_per_instance: 2").partitions())
                .contains(List.of(0, 1));
        assertThat(settings("instance_id: zone-2-b-12, partitions_per_instance: 3").partitions())
                .contains(List.of(36, 37, 38));
        assertThat(settings("instance_id: b-1.example.com, partitions_per_instance: 2").partitions())
                .contains(List.of(2, 3));
    }

    @Test
    void withoutEitherKafkaAssignsThem() {
        assertThat(settings("instance_id: b-1").partitions()).isEmpty();
    }

    @Test
    void anInstanceThatIsNotListedIsAnError() {
        assertThatThrownBy(() -> settings("instance_id: c, assigned_partitions: {b: [0]}"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("assigned_partitions has no entry for this instance, 'c'");
    }

    @Test
    void anInstanceWithoutANumberIsAnError() {
        for (String id : List.of("builder", "b-99999999999", "b-2147483647")) {
            assertThatThrownBy(
                            () -> settings("instance_id: " + id + ", partitions_per_instance: 2"))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("block_builder.instance_id '" + id + "'");
        }
    }

    @Test
    void partitionsAreNotNegative() {
        assertThatThrownBy(() -> settings("instance_id: b, assigned_partitions: {b: [-1]}"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("has -1");
    }

    @Test
    void aTopicIsNeeded() {
        assertThatThrownBy(() -> BlockBuilderSettings.of(ConfigLoader.defaults()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("ingest.kafka.topic");
    }

    @Test
    void theDefaultsAreTheReferences() {
        BlockBuilderSettings settings = settings("instance_id: b");
        assertThat(settings.group()).isEqualTo("block-builder");
        assertThat(settings.size())
                .isEqualTo(new SectionSize(Duration.ofMinutes(5), SectionSize.MOST_BYTES));
        assertThat(settings.slack()).isEqualTo(Duration.ofMinutes(2));
        assertThat(settings.graceMillis()).isEqualTo(5_000);
    }
}
