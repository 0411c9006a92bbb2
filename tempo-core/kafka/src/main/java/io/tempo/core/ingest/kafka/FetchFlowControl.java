package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Flow control of a consumer: pauses partitions that are not read, or whose records are not taken
 * fast enough. Used by the polling thread.
 */
final class FetchFlowControl {

    /** A partition is paused at this many queued bytes, until half of them have been taken. */
    private static final long MAX_QUEUED_OF_ONE = 8 << 20;

    /** The limit for all partitions together; beyond it, those with queued records are paused. */
    private static final long MAX_QUEUED = 64 << 20;

    private final Consumer<?, ?> consumer;
    private final DamagedBatches damaged;

    /**
     * Partitions whose prefetched data the client must discard. It keeps that data while they are
     * paused, and fails again on a corrupt batch in it, until it polls them from another position.
     */
    private final Set<TopicPartition> emptied = new HashSet<>();

    FetchFlowControl(Consumer<?, ?> consumer, DamagedBatches damaged) {
        this.consumer = consumer;
        this.damaged = damaged;
    }

    /** Makes the client discard a partition's prefetched data at the next poll. */
    void empty(LogPartition partition) {
        TopicPartition name = partition.topicPartition();
        consumer.seekToEnd(Set.of(name));
        consumer.resume(Set.of(name));
        emptied.add(name);
    }

    /** Records that a poll has succeeded. */
    void polled() {
        emptied.clear();
    }

    /**
     * The partition's position has changed since the last {@link #empty}, or it is no longer
     * assigned.
     */
    void forget(LogPartition partition) {
        emptied.remove(partition.topicPartition());
    }

    /** Pauses and resumes partitions. Call it before each poll. */
    void pauseAndResume(Collection<LogPartition> partitions) {
        long queued = 0;
        for (LogPartition partition : partitions) {
            queued += partition.queuedBytes();
        }
        Set<TopicPartition> paused = consumer.paused();
        for (LogPartition partition : partitions) {
            TopicPartition name = partition.topicPartition();
            boolean isPaused = paused.contains(name);
            boolean wanted = emptied.contains(name) || hasRoom(partition, isPaused, queued);
            if (wanted && isPaused) {
                consumer.resume(List.of(name));
            } else if (!wanted && !isPaused) {
                consumer.pause(List.of(name));
            }
        }
    }

    private boolean hasRoom(LogPartition partition, boolean isPaused, long queued) {
        if (!partition.isReading() || damaged.isWaiting(partition)) {
            return false;
        }
        long own = partition.queuedBytes();
        if (own >= MAX_QUEUED_OF_ONE || (queued >= MAX_QUEUED && own > 0)) {
            return false;
        }
        return !isPaused || own <= MAX_QUEUED_OF_ONE / 2;
    }
}
