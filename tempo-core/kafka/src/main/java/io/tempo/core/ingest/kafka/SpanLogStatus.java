package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The span log and who reads it, as Kafka told it: for operators.
 *
 * @param partitions in order; empty while nothing is known
 * @param liveStores members of the live-stores' groups, also those that have no partition
 * @param asOf when Kafka told it; the epoch if it never has
 * @param problem why Kafka does not tell more or anything newer; empty if it does
 */
public record SpanLogStatus(
        List<Partition> partitions,
        List<LiveStoreMember> liveStores,
        Instant asOf,
        Optional<String> problem) {

    /** Nothing was told yet. */
    static final SpanLogStatus UNKNOWN =
            new SpanLogStatus(List.of(), List.of(), Instant.EPOCH, Optional.empty());

    /**
     * A partition.
     *
     * @param begin offset of the first record that is left; empty if its leader did not answer
     * @param end offset of the next record that is written; empty if its leader did not answer
     * @param leaderEpoch of the leader that told {@code end}; empty if the brokers have no epochs
     * @param owners live-stores that have it
     * @param groups how far those are that read it, block-builders first
     */
    public record Partition(
            int id,
            OptionalLong begin,
            OptionalLong end,
            Optional<Integer> leaderEpoch,
            List<LiveStoreMember> owners,
            List<Progress> groups) {

        public Partition {
            owners = List.copyOf(owners);
            groups = List.copyOf(groups);
        }

        /**
         * How many records a group is behind: all that are left if it has committed nothing; empty
         * if the partition's leader did not answer.
         */
        public OptionalLong lag(Progress group) {
            if (begin.isEmpty() || end.isEmpty()) {
                return OptionalLong.empty();
            }
            long from = Math.max(begin.getAsLong(), group.committed().orElse(0));
            return OptionalLong.of(Math.max(0, end.getAsLong() - from));
        }
    }

    /**
     * How far a consumer group is in a partition.
     *
     * @param commit the position of the first record that it has not done yet; empty if it has
     *     committed none
     */
    public record Progress(String group, Optional<OffsetAndMetadata> commit) {

        /** The offset of the commit. */
        public OptionalLong committed() {
            return commit.stream().mapToLong(OffsetAndMetadata::offset).findAny();
        }

        /** What a live-store has reported with the commit. */
        public Optional<OldestHeldOffset> held() {
            return commit.flatMap(OldestHeldOffset::of);
        }
    }

    public SpanLogStatus {
        partitions = List.copyOf(partitions);
        liveStores = List.copyOf(liveStores);
    }

    SpanLogStatus with(String newProblem) {
        return new SpanLogStatus(partitions, liveStores, asOf, Optional.of(newProblem));
    }

    /** Which live-stores have which partitions. */
    public PartitionOwnership ownership() {
        return new PartitionOwnership(partitions.stream().map(Partition::owners).toList());
    }
}
