package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;

import io.tempo.core.ingest.kafka.client.KafkaClients;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.junit.jupiter.api.Test;

import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Commits while members of the group come and go. */
class SpanLogReaderCommitTest {

    private static final TopicPartition FIRST = new TopicPartition("log", 0);
    private static final TopicPartition SECOND = new TopicPartition("log", 1);

    private final Map<Integer, LogPartition> owned = new HashMap<>();

    /** A member whose first commit meets a rebalance, which ends with the next poll. */
    private static final class Member extends MockConsumer<byte[], byte[]> {

        private final List<TopicPartition> after;
        private boolean changing;

        Member(List<TopicPartition> after) {
            super("none");
            this.after = after;
        }

        /** Gives it both partitions. */
        void join() {
            updateBeginningOffsets(Map.of(FIRST, 0L, SECOND, 0L));
            rebalance(List.of(FIRST, SECOND));
            changing = true;
        }

        @Override
        public synchronized void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets) {
            if (changing) {
                changing = false;
                schedulePollTask(() -> rebalance(after));
                throw new RebalanceInProgressException();
            }
            super.commitSync(offsets);
        }
    }

    private SpanLogReader reader(Member member) {
        IngestConfig.Kafka kafka =
                ConfigLoader.fromYaml("ingest: {kafka: {address: localhost:1, topic: log}}")
                        .ingest()
                        .kafka();
        SpanLogReader reader =
                new SpanLogReader(
                        kafka,
                        KafkaClients.REAL,
                        member,
                        new SpanLogAdmin(kafka, KafkaClients.REAL),
                        new SimpleMeterRegistry().counter("unreadable"),
                        Clock.systemUTC());
        reader.join(
                new SpanLogListener() {
                    @Override
                    public void assigned(LogPartition partition) {
                        owned.put(partition.number(), partition);
                    }

                    @Override
                    public void revoked(LogPartition partition) {
                        owned.remove(partition.number());
                    }
                });
        member.join();
        return reader;
    }

    @Test
    void isMadeAfterTheRebalance() {
        SpanLogReader reader = reader(new Member(List.of(FIRST)));
        assertThat(owned).containsOnlyKeys(0, 1);
        LogPartition first = owned.get(0);
        reader.commit(first, new OffsetAndMetadata(7, "note"));
        assertThat(reader.committed(first)).isEqualTo(new OffsetAndMetadata(7, "note"));
        assertThat(owned).containsOnlyKeys(0);
    }

    @Test
    void isNotMadeForWhoHasThePartitionNow() {
        SpanLogReader reader = reader(new Member(List.of(SECOND)));
        LogPartition first = owned.get(0);
        assertThatThrownBy(() -> reader.commit(first, new OffsetAndMetadata(7)))
                .isInstanceOf(CommitFailedException.class)
                .hasMessageContaining("partition 0");
        assertThat(owned).containsOnlyKeys(1);
    }
}
