package io.tempo.core.ingest.kafka;

import io.tempo.core.retry.IntervalTimer;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Periodically commits consumed offsets, for readers whose correctness does not depend on them. The
 * commits show the lag to others, and spare the next owner from reading records again. Used by the
 * polling thread.
 */
final class ConsumedOffsetCommitter {

    private static final Logger LOG = LoggerFactory.getLogger(ConsumedOffsetCommitter.class);

    private static final Duration LAST_COMMIT = Duration.ofSeconds(5);

    private final Consumer<?, ?> consumer;
    private final Duration interval;
    private final Clock clock;
    private Instant last;

    /** When all offsets were last committed, new or not. */
    private Instant lastOfAll;

    ConsumedOffsetCommitter(Consumer<?, ?> consumer, Duration interval, Clock clock) {
        this.consumer = consumer;
        this.interval = interval;
        this.clock = clock;
        this.last = clock.instant();
        this.lastOfAll = last;
    }

    /** Commits asynchronously if a commit is due. */
    void commitIfDue(Collection<LogPartition> partitions) {
        Instant now = clock.instant();
        if (!IntervalTimer.hasPassed(interval, last, now)) {
            return;
        }
        last = now;
        boolean all = IntervalTimer.hasPassed(SpanLogReader.COMMIT_AGAIN, lastOfAll, now);
        if (all) {
            lastOfAll = now;
        }
        Map<LogPartition, OffsetAndMetadata> taken = taken(partitions, all);
        if (!taken.isEmpty()) {
            consumer.commitAsync(
                    byName(taken),
                    (sent, failure) -> {
                        if (failure == null) {
                            committed(taken);
                        } else {
                            LOG.debug("committing offsets failed: {}", failure.getMessage());
                        }
                    });
        }
    }

    /** Commits before partitions are revoked; a failure is harmless. */
    void commitNow(Collection<LogPartition> partitions) {
        Map<LogPartition, OffsetAndMetadata> taken = taken(partitions, false);
        if (taken.isEmpty()) {
            return;
        }
        try {
            try {
                consumer.commitSync(byName(taken), LAST_COMMIT);
            } catch (WakeupException stopped) {
                consumer.commitSync(byName(taken), LAST_COMMIT);
            }
            committed(taken);
        } catch (KafkaException e) {
            LOG.debug("committing offsets failed: {}", e.getMessage());
        }
    }

    /** The consumed offsets: all, or only those that are not committed yet. */
    private static Map<LogPartition, OffsetAndMetadata> taken(
            Collection<LogPartition> partitions, boolean all) {
        Map<LogPartition, OffsetAndMetadata> taken = new HashMap<>();
        for (LogPartition partition : partitions) {
            long position = partition.progress().position();
            if (position >= 0) {
                OffsetAndMetadata commit = partition.commitOf(position);
                if (all || !partition.isCommitted(commit)) {
                    taken.put(partition, commit);
                }
            }
        }
        return taken;
    }

    private static Map<TopicPartition, OffsetAndMetadata> byName(
            Map<LogPartition, OffsetAndMetadata> taken) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        taken.forEach((partition, offset) -> offsets.put(partition.topicPartition(), offset));
        return offsets;
    }

    private static void committed(Map<LogPartition, OffsetAndMetadata> taken) {
        taken.forEach(LogPartition::committed);
    }
}
