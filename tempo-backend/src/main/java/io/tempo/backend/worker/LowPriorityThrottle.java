package io.tempo.backend.worker;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

/**
 * Pauses the first job of a worker while queries, or a burst of other work, need the processors. A
 * worker pauses at most as long as it has been idle, so jobs cannot pile up. For one thread at a
 * time.
 */
final class LowPriorityThrottle {

    /** The share of the processors from which a job yields to a burst of other work. */
    private static final double BUSY = 0.6;

    /** The length of a pause, and the interval between two looks at the load. */
    static final Duration STEP = Duration.ofMillis(200);

    private static final long MAX_CREDIT_NANOS = Duration.ofMinutes(2).toNanos();

    /** A job may pause for one second, plus one more for each of this many bytes of input. */
    private static final long BYTES_PER_SECOND = 4 << 20;

    /**
     * The longest pause for a burst of other work. Ingest may never relent, and must not use up the
     * pauses that queries need.
     */
    private static final long BURST_NANOS = Duration.ofSeconds(5).toNanos();

    private final DoubleSupplier others;
    private final BooleanSupplier delaysQueries;
    private final Predicate<Duration> pause;
    private long creditNanos = MAX_CREDIT_NANOS;
    private long burstNanos = BURST_NANOS;

    /**
     * Creates the priority of a worker that has been idle.
     *
     * @param others the CPU load of other work; see {@link ExternalCpuLoad}
     * @param delaysQueries whether a query runs in this process, and could use the job's processor
     * @param pause waits; true if the worker is stopping
     */
    LowPriorityThrottle(
            DoubleSupplier others, BooleanSupplier delaysQueries, Predicate<Duration> pause) {
        this.delaysQueries = delaysQueries;
        this.others = others;
        this.pause = pause;
    }

    void wasIdle(Duration time) {
        creditNanos = Math.min(MAX_CREDIT_NANOS, creditNanos + time.toNanos());
        burstNanos = BURST_NANOS;
    }

    /** Returns what a job on so many bytes calls after each step; any thread may ask for it. */
    Runnable ofJob(long bytes) {
        return new Runnable() {
            private long jobNanos = Duration.ofSeconds(1 + bytes / BYTES_PER_SECOND).toNanos();

            @Override
            public void run() {
                while (Math.min(creditNanos, jobNanos) > 0
                        && (delaysQueries.getAsBoolean()
                                || (burstNanos > 0 && others.getAsDouble() > BUSY))
                        && !pause.test(STEP)) {
                    burstNanos -= STEP.toNanos();
                    creditNanos -= STEP.toNanos();
                    jobNanos -= STEP.toNanos();
                }
            }
        };
    }
}
