package io.tempo.core.ingest.kafka;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Lets a producer send one record at a time to a partition, until that partition has stored one.
 *
 * <p>A broker accepts any sequence number from an idempotent producer that it does not know yet. If
 * it refuses the first batch and stores the second, the first is out of order at every retry, and
 * blocks the partition until it expires. Thread-safe.
 */
final class FirstRecordGate {

    private final Set<Integer> stored = ConcurrentHashMap.newKeySet();

    /** The partitions whose first record is unanswered. Guarded by this. */
    private final Set<Integer> pending = new HashSet<>();

    /**
     * Waits until a record may be sent; {@link #answered} must follow.
     *
     * @param deadlineNanos a value of {@link System#nanoTime}
     * @return false if the deadline came first
     */
    boolean awaitTurn(int partition, long deadlineNanos) throws InterruptedException {
        if (stored.contains(partition)) {
            return true;
        }
        synchronized (this) {
            while (!stored.contains(partition) && !pending.add(partition)) {
                long left = deadlineNanos - System.nanoTime();
                if (left <= 0) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
            return true;
        }
    }

    void answered(int partition, boolean isStored) {
        if (stored.contains(partition)) {
            return;
        }
        synchronized (this) {
            if (isStored) {
                stored.add(partition);
            }
            pending.remove(partition);
            notifyAll();
        }
    }
}
