package io.tempo.querier.job;

import com.google.common.hash.Hashing;

import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * A random share of the traces: those whose lot, a number from 0 to 1, is in a range.
 *
 * <p>Blocks are sorted by id, so where ids are random, the lot is the id's place among all ids, and
 * a sample has neighbouring rows on few pages. Ids that count up, begin with a time or have only 64
 * bits crowd together. Their lot is a hash, as is that of traces in memory.
 *
 * @param from included
 * @param to excluded
 */
public record SampleRange(double from, double to) {
    public static final SampleRange ALL = new SampleRange(0, 1);

    /** Where lots begin among the ids: far from zero and from ids that begin with today's time. */
    private static final long ORIGIN = 0xA000_0000_0000_0000L;

    /** A smaller block has few pages, and too few ids to tell whether they are random. */
    private static final int MIN_TRACES = 256;

    /** So many ids are a crowd if they lie within the usual gap between two. */
    private static final int CROWD = 12;

    /** A row group whose ids are this much denser than random ones is a crowd as a whole. */
    private static final double MAX_DENSITY = 1.2;

    private static final double DEVIATIONS = 5;

    public SampleRange {
        if (!(from >= 0 && from <= to && to <= 1)) {
            throw new IllegalArgumentException(
                    "expected a sample within 0 to 1, got %s to %s".formatted(from, to));
        }
    }

    public boolean isAll() {
        return equals(ALL);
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

    /** The rows of the sample in a row group with these ids, of a block with so many traces. */
    public int[] rows(TraceIds ids, long blockTraces) {
        BitSet hashed = crowded(ids, blockTraces);
        return IntStream.range(0, ids.size())
                .filter(
                        row ->
                                hashed.get(row)
                                        ? contains(ids.get(row))
                                        : contains(fraction(ids.get(row).high() - ORIGIN)))
                .toArray();
    }

    /** Those of some traces that are in the sample, as if they were a block. */
    public TraceIds among(TraceIds ids) {
        return TraceIds.of(Arrays.stream(rows(ids, ids.size())).mapToObj(ids::get).toList());
    }

    private static BitSet crowded(TraceIds ids, long blockTraces) {
        BitSet crowded = new BitSet();
        for (int row = 0; row + CROWD <= ids.size(); row++) {
            if (distance(ids, row, row + CROWD - 1) * blockTraces < 1) {
                crowded.set(row, row + CROWD);
            }
        }
        double expected = ids.isEmpty() ? 0 : 1 + distance(ids, 0, ids.size() - 1) * blockTraces;
        if (blockTraces < MIN_TRACES
                || ids.size() - crowded.cardinality()
                        > MAX_DENSITY * expected + DEVIATIONS * Math.sqrt(expected)) {
            crowded.set(0, ids.size());
        }
        return crowded;
    }

    private static double distance(TraceIds ids, int first, int last) {
        return fraction(ids.get(last).high() - ids.get(first).high());
    }

    private static double fraction(long unsigned) {
        return (unsigned >>> 11) * 0x1p-53;
    }
}
