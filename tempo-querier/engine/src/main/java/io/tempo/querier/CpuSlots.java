package io.tempo.querier;

import io.tempo.core.memory.QueryAccount;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Limits how many scans compute at a time. A free processor goes to the query with the lowest
 * {@link QueryAccount#rank}, and within that query to its earliest job. Thread-safe.
 */
final class CpuSlots {

    private static final long CANCELLATION_CHECK_MILLIS = 100;

    private static final Comparator<Waiter> ORDER =
            Comparator.<Waiter>comparingLong(waiter -> waiter.query.rank())
                    .thenComparingLong(Waiter::job);

    // Guarded by this.
    private final List<Waiter> waiting = new ArrayList<>();
    private int free;

    private record Waiter(QueryAccount query, long job, CountDownLatch served) {}

    CpuSlots(int count) {
        this.free = count;
    }

    /**
     * Waits for a processor.
     *
     * @param job as {@link io.tempo.querier.job.JobControl#sequence}
     * @throws CancellationException without a processor, if cancelled or interrupted meanwhile
     */
    void acquire(QueryAccount query, long job, BooleanSupplier cancelled) {
        Waiter waiter = new Waiter(query, job, new CountDownLatch(1));
        synchronized (this) {
            if (free > 0) {
                free--;
                return;
            }
            waiting.add(waiter);
        }
        try {
            while (!cancelled.getAsBoolean()) {
                if (waiter.served.await(CANCELLATION_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            if (waiting.remove(waiter)) {
                throw new CancellationException("the query was cancelled");
            }
        }
    }

    synchronized void release() {
        if (waiting.isEmpty()) {
            free++;
        } else {
            Waiter next = Collections.min(waiting, ORDER);
            waiting.remove(next);
            next.served.countDown();
        }
    }

    /** Whether a job of a query with a lower rank than this is waiting. */
    synchronized boolean isWantedBelow(long rank) {
        return waiting.stream().anyMatch(waiter -> waiter.query.rank() < rank);
    }
}
