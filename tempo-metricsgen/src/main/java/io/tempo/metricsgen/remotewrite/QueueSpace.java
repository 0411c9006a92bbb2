package io.tempo.metricsgen.remotewrite;

import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The disk space that the queues of all tenants and receivers share. When it is full, the oldest
 * file of any queue is dropped. Thread-safe.
 */
final class QueueSpace {

    /**
     * The fraction of the space that one file takes, small so that little more is dropped than
     * needed.
     */
    private static final int SEGMENTS = 64;

    private static final long MAX_SEGMENT_BYTES = 16 << 20;

    private final long limit;
    private final AtomicLong used = new AtomicLong();
    private final Set<DiskQueue> queues = ConcurrentHashMap.newKeySet();

    /** Creates a space with a capacity in bytes. */
    QueueSpace(long limit) {
        this.limit = limit;
    }

    /** Registers a queue and its current size. */
    void join(DiskQueue queue, long bytes) {
        used.addAndGet(bytes);
        queues.add(queue);
    }

    /**
     * Reserves bytes, dropping old files if necessary. Must not be called with a queue's lock held.
     *
     * @return false if the bytes exceed the capacity
     */
    synchronized boolean take(long bytes) {
        while (used.get() + bytes > limit) {
            Optional<DiskQueue> oldest =
                    queues.stream()
                            .filter(queue -> queue.oldestMillis() < Long.MAX_VALUE)
                            .min(Comparator.comparingLong(DiskQueue::oldestMillis));
            if (oldest.isEmpty()) {
                return false;
            }
            oldest.get().dropOldest();
        }
        used.addAndGet(bytes);
        return true;
    }

    /** Releases bytes. */
    void release(long bytes) {
        used.addAndGet(-bytes);
    }

    long used() {
        return used.get();
    }

    /** The size limit of a file, which a single record may exceed. */
    long segmentBytes() {
        return Math.min(MAX_SEGMENT_BYTES, limit / SEGMENTS);
    }
}
