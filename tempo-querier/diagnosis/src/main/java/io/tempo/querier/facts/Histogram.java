package io.tempo.querier.facts;

import io.tempo.core.facts.DurationBuckets;

import java.util.Arrays;

/**
 * A histogram over the buckets of {@link DurationBuckets}. It starts as a short list of values,
 * because a large system has tens of thousands of rare calls with a histogram each. It switches to
 * an array of counts when the list grows long. Not thread-safe.
 */
public final class Histogram {
    private static final int MAX_LISTED = 1024;

    /** A list is not worth coarsening if its size times the width is at most this. */
    private static final int FEW = 512;

    /**
     * Each element has a bucket in its upper 32 bits and a count in its lower 32 bits. Null after
     * the switch to {@code counts}.
     */
    private long[] listed = new long[2];

    private int size;
    private long[] counts;
    private int firstBucket;
    private long total;

    /**
     * Receives a count for a bucket. The same bucket may be visited several times, and its counts
     * add up.
     */
    public interface Visitor {
        void accept(int bucket, long count);
    }

    /** Returns the sum of the counts of all buckets. */
    public long total() {
        return total;
    }

    /** Adds to the count of a bucket. */
    public void add(int bucket, long count) {
        total += count;
        if (counts != null && bucket >= firstBucket && bucket - firstBucket < counts.length) {
            counts[bucket - firstBucket] += count;
        } else if (counts == null && size < MAX_LISTED && count <= Integer.MAX_VALUE) {
            listed = size < listed.length ? listed : Arrays.copyOf(listed, 2 * size);
            listed[size++] = (long) bucket << Integer.SIZE | count;
        } else {
            widen(bucket);
            counts[bucket - firstBucket] += count;
        }
    }

    /**
     * Moves the counts to an array that also covers {@code bucket}, with 128 spare buckets at both
     * ends.
     */
    private void widen(int bucket) {
        int[] range = {bucket, bucket};
        forEach((known, _) -> {
            range[0] = Math.min(range[0], known);
            range[1] = Math.max(range[1], known);
        });
        int first = Math.max(0, range[0] - 128);
        long[] wider = new long[range[1] + 128 - first];
        forEach((known, count) -> wider[known - first] += count);
        counts = wider;
        firstBucket = first;
        listed = null;
    }

    /** Passes each bucket that is not empty to the visitor, with its count, in any order. */
    public void forEach(Visitor visitor) {
        for (int i = 0; counts == null && i < size; i++) {
            visitor.accept((int) (listed[i] >>> Integer.SIZE), listed[i] & Integer.MAX_VALUE);
        }
        for (int i = 0; counts != null && i < counts.length; i++) {
            if (counts[i] != 0) {
                visitor.accept(firstBucket + i, counts[i]);
            }
        }
    }

    /** Returns a multiple, whose total is rounded once. It is this histogram if the factor is 1. */
    Histogram times(double factor) {
        if (factor == 1) {
            return this;
        }
        Histogram scaled = new Histogram();
        long[] seen = {0};
        forEach((bucket, count) -> {
            seen[0] += count;
            long more = Math.round(factor * (double) seen[0]) - scaled.total;
            if (more > 0) {
                scaled.add(bucket, more);
            }
        });
        return scaled;
    }

    /** Merges each {@code width} neighbouring buckets, if that saves memory. */
    void coarsen(int width) {
        if (counts == null && size * width <= FEW) {
            return;
        }
        long[] merged = new long[DurationBuckets.BUCKETS / width + 1];
        forEach((bucket, count) -> merged[bucket / width] += count);
        listed = new long[2];
        counts = null;
        size = 0;
        total = 0;
        for (int i = 0; i < merged.length; i++) {
            if (merged[i] != 0) {
                add(
                        i == 0 ? 0 : Math.min(DurationBuckets.BUCKETS - 1, i * width + width / 2),
                        merged[i]);
            }
        }
    }

    long memoryBytes() {
        return (long) Long.BYTES * (counts == null ? listed.length : counts.length);
    }
}
