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
 * Limits how many scans compute at a time. A free processor goes to a {@linkplain
 * QueryAccount#isShort short} query if one waits, then to the query with the lowest {@link
 * QueryAccount#rank}, and within that query to its earliest job. Thread-safe.
 */
final class CpuSlots {

    private static final long CANCELLATION_CHECK_MILLIS = 100;

    private static final Comparator<Waiter> ORDER =
            Comparator.<Waiter>comparingLong(waiter -> waiter.query.rank())
                    .thenComparingLong(Waiter::job);

    /**
     * Serves short queries first. By rank alone, a query that has run for a minute would be ahead
     * of every new one.
     */
    private static final Comparator<Waiter> SHORT_FIRST =
            Comparator.<Waiter, Boolean>comparing(waiter -> !waiter.query.isShort())
                    .thenComparing(ORDER);

    /** One turn in this many goes by rank alone, so that long queries do not starve. */
    private static final int PATIENCE = 8;

    // Guarded by this.
    private final List<Waiter> waiting = new ArrayList<>();
    private int free;
    private long turns;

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
            Waiter next = Collections.min(waiting, ++turns % PATIENCE == 0 ? ORDER : SHORT_FIRST);
            waiting.remove(next);
            next.served.countDown();
        }
    }

    /** Whether a job of a query that goes before this one is waiting. */
    synchronized boolean isWantedBefore(QueryAccount query) {
        Waiter own = new Waiter(query, Long.MIN_VALUE, null);
        return waiting.stream()
                .anyMatch(waiter ->
                        !waiter.query.equals(query) && SHORT_FIRST.compare(waiter, own) < 0);
    }
}
