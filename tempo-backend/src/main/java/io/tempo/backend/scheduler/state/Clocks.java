package io.tempo.backend.scheduler.state;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;

/**
 * A wall clock, which may be set, and a monotonic clock for intervals.
 *
 * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
 */
public record Clocks(Clock clock, LongSupplier nanoTime) {

    public Instant now() {
        return clock.instant();
    }

    public long nanos() {
        return nanoTime.getAsLong();
    }

    /** The monotonic clock as an instant with an arbitrary origin. */
    public Instant monotonic() {
        return Instant.EPOCH.plusNanos(nanos());
    }

    public boolean hasPassed(Duration interval, long sinceNanos) {
        return nanos() - sinceNanos >= interval.toNanos();
    }
}
