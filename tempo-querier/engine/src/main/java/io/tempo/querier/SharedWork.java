package io.tempo.querier;

import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.core.parquet.ReadThrottle;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/**
 * Lets the jobs that need the same result compute it one after the other, so that all but the first
 * find it in a cache. The requests of a UI page come at the same time. Thread-safe.
 */
final class SharedWork {
    private static final long CHECK_MILLIS = 50;

    /** A job that has waited so often goes on, since the other one may wait for its memory. */
    private static final int MAX_CHECKS = 100;

    private static final Map<Object, CountDownLatch> RUNNING = new ConcurrentHashMap<>();

    /** Work that looks into its cache first. */
    @FunctionalInterface
    interface Work<T, E extends Exception> {
        T run() throws E;
    }

    private SharedWork() {}

    /**
     * Does some work once no other job does that with the same key; it waits without a processor.
     */
    static <T, E extends Exception> T inTurn(Object key, ReadThrottle gate, Work<T, E> work)
            throws E {
        CountDownLatch own = new CountDownLatch(1);
        try {
            CountDownLatch other = RUNNING.putIfAbsent(key, own);
            for (int checks = 0; other != null && checks < MAX_CHECKS; checks++) {
                gate.beforeRead(0);
                var _ =
                        Uninterruptibles.awaitUninterruptibly(
                                other, Duration.ofMillis(CHECK_MILLIS));
                gate.afterRead();
                other = RUNNING.putIfAbsent(key, own);
            }
            return work.run();
        } finally {
            RUNNING.remove(key, own);
            own.countDown();
        }
    }
}
