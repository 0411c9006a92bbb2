package io.tempo.backend.scheduler;

import io.tempo.core.config.BackoffConfig;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.time.Instant;
import java.util.UUID;

/**
 * A job with a block has failed: the block stays out of jobs for a while, longer each time. Queries
 * read it all the same.
 *
 * @param failures in a row
 */
record BlockFailure(TenantId tenant, UUID block, int failures, Instant until, String reason) {

    private static final Duration LONGEST = Duration.ofDays(1);
    private static final BackoffConfig WAITS =
            BackoffConfig.endless(Duration.ofMinutes(1), LONGEST);

    /**
     * After one more failure.
     *
     * @param before null for the first one
     */
    static BlockFailure after(
            BlockFailure before, TenantId tenant, UUID block, Instant now, String reason) {
        int failures = before == null ? 1 : before.failures + 1;
        return new BlockFailure(tenant, block, failures, now.plus(WAITS.after(failures)), reason);
    }

    /** Whether jobs leave the block alone; also false once the clock has been set back. */
    boolean setsAside(Instant now) {
        return now.isBefore(until) && !now.isBefore(until.minus(LONGEST));
    }

    /** Whether a job with the block would have failed again by now, if it were still there. */
    boolean isForgotten(Instant now) {
        return now.isAfter(until.plus(LONGEST));
    }
}
