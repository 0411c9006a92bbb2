package io.tempo.core.retry;

import io.tempo.core.config.BackoffConfig;

import java.time.Duration;
import java.time.Instant;

/** Counts consecutive failures and tells when the next attempt is due. Not thread-safe. */
public final class Backoff {

    private final BackoffConfig waits;
    private int failures;
    private Instant failedAt = Instant.MIN;
    private Duration wait = Duration.ZERO;

    /** Waits {@code first} after the first failure, then twice as long, up to {@code longest}. */
    public Backoff(Duration first, Duration longest) {
        this.waits = new BackoffConfig(first, longest);
    }

    /** Whether to try now; also true if the clock was set back to before the last failure. */
    public boolean isDue(Instant now) {
        return IntervalTimer.hasPassed(wait, failedAt, now);
    }

    /** Records a failure and returns the wait until the next attempt. */
    public Duration failed(Instant now) {
        wait = waits.after(++failures);
        failedAt = now;
        return wait;
    }

    /** Ends the current wait without forgetting the failures. */
    public void hurry() {
        wait = Duration.ZERO;
    }

    /** Forgets all failures. */
    public void succeeded() {
        failures = 0;
        hurry();
    }

    /** Failures since the last success. */
    public int failures() {
        return failures;
    }
}
