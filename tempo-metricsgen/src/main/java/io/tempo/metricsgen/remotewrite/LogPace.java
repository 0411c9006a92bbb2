package io.tempo.metricsgen.remotewrite;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the rate of log lines that could occur with every request. Thread-safe. */
final class LogPace {

    private static final long PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

    private final AtomicLong next = new AtomicLong(System.nanoTime());

    /** Whether to log now: true once a minute at most. */
    boolean isDue() {
        long now = System.nanoTime();
        long due = next.get();
        return now - due >= 0 && next.compareAndSet(due, now + PAUSE_NANOS);
    }
}
