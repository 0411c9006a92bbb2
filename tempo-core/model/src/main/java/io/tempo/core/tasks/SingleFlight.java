package io.tempo.core.tasks;

import com.google.common.util.concurrent.Uninterruptibles;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * Makes jobs that need the same result run one after the other, so that only the first computes it
 * and the others find it in a cache. This matters because the requests of a UI page arrive at the
 * same time. Thread-safe.
 */
public final class SingleFlight {
    private static final long CHECK_MILLIS = 50;

    /**
     * After this many waits a job does the work itself, since the other may be waiting for memory.
     */
    private static final int MAX_CHECKS = 100;

    private static final Map<Object, CountDownLatch> RUNNING = new ConcurrentHashMap<>();

    /** A computation that checks its cache first. */
    @FunctionalInterface
    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    private SingleFlight() {}

    /**
     * Runs some work once no other job is running it with the same key. If that job fails, this one
     * computes the result itself.
     *
     * @param waiting runs each short wait; it may throw to cancel this job
     */
    public static <T, E extends Exception> T inTurn(
            Object key, Consumer<Runnable> waiting, Work<T, E> work) throws E {
        CountDownLatch own = new CountDownLatch(1);
        try {
            CountDownLatch other = RUNNING.putIfAbsent(key, own);
            for (int checks = 0; other != null && checks < MAX_CHECKS; checks++) {
                waiting.accept(shortWaitFor(other));
                other = RUNNING.putIfAbsent(key, own);
            }
            return work.run();
        } finally {
            RUNNING.remove(key, own);
            own.countDown();
        }
    }

    private static Runnable shortWaitFor(CountDownLatch other) {
        return () -> {
            var _ = Uninterruptibles.awaitUninterruptibly(other, Duration.ofMillis(CHECK_MILLIS));
        };
    }
}
