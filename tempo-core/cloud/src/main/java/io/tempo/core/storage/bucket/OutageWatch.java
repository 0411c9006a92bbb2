package io.tempo.core.storage.bucket;

import java.time.Duration;
import java.util.Optional;

/**
 * Knows that a bucket is down, so that reads fail promptly and queries answer from what is left. An
 * outage begins when a request has used up its attempts while no other got an answer, and ends with
 * the next answer. Times are those of {@link System#nanoTime}. Thread-safe.
 */
final class OutageWatch {
    /** Attempts that take longer to fail have run into a time-out. */
    private static final long SLOW_NANOS = Duration.ofSeconds(2).toNanos();

    private record Down(BucketException reason, long failedAt, long attemptNanos) {}

    private volatile long answeredAt;
    private volatile Down down;

    OutageWatch(long now) {
        answeredAt = now;
    }

    void answered(long now) {
        answeredAt = now;
        down = null;
    }

    /** Notes a request that was given up, with the start of its first and of its last attempt. */
    void gaveUp(BucketException reason, long began, long lastAttempt, long now) {
        if (began - answeredAt >= 0) {
            down = new Down(reason, now, now - lastAttempt);
        }
    }

    /** Whether reads get only one attempt. */
    boolean isOn() {
        return down != null;
    }

    /** Why a read is not even sent: after a time-out, reads pause for as long as that took. */
    Optional<BucketException> refusal(long now) {
        return Optional.ofNullable(down)
                .filter(
                        last ->
                                last.attemptNanos > SLOW_NANOS
                                        && now - last.failedAt < last.attemptNanos)
                .map(Down::reason);
    }
}
