package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

final class PartitionCheckpointTest {

    private static final Uuid TOPIC = new Uuid(1, 1);
    private static final Uuid OTHER_TOPIC = new Uuid(2, 2);

    private static PartitionCheckpoint checkpoint(Uuid topic) {
        return new PartitionCheckpoint(topic.toString(), 10, 11, Optional.of(5), Optional.of(6));
    }

    @Test
    void aCheckpointIsReadAsItWasWritten(@TempDir Path folder) throws IOException {
        ObjectStore objects = new LocalObjectStore(folder);
        checkpoint(TOPIC).write(objects, "spans", 3);

        assertThat(PartitionCheckpoint.read(objects, "spans", 3)).contains(checkpoint(TOPIC));
        assertThat(PartitionCheckpoint.read(objects, "spans", 4)).isEmpty();
    }

    /** Taking it for offset 0 or for another topic's would build deleted blocks again. */
    @ParameterizedTest
    @ValueSource(strings = {"{\"topicId\"", "{\"offset\": 10}", "{\"topicId\": \"a\"}"})
    void aDamagedCheckpointIsRefused(String json, @TempDir Path folder) throws IOException {
        ObjectStore objects = new LocalObjectStore(folder);
        objects.put(PartitionCheckpoint.key("spans", 3), json.getBytes(UTF_8));

        assertThatIOException()
                .isThrownBy(() -> PartitionCheckpoint.read(objects, "spans", 3))
                .withMessageContaining("span-log.spans.3.json is damaged");
    }

    @ParameterizedTest
    @CsvSource({"9, , true", "10, , false", "10, 5, false", "11, 6, false", "20, 4, true"})
    void aCheckpointIsAfterACommitOfALowerOffsetOrEpoch(long offset, Integer epoch, boolean after) {
        OffsetAndMetadata commit = new OffsetAndMetadata(offset, Optional.ofNullable(epoch), "");

        assertThat(checkpoint(TOPIC).isAfter(commit)).isEqualTo(after);
    }

    @Test
    void onlyEqualIdsProveTheSameTopic() {
        assertThat(checkpoint(TOPIC).isOf(TOPIC)).isTrue();
        assertThat(checkpoint(TOPIC).isOf(OTHER_TOPIC)).isFalse();
        assertThat(checkpoint(Uuid.ZERO_UUID).isOf(Uuid.ZERO_UUID)).isFalse();
    }

    @Test
    void onlyTwoKnownIdsProveAnotherTopic() {
        assertThat(checkpoint(TOPIC).isOfAnotherTopic(OTHER_TOPIC)).isTrue();
        assertThat(checkpoint(TOPIC).isOfAnotherTopic(TOPIC)).isFalse();
        assertThat(checkpoint(TOPIC).isOfAnotherTopic(Uuid.ZERO_UUID)).isFalse();
        assertThat(checkpoint(Uuid.ZERO_UUID).isOfAnotherTopic(TOPIC)).isFalse();
    }
}
