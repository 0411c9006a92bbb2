package io.tempo.distributor;

import com.google.common.math.LongMath;

import java.util.function.LongSupplier;

/**
 * A token bucket of bytes: fills at {@code rate} bytes a second up to {@code burst}; a batch is let
 * in if the bucket holds as much as it weighs. A batch that is larger than the bucket leaves it in
 * debt, so the average rate still holds. Starts full. Thread-safe.
 */
final class RateLimiter {

    /** A tenant waits while it is in debt, and clients do not retry for long. */
    private static final int MAX_DEBT_SECONDS = 30;

    private final LongSupplier nanoClock;
    private double tokens;
    private long lastNanos;

    RateLimiter(LongSupplier nanoClock, long burst) {
        this.nanoClock = nanoClock;
        this.tokens = burst;
        this.lastNanos = nanoClock.getAsLong();
    }

    /** The largest batch that can ever pass, in bytes. */
    static long largestBatch(long ratePerSecond, long burst) {
        return burst <= 0 ? 0 : LongMath.saturatedAdd(burst, LongMath.saturatedMultiply(ratePerSecond, MAX_DEBT_SECONDS));
    }

    /** The bytes that the bucket holds, at the limits given now. */
    synchronized long available(long ratePerSecond, long burst) {
        long now = nanoClock.getAsLong();
        tokens = Math.min(burst, tokens + (now - lastNanos) * 1e-9 * ratePerSecond);
        // A debt must not last longer because the rate was lowered since.
        tokens = Math.max(tokens, -1.0 * ratePerSecond * MAX_DEBT_SECONDS);
        lastNanos = now;
        return (long) tokens;
    }

    /** Takes {@code bytes} out of the bucket if it holds them, at the limits given now. */
    synchronized boolean tryAcquire(long bytes, long ratePerSecond, long burst) {
        // Under steady traffic the bucket is seldom completely full.
        long needed = bytes > burst ? burst - burst / 8 : bytes;
        if (needed > available(ratePerSecond, burst)) {
            return false;
        }
        tokens -= bytes;
        return true;
    }
}
