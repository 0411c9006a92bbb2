package io.tempo.querier;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A semaphore at which queries take turns, so that the one job of a short query does not wait for
 * the hundred jobs of a long one. Jobs of one query are served in order of arrival. Thread-safe.
 *
 * <p>It cannot deadlock: whoever has permits and needs more is served first, and a request beyond
 * the capacity is granted once all other permits belong to jobs that wait here.
 */
final class FairSemaphore {

    private static final long CANCELLATION_CHECK_MILLIS = 100;

    private final LongSupplier capacity;
    private final ReentrantLock lock = new ReentrantLock();

    /** Waiting jobs that have permits. */
    private final ArrayDeque<Waiter> holders = new ArrayDeque<>();

    /** The other waiting jobs by query; the query whose turn it is comes first. */
    private final LinkedHashMap<Object, ArrayDeque<Waiter>> queries = new LinkedHashMap<>();

    /** Changed with the lock, and also read without it. */
    private final AtomicLong taken = new AtomicLong();

    private long takenByWaiters;

    private final class Waiter {
        final Object query;
        final long wanted;
        final long held;
        final Condition served = lock.newCondition();
        boolean isServed;

        Waiter(Object query, long wanted, long held) {
            this.query = query;
            this.wanted = wanted;
            this.held = held;
        }
    }

    /** The capacity may change; that takes effect with the next call. */
    FairSemaphore(LongSupplier capacity) {
        this.capacity = capacity;
    }

    /**
     * Waits for permits.
     *
     * @param query equal for all jobs of a query
     * @param held permits that the caller has already
     * @throws CancellationException without new permits, if cancelled or interrupted meanwhile
     */
    void acquire(Object query, long permits, long held, BooleanSupplier cancelled) {
        Waiter waiter = new Waiter(query, permits, held);
        lock.lock();
        try {
            (held > 0 ? holders : queries.computeIfAbsent(query, q -> new ArrayDeque<>()))
                    .add(waiter);
            takenByWaiters += held;
            serve();
            await(waiter, cancelled);
            if (!waiter.isServed) {
                remove(waiter);
                serve();
                throw new CancellationException("the query was cancelled");
            }
        } finally {
            lock.unlock();
        }
    }

    private static void await(Waiter waiter, BooleanSupplier cancelled) {
        try {
            while (!waiter.isServed && !cancelled.getAsBoolean()) {
                waiter.served.await(CANCELLATION_CHECK_MILLIS, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Takes permits without waiting, also beyond the capacity. */
    void overdraw(long permits) {
        release(-permits);
    }

    void release(long permits) {
        lock.lock();
        try {
            taken.addAndGet(-permits);
            serve();
        } finally {
            lock.unlock();
        }
    }

    long taken() {
        return taken.get();
    }

    /** How many jobs are waiting. */
    int waiting() {
        lock.lock();
        try {
            return holders.size() + queries.values().stream().mapToInt(ArrayDeque::size).sum();
        } finally {
            lock.unlock();
        }
    }

    private void serve() {
        for (Waiter next = next(); next != null; next = next()) {
            if (next.wanted > capacity.getAsLong() - taken() && taken() > takenByWaiters) {
                return;
            }
            remove(next);
            ArrayDeque<Waiter> rest = queries.get(next.query);
            if (rest != null) {
                queries.putLast(next.query, rest);
            }
            taken.addAndGet(next.wanted);
            next.isServed = true;
            next.served.signal();
        }
    }

    private Waiter next() {
        Map.Entry<Object, ArrayDeque<Waiter>> first = queries.firstEntry();
        return !holders.isEmpty() || first == null ? holders.peek() : first.getValue().peek();
    }

    private void remove(Waiter waiter) {
        takenByWaiters -= waiter.held;
        if (waiter.held > 0) {
            holders.remove(waiter);
            return;
        }
        ArrayDeque<Waiter> ofQuery = queries.get(waiter.query);
        ofQuery.remove(waiter);
        if (ofQuery.isEmpty()) {
            queries.remove(waiter.query);
        }
    }
}
