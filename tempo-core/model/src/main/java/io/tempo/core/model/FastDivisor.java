package io.tempo.core.model;

/**
 * Divides many numbers by the same one with two multiplications each: a division of 64 bits takes
 * up to 90 cycles on common server processors. Exact; Barrett's reduction. Thread-safe.
 */
public final class FastDivisor {

    private final long divisor;

    /** (2^64 - 1) / divisor, unsigned. */
    private final long reciprocal;

    /**
     * Prepares divisions.
     *
     * @throws IllegalArgumentException unless the divisor is positive
     */
    public FastDivisor(long divisor) {
        if (divisor <= 0) {
            throw new IllegalArgumentException("a divisor must be positive: " + divisor);
        }
        this.divisor = divisor;
        this.reciprocal = Long.divideUnsigned(-1L, divisor);
    }

    /**
     * Divides an unsigned number by the divisor, with the result of {@link Long#divideUnsigned}.
     */
    public long divide(long unsigned) {
        // The estimate is right or one too small.
        long estimate = Math.unsignedMultiplyHigh(unsigned, reciprocal);
        long rest = unsigned - estimate * divisor;
        return estimate + ((divisor - 1 - rest) >>> 63);
    }
}
