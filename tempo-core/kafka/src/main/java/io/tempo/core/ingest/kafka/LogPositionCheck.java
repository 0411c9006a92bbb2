package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

import java.util.Optional;

/**
 * Checks whether a reader's position in a Kafka partition is still valid after the log may have
 * lost records. All readers use this one rule.
 *
 * <p>A broker that loses the end of a log, as in a power failure, gives the same offsets to new
 * records. So a position is an offset with the leader epoch of the record before it, from which
 * Kafka tells where the log diverges (KIP-320). A reader resumes there. If no epoch tells, it
 * resumes at its offset or at the log's end, whichever is earlier. It never resumes at the log's
 * beginning, which would duplicate spans and restore redacted ones.
 *
 * <p>A recreated topic is another log; callers recognize it themselves. Thread-safe.
 */
public final class LogPositionCheck {

    private LogPositionCheck() {}

    /** The position after a record. */
    public static OffsetAndMetadata after(ConsumerRecord<?, ?> record) {
        return new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), "");
    }

    /**
     * Up to where the log is still the one in which a position was taken.
     *
     * @param divergence the point of divergence that Kafka has reported for the position
     * @param end the log's end offset
     * @return the position itself if no loss is known; else where the log diverges, with an epoch;
     *     or, if epochs do not tell, the earlier end of the log, without one
     */
    public static OffsetAndMetadata intactUpTo(
            OffsetAndMetadata position, Optional<OffsetAndMetadata> divergence, long end) {
        return divergence.orElse(end < position.offset() ? new OffsetAndMetadata(end) : position);
    }

    /**
     * Whether the log has had another leader since a position was taken. Otherwise it cannot
     * diverge.
     *
     * @param leaderEpoch the epoch of the current leader
     */
    public static boolean hasNewLeader(OffsetAndMetadata position, Optional<Integer> leaderEpoch) {
        return position.leaderEpoch().flatMap(old -> leaderEpoch.filter(e -> e > old)).isPresent();
    }

    /** Whether a record lies before a position, but was written after it: the log diverges. */
    public static boolean isReplacement(ConsumerRecord<?, ?> record, OffsetAndMetadata position) {
        return record.offset() < position.offset() && hasNewLeader(position, record.leaderEpoch());
    }

    /**
     * Returns the offset at which a partition's log has diverged, if a consumer's exception reports
     * one.
     */
    public static Optional<OffsetAndMetadata> divergence(
            OffsetOutOfRangeException failure, TopicPartition partition) {
        return failure instanceof LogTruncationException truncation
                ? Optional.ofNullable(truncation.divergentOffsets().get(partition))
                : Optional.empty();
    }

    /**
     * Asks Kafka where a partition diverges before a position, and leaves the consumer there.
     *
     * @param consumer has the partition, knows its leader, and has no offset reset policy
     * @return empty if it does not, or if epochs do not tell
     */
    static Optional<OffsetAndMetadata> divergence(
            Consumer<?, ?> consumer, TopicPartition partition, OffsetAndMetadata position) {
        try {
            consumer.seek(partition, position);
            consumer.position(partition);
            return Optional.empty();
        } catch (LogTruncationException e) {
            if (!e.partitions().contains(partition)) {
                throw new TimeoutException(
                        "the log truncation of another partition must be handled first; will retry",
                        e);
            }
            return divergence(e, partition);
        }
    }

    /** Ends a log message about a loss, for a result of {@link #intactUpTo}. */
    public static String describeResumption(OffsetAndMetadata intact) {
        return "resuming at offset "
                + intact.offset()
                + (intact.leaderEpoch().isPresent()
                        ? ", where the log was truncated"
                        : ". No leader epoch tells where the loss begins, so records that were"
                                + " written since may be missing from blocks");
    }
}
