package io.tempo.backend.scheduler.state;

import io.tempo.core.config.BackoffConfig;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.time.Instant;
import java.util.UUID;

/**
 * A block whose job has failed. It is excluded from jobs with exponential back-off; queries still
 * read it.
 *
 * @param failures the number of consecutive failures
 */
public record BlockFailure(
        TenantId tenant, UUID block, int failures, Instant until, String reason) {

    private static final Duration LONGEST = Duration.ofDays(1);
    private static final BackoffConfig WAITS = new BackoffConfig(Duration.ofMinutes(1), LONGEST);

    /**
     * Returns the record after one more failure of a block.
     *
     * @param before null for the first one
     */
    public static BlockFailure after(
            BlockFailure before, TenantId tenant, UUID block, Instant now, String reason) {
        int failures = before == null ? 1 : before.failures + 1;
        return new BlockFailure(tenant, block, failures, now.plus(WAITS.after(failures)), reason);
    }

    /** Whether the block is excluded from jobs; false if the clock was set back too far. */
    public boolean setsAside(Instant now) {
        return now.isBefore(until) && !now.isBefore(until.minus(LONGEST));
    }

    /** Whether the entry is stale: a block that still existed would have failed again by now. */
    public boolean isForgotten(Instant now) {
        return now.isAfter(until.plus(LONGEST));
    }
}
