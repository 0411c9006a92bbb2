package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.Bounds;
import io.tempo.core.model.FastDivisor;
import io.tempo.core.model.TraceId;

import java.util.function.BiPredicate;
import java.util.stream.LongStream;

/**
 * The periods over which a query spreads its exemplars. In each, the traces with the lowest {@link
 * #priority} win, so the choice depends neither on the order of tables nor on how they are merged.
 *
 * <p>A short axis is cut into equal slots of two exemplars. On a long one the slots are
 * <em>aligned</em>: they consist of whole quarters of an hour and have one exemplar, the winning
 * trace's earliest span there. A rollup can then reproduce the choice from one span per group and
 * quarter. Slots are mostly <em>anchored</em> at multiples of their length, so they stay in place
 * when a dashboard's range moves on, and cached results remain valid. Immutable.
 */
public final class ExemplarSlots {

    /** Aligned slots begin and end at multiples of this; only the last may end earlier. */
    public static final long QUARTER_NANOS = 900_000_000_000L;

    /**
     * The fewest quarter hours of an axis with aligned slots. A shorter one would have too few
     * exemplars.
     */
    private static final int FEWEST_QUARTERS = 24;

    /** With fewer exemplars, the slot that anchoring costs would be missed. */
    private static final int FEWEST_ANCHORED = 16;

    private final long startNanos;
    private final long originNanos;
    private final long lengthNanos;
    private final FastDivisor slotNanos;
    private final int count;
    private final boolean aligned;

    /**
     * Cuts an axis into slots.
     *
     * @param budget the maximum number of exemplars
     */
    ExemplarSlots(TimeAxis axis, int budget) {
        long nanos = axis.endNanos() - axis.startNanos();
        aligned = budget > 0 && nanos / QUARTER_NANOS >= Math.max(FEWEST_QUARTERS, budget / 4);
        boolean anchored = budget >= FEWEST_ANCHORED;
        // The first and the last of anchored slots are partial, so together they take two places.
        int spare = anchored ? 1 : 0;
        if (aligned) {
            long quarters = Math.ceilDiv(nanos, QUARTER_NANOS);
            lengthNanos = Math.ceilDiv(quarters, budget - spare) * QUARTER_NANOS;
            startNanos = Math.ceilDiv(axis.startNanos(), QUARTER_NANOS) * QUARTER_NANOS;
        } else {
            lengthNanos = Math.ceilDiv(nanos, Math.max(1, budget / 2) - spare);
            startNanos = axis.startNanos();
        }
        originNanos = anchored ? startNanos - startNanos % lengthNanos : startNanos;
        slotNanos = new FastDivisor(lengthNanos);
        count = budget == 0 ? 0 : (int) Math.ceilDiv(axis.endNanos() - originNanos, lengthNanos);
    }

    /** The number of slots; 0 if no exemplars are wanted. */
    public int count() {
        return count;
    }

    public long lengthNanos() {
        return lengthNanos;
    }

    /** Whether the slots consist of whole quarters of an hour. */
    public boolean isAligned() {
        return aligned;
    }

    /** How many slots pass a test of their beginning and their end, in unix nanoseconds. */
    public long count(BiPredicate<Long, Long> test) {
        return LongStream.range(0, count)
                .map(slot -> originNanos + slot * lengthNanos)
                .filter(from -> test.test(from, from + lengthNanos))
                .count();
    }

    /** The slot of a time on the axis; -1 before the first aligned slot. */
    public int slot(long nanos) {
        return nanos <= startNanos ? -1 : (int) slotNanos.divide(nanos - originNanos - 1);
    }

    /** Whether two times of a range share a slot here exactly if they do in other slots. */
    boolean dividesLike(ExemplarSlots other, Bounds times) {
        return count == 0
                || (aligned == other.aligned
                        && lengthNanos == other.lengthNanos
                        && (originNanos - other.originNanos) % lengthNanos == 0
                        && times.min() > Math.max(startNanos, other.startNanos));
    }

    /**
     * The rank of a trace, to be compared unsigned. Spreads ids that are not random with the
     * finalizer of splitmix64 (Steele, Lea, Flood, 2014). Stored rollups depend on it.
     */
    public static long priority(TraceId id) {
        long h = id.high() * 0x9E3779B97F4A7C15L + id.low();
        h = (h ^ (h >>> 30)) * 0xBF58476D1CE4E5B9L;
        h = (h ^ (h >>> 27)) * 0x94D049BB133111EBL;
        return h ^ (h >>> 31);
    }
}
