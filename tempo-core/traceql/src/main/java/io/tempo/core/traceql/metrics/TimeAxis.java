package io.tempo.core.traceql.metrics;

import java.math.BigInteger;

/**
 * The time that a metrics query covers, cut into intervals. Their edges are multiples of the step
 * since the epoch, so the first and the last may be shorter than a step; unless the steps count from the
 * start, as on an axis that is exactly one step long. A span on an edge belongs to the interval that ends there.
 *
 * @param startNanos unix nanoseconds, not included
 * @param endNanos unix nanoseconds, included
 * @param stepNanos length of an interval, positive
 * @param stepsFromStart whether the first interval is a whole step
 */
public record TimeAxis(long startNanos, long endNanos, long stepNanos, boolean stepsFromStart) {

    /** An axis whose edges are multiples of the step. */
    public TimeAxis(long startNanos, long endNanos, long stepNanos) {
        this(startNanos, endNanos, stepNanos, false);
    }

    private static final long SECOND = 1_000_000_000L;
    private static final long MINUTE = 60 * SECOND;

    /** Steps of a range by default: about as many as a graph has room for. */
    private static final long DEFAULT_INTERVALS = 240;

    /** What a default step is a multiple of: the first that is less than the step. */
    private static final long[] GRAINS = {
        60 * MINUTE, 5 * MINUTE, MINUTE, 15 * SECOND, 5 * SECOND, SECOND
    };

    private static final long SHORT_GRAIN = SECOND / 20;

    /**
     * @throws IllegalArgumentException if the axis is empty or has too many intervals
     */
    public TimeAxis {
        if (startNanos < 0 || stepNanos <= 0 || endNanos <= startNanos) {
            throw new IllegalArgumentException(
                    "a time axis needs 0 <= start < end and a positive step, got "
                            + startNanos
                            + ", "
                            + endNanos
                            + " and "
                            + stepNanos);
        }
        if ((endNanos - startNanos) / stepNanos > Integer.MAX_VALUE - 2) {
            throw new IllegalArgumentException(
                    "the time from start to end, "
                            + (endNanos - startNanos)
                            + " ns, must be fewer than 2^31 steps of "
                            + stepNanos
                            + " ns");
        }
    }

    /**
     * The axis of a range query: edges are multiples of the step since the epoch, and one more
     * interval is put before the requested start (specification 7.2).
     *
     * @throws IllegalArgumentException if the end is not after the start or the step not positive
     */
    public static TimeAxis range(long startNanos, long endNanos, long stepNanos) {
        if (stepNanos <= 0 || endNanos <= startNanos) {
            throw new IllegalArgumentException(
                    "a range needs an end after its start and a positive step");
        }
        long start = startNanos - startNanos % stepNanos;
        if (start > stepNanos) {
            start -= stepNanos;
        }
        long beyond = endNanos % stepNanos;
        long end = beyond == 0 ? endNanos : Math.addExact(endNanos - beyond, stepNanos);
        return new TimeAxis(start, end, stepNanos);
    }

    /**
     * The axis of an instant query: one interval.
     *
     * @throws IllegalArgumentException if the end is not after the start
     */
    public static TimeAxis instant(long startNanos, long endNanos) {
        return new TimeAxis(startNanos, endNanos, endNanos - startNanos);
    }

    /**
     * This axis without the intervals that are not over at a time, but for the first.
     *
     * @param latestNanos unix nanoseconds
     */
    public TimeAxis until(long latestNanos) {
        if (endNanos <= latestNanos) {
            return this;
        }
        long whole = Math.max(1, (latestNanos - startNanos) / stepNanos);
        return new TimeAxis(startNanos, startNanos + whole * stepNanos, stepNanos);
    }

    /** The step of a range query that names none: 15 s for an hour, 5 minutes for a day. */
    public static long defaultStepNanos(long startNanos, long endNanos) {
        long step = (endNanos - startNanos) / DEFAULT_INTERVALS;
        if (endNanos - startNanos < MINUTE) {
            return Math.max(SHORT_GRAIN, step - step % SHORT_GRAIN);
        }
        for (long grain : GRAINS) {
            if (step > grain) {
                return step - step % grain;
            }
        }
        return SECOND;
    }

    /** Where the first interval would begin if it were a whole step; unix nanoseconds. */
    public long originNanos() {
        return stepsFromStart || endNanos - startNanos == stepNanos
                ? startNanos
                : startNanos - startNanos % stepNanos;
    }

    /** The end of an interval, or for -1 the start of the axis; unix nanoseconds. */
    public long edgeNanos(int interval) {
        return Math.clamp(originNanos() + (interval + 1L) * stepNanos, startNanos, endNanos);
    }

    /** The longest time of which the length of every interval is a multiple. */
    long grainNanos() {
        return BigInteger.valueOf(stepNanos)
                .gcd(BigInteger.valueOf(startNanos - originNanos()))
                .gcd(BigInteger.valueOf(endNanos - startNanos))
                .longValueExact();
    }

    /** How many intervals there are. */
    public int intervals() {
        return (int) Math.ceilDiv(endNanos - originNanos(), stepNanos);
    }

    /** The interval of a time; -1 outside of the axis. */
    public int interval(long nanos) {
        return nanos > startNanos && nanos <= endNanos
                ? (int) ((nanos - originNanos() - 1) / stepNanos)
                : -1;
    }

    /** The time that an interval's sample is shown at, its end; unix milliseconds. */
    public long timestampMs(int interval) {
        return edgeNanos(interval) / 1_000_000;
    }
}
