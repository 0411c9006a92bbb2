package io.tempo.core.retry;

import java.time.Duration;
import java.time.Instant;

/** Paces repeated work by the wall clock. Thread-safe. */
public final class IntervalTimer {

    private IntervalTimer() {}

    /**
     * Returns whether an interval has passed since a time. That is also true if the clock was set
     * back to before that time, because waiting for it to catch up could take weeks.
     */
    public static boolean hasPassed(Duration interval, Instant since, Instant now) {
        return now.isBefore(since) || !now.isBefore(since.plus(interval));
    }
}
