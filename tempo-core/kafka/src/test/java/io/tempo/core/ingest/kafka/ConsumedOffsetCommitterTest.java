package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.MutableClock;

import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Which offsets are committed, and when. */
class ConsumedOffsetCommitterTest {

    private static final TopicPartition NAME = new TopicPartition("log", 0);
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private final List<Map<TopicPartition, OffsetAndMetadata>> commits = new ArrayList<>();
    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-01T00:00:00Z"));

    private final MockConsumer<byte[], byte[]> consumer =
            new MockConsumer<>("none") {
                @Override
                public synchronized void commitAsync(
                        Map<TopicPartition, OffsetAndMetadata> offsets,
                        OffsetCommitCallback callback) {
                    commits.add(offsets);
                    callback.onComplete(offsets, null);
                }
            };

    @Test
    void commitsGoOnAfterTheClockWasSetBack() {
        ConsumedOffsetCommitter taken = new ConsumedOffsetCommitter(consumer, INTERVAL, clock);
        LogPartition partition = new LogPartition(NAME);
        partition.readFrom(7);
        clock.advance(Duration.ofDays(-18));

        taken.commitIfDue(List.of(partition));

        assertThat(commits).containsExactly(Map.of(NAME, new OffsetAndMetadata(7)));
    }

    @Test
    void whatHasNotChangedIsCommittedAgainTwiceADay() {
        ConsumedOffsetCommitter taken = new ConsumedOffsetCommitter(consumer, INTERVAL, clock);
        LogPartition idle = new LogPartition(NAME);
        idle.readFrom(7);
        clock.advance(INTERVAL);
        taken.commitIfDue(List.of(idle));
        Map<TopicPartition, OffsetAndMetadata> seven = Map.of(NAME, new OffsetAndMetadata(7));
        assertThat(commits).containsExactly(seven);

        clock.advance(INTERVAL);
        taken.commitIfDue(List.of(idle));
        assertThat(commits).hasSize(1);

        for (int hour = 0; hour < 48; hour++) {
            clock.advance(Duration.ofHours(1));
            taken.commitIfDue(List.of(idle));
        }
        assertThat(commits).containsExactly(seven, seven, seven, seven, seven);
    }
}
