package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.retry.Backoff;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Batches of the log that are damaged where Kafka keeps them. Only their partition waits, for some
 * three minutes, in which it may get a leader that has the batch whole; then it is read on behind
 * them. For the thread that polls.
 */
final class DamagedBatches {

    private static final Logger LOG = LoggerFactory.getLogger(DamagedBatches.class);

    private final IngestConfig.Kafka kafka;
    private final KafkaClients clients;
    private final Consumer<?, ?> consumer;
    private final Counter dropped;
    private final Clock clock;
    private final Map<LogPartition, Damaged> waiting = new HashMap<>();

    private static final class Damaged {
        final long offset;
        final Backoff backoff;
        int tries = 1;

        Damaged(long offset) {
            this.offset = offset;
            this.backoff = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));
        }
    }

    /**
     * @param consumer that reads the log
     * @param dropped counts the records that are given up
     */
    DamagedBatches(
            IngestConfig.Kafka kafka,
            KafkaClients clients,
            Consumer<?, ?> consumer,
            Counter dropped,
            Clock clock) {
        this.kafka = kafka;
        this.clients = clients;
        this.consumer = consumer;
        this.dropped = dropped;
        this.clock = clock;
    }

    /** Whether a partition waits: then what comes of it is not what comes next. */
    boolean isWaiting(LogPartition partition) {
        return waiting.containsKey(partition);
    }

    /** A partition is not this process's any more, or read anew. */
    void forget(LogPartition partition) {
        waiting.remove(partition);
    }

    /**
     * A poll has failed at a damaged batch: finds out of which partition it is, which waits from
     * now on, unless the batch was given up before.
     *
     * @param reading the partitions that are being read
     * @param listener is told of a partition that waits
     * @return the partition, whose position is to be another before the next poll
     * @throws KafkaException the same if it is not to be found out
     */
    LogPartition found(
            KafkaException failure, Collection<LogPartition> reading, SpanLogListener listener) {
        LogPartition partition = partition(failure, reading);
        long offset = consumer.position(partition.topicPartition());
        if (!isWaiting(partition) && !partition.gaps().containsKey(offset)) {
            Damaged damaged = new Damaged(offset);
            waiting.put(partition, damaged);
            LOG.warn(
                    "cannot read {} at offset {}, will retry: {}",
                    partition.topicPartition(),
                    offset,
                    failure.getMessage());
            listener.unreadable(partition, offset, damaged.backoff.failed(clock.instant()));
        }
        return partition;
    }

    private LogPartition partition(KafkaException failure, Collection<LogPartition> reading) {
        Map<TopicPartition, LogPartition> byName = new HashMap<>();
        reading.forEach(partition -> byName.put(partition.topicPartition(), partition));
        return UnreadableBatch.partition(failure, byName.keySet())
                .map(byName::get)
                .orElseGet(() -> search(failure, reading));
    }

    private LogPartition search(KafkaException failure, Collection<LogPartition> reading) {
        try (Consumer<?, ?> probe = probe()) {
            for (LogPartition partition : reading) {
                if (!isWaiting(partition) && isDamagedNext(probe, partition.topicPartition())) {
                    return partition;
                }
            }
        }
        throw failure;
    }

    private boolean isDamagedNext(Consumer<?, ?> probe, TopicPartition partition) {
        try {
            long offset = consumer.position(partition);
            return offset < end(partition) && !isReadable(probe, partition, offset);
        } catch (RetriableException e) {
            LOG.debug("cannot check whether {} is readable", partition, e);
            return false;
        }
    }

    // ---- reading on ----

    /**
     * Tries whether a partition that waits can be read on, if it is time to.
     *
     * @param listener is told of the outcome
     * @return from where; -1 if it still waits
     */
    long readableFrom(LogPartition partition, SpanLogListener listener) {
        Damaged damaged = waiting.get(partition);
        if (!damaged.backoff.isDue(clock.instant())) {
            return -1;
        }
        long next = -1;
        try (Consumer<?, ?> probe = probe()) {
            next = readableFrom(probe, partition.topicPartition(), damaged);
        } catch (OffsetOutOfRangeException e) {
            next = damaged.offset; // whoever reads there finds out the same
        } catch (RetriableException e) {
            LOG.debug("retrying {} failed", partition.topicPartition(), e);
        }
        if (next < 0) {
            listener.unreadable(partition, damaged.offset, damaged.backoff.failed(clock.instant()));
            return -1;
        }
        waiting.remove(partition);
        if (next > damaged.offset) {
            partition.gaps().put(damaged.offset, next);
            dropped.increment(next - damaged.offset);
        }
        listener.readable(partition);
        return next;
    }

    private long readableFrom(Consumer<?, ?> probe, TopicPartition partition, Damaged damaged) {
        if (isReadable(probe, partition, damaged.offset)) {
            LOG.info("{} is readable again at offset {}", partition, damaged.offset);
            return damaged.offset;
        }
        if (++damaged.tries < UnreadableBatch.TRIES) {
            return -1;
        }
        long next =
                UnreadableBatch.readableFrom(probe, partition, damaged.offset + 1, end(partition));
        LOG.error(
                "skipping records {} to {} of {}: they are corrupt on the broker",
                damaged.offset,
                next - 1,
                partition);
        return next;
    }

    private static boolean isReadable(Consumer<?, ?> probe, TopicPartition partition, long offset) {
        return UnreadableBatch.readableFrom(probe, partition, offset, offset + 1) == offset;
    }

    private long end(TopicPartition partition) {
        return consumer.endOffsets(Set.of(partition)).get(partition);
    }

    private Consumer<?, ?> probe() {
        return clients.consumer(UnreadableBatch.probe(kafka));
    }
}
