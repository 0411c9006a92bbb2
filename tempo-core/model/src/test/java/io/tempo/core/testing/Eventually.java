package io.tempo.core.testing;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Waits for conditions that other threads and processes bring about. A wait fails after three
 * minutes or when interrupted, and reports the last value that it saw.
 */
public final class Eventually {

    /** Far more than anything takes, also on a busy machine. */
    private static final long PATIENCE_NANOS = Duration.ofMinutes(3).toNanos();

    private static final String PASSED = "passed";

    private static final long LONGEST_PAUSE_MILLIS = 50;

    /** The longest pause between checks that are slow themselves. */
    private static final long MAX_AFTER_LONG_MILLIS = 1_000;

    private Eventually() {}

    /** A condition. */
    @FunctionalInterface
    public interface Condition {
        boolean holds() throws Exception;
    }

    /** Throws if anything is not as it should be. */
    @FunctionalInterface
    public interface Assertions {
        void check() throws Exception;
    }

    /**
     * Waits until a condition holds. An exception from it fails the wait at once.
     *
     * @param awaited the condition in words, for the message of a failure: "the server listens"
     */
    public static void until(String awaited, Condition condition) {
        value(awaited, condition::holds, holds -> holds);
    }

    /** Waits until assertions pass. Any exception from them causes another attempt. */
    public static void passes(String awaited, Assertions assertions) {
        value(
                awaited,
                () -> {
                    try {
                        assertions.check();
                        return PASSED;
                    } catch (Exception | AssertionError e) {
                        if (e instanceof InterruptedException interrupted) {
                            throw interrupted;
                        }
                        return e;
                    }
                },
                PASSED::equals);
    }

    /**
     * Waits for a value.
     *
     * @param source is polled for the value; an exception from it fails the wait at once
     * @return the first value that is as expected
     */
    public static <T> T value(
            String awaited, Callable<? extends T> source, Predicate<? super T> expected) {
        long start = System.nanoTime();
        T last = null;
        try {
            for (long pause = 1; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS)) {
                long asked = System.nanoTime();
                last = source.call();
                long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - asked);
                if (expected.test(last)) {
                    return last;
                }
                if (System.nanoTime() - start > PATIENCE_NANOS) {
                    throw failure("waited in vain until ", awaited, last);
                }
                // Leaves most of the CPU to the awaited work.
                Thread.sleep(Math.max(pause, Math.min(4 * took, MAX_AFTER_LONG_MILLIS)));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure("interrupted while waiting until ", awaited, last);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError("waiting until " + awaited + " failed: " + e, e);
        }
    }

    private static AssertionError failure(String what, String awaited, Object last) {
        return new AssertionError(
                what + awaited + "; last seen: " + last, last instanceof Throwable t ? t : null);
    }
}
