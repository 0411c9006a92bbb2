package io.tempo.querier.job;

import com.google.common.hash.Hashing;
import com.google.common.math.IntMath;

import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

import java.math.RoundingMode;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;

/**
 * A random share of the traces: those whose lot, a number from 0 to 1, is in a range.
 *
 * <p>In a row group the lot follows from the position, so that a sample is runs of neighbouring
 * rows on few pages. The runs are spread evenly, from an offset that differs by row group. So each
 * trace has the same chance, also if samplers or clocks make its id less than random. Elsewhere the
 * lot is a hash of the id.
 *
 * @param from included
 * @param to excluded
 */
public record SampleRange(double from, double to) {
    public static final SampleRange ALL = new SampleRange(0, 1);

    /** Longer runs read fewer pages, but neighbours may all be of one sender or one time. */
    private static final int MAX_RUN_ROWS = 64;

    /** A row group with few rows has shorter runs. */
    private static final int MIN_RUNS = 1024;

    public SampleRange {
        if (!(from >= 0 && from <= to && to <= 1)) {
            throw new IllegalArgumentException(
                    "expected a sample within 0 to 1, got %s to %s".formatted(from, to));
        }
    }

    public boolean isAll() {
        return equals(ALL);
    }

    /**
     * The same sample for one of so many row groups that take turns: each has an equal stretch of
     * the lots. Empty if that row group has none of this range.
     */
    public Optional<SampleRange> ofTurn(int turn, int turns) {
        return Optional.of(
                        new SampleRange(
                                Math.clamp(from * turns - turn, 0, 1),
                                Math.clamp(to * turns - turn, 0, 1)))
                .filter(own -> own.from < own.to);
    }

    /** A lot that depends neither on the order of ids nor on the random order of searches. */
    private static double hashedLot(TraceId id) {
        return fraction(Hashing.murmur3_128().hashBytes(id.toBytes()).asLong());
    }

    /** Whether a trace is in the sample by its hashed lot. */
    public boolean contains(TraceId id) {
        return isAll() || contains(hashedLot(id));
    }

    private boolean contains(double lot) {
        return lot >= from && lot < to;
    }

    /**
     * The rows of the sample among so many, ascending.
     *
     * @param seed any number that differs between row groups
     */
    public int[] rows(int rows, long seed) {
        // The fraction of the offset rounds the size of the sample up or down without bias.
        double offset = fraction(Hashing.murmur3_128().hashLong(seed).asLong()) * rows;
        int bits =
                IntMath.log2(
                        Math.max(MIN_RUNS, Math.ceilDiv(rows, MAX_RUN_ROWS)), RoundingMode.CEILING);
        BitSet drawn = new BitSet(rows);
        int rank = 0;
        for (int turn = 0; turn < 1 << bits && rank < to * rows; turn++) {
            // In bit-reversed order, each run is in the middle of a largest gap between earlier
            // ones.
            long run = Long.reverse(turn) >>> (Long.SIZE - bits);
            for (long row = (run * rows) >> bits; row < ((run + 1) * rows) >> bits; row++) {
                if (contains((rank++ + offset % 1) / rows)) {
                    drawn.set((int) ((row + (long) offset) % rows));
                }
            }
        }
        return drawn.stream().toArray();
    }

    /** Those of some traces that are in the sample, as if they were a row group. */
    public TraceIds among(TraceIds ids) {
        long seed = ids.isEmpty() ? 0 : ids.last().high() ^ ids.last().low();
        return TraceIds.of(Arrays.stream(rows(ids.size(), seed)).mapToObj(ids::get).toList());
    }

    private static double fraction(long unsigned) {
        return (unsigned >>> 11) * 0x1p-53;
    }
}
