package io.tempo.core.storage.bucket;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Optional;

/**
 * Detects that a bucket is down, so that reads fail fast and queries use the remaining data. An
 * outage begins when a request times out while no other got a response, and ends with the next
 * response. Times are those of {@link System#nanoTime}. Thread-safe.
 */
final class BucketOutageDetector {
    private static final Logger LOG = LoggerFactory.getLogger(BucketOutageDetector.class);

    /** Attempts that take longer to fail have run into a timeout. */
    private static final long SLOW_NANOS = Duration.ofSeconds(2).toNanos();

    private record Down(BucketException reason, boolean isSilent) {}

    private final String bucket;
    private final Duration stall;
    private volatile boolean hasAnswered;
    private volatile long answeredAt;
    private volatile long latencyNanos;
    private volatile Down down;

    /**
     * Begins without an outage.
     *
     * @param bucket the bucket's name, for the log
     * @param stall see {@link Bucket#STALL}
     */
    BucketOutageDetector(String bucket, Duration stall, long now) {
        this.bucket = bucket;
        this.stall = stall;
        answeredAt = now;
    }

    /** Notes that the bucket has sent something. */
    void answered(long now) {
        answeredAt = now;
        hasAnswered = true;
        if (down != null) {
            end();
        }
    }

    /** Notes the response to a read, which shows how slow the bucket is. */
    void answered(long sent, long now) {
        latencyNanos = now - sent;
        answered(now);
    }

    private synchronized void end() {
        if (down != null) {
            down = null;
            LOG.info("the bucket {} responds again", bucket);
        }
    }

    /** Notes a request that was given up, with the start of its first and of its last attempt. */
    void gaveUp(BucketException reason, long began, long lastAttempt, long now) {
        if (began - answeredAt >= 0 && refusal().isEmpty()) {
            begin(new Down(reason, now - lastAttempt > SLOW_NANOS));
        }
    }

    /**
     * Notes that a read is still waiting. The bucket counts as silent once it has sent nothing for
     * three stalls, which leaves half of a query's default timeout for another querier. A bucket
     * that has been slower than that gets twice its last latency. The first response has no such
     * limit, since it includes loading classes and finding credentials.
     */
    void waiting(long began, long now) {
        long silence = silenceNanos(began, now);
        if (hasAnswered && silence >= Math.max(3 * stall.toNanos(), 2 * latencyNanos)) {
            String reason = "no response for %d s".formatted(Duration.ofNanos(silence).toSeconds());
            begin(
                    new Down(
                            new BucketException(BucketException.Kind.TRANSIENT, reason, null),
                            true));
        }
    }

    /** Notes that this process was paused, which says nothing about the bucket. */
    void resumed(long now) {
        answeredAt = now;
    }

    /**
     * Returns how long no request has received a response, counted from the start of a read at
     * most.
     */
    long silenceNanos(long began, long now) {
        return Math.min(now - began, now - answeredAt);
    }

    private synchronized void begin(Down outage) {
        if (down == null) {
            LOG.warn(
                    "the bucket {} is unreachable, so reads fail until it responds again: {}",
                    bucket,
                    outage.reason.getMessage());
        }
        down = outage;
    }

    /** Whether reads get only one attempt. */
    boolean isOn() {
        return down != null;
    }

    /** Why reads are neither sent nor awaited: the outage began with a timeout. */
    Optional<BucketException> refusal() {
        Down current = down;
        return current != null && current.isSilent ? Optional.of(current.reason) : Optional.empty();
    }
}
