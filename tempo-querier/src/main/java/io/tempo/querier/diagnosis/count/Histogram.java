package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.Durations;

import java.io.IOException;
import java.util.Arrays;

/**
 * Counts of {@link Durations} buckets. A few values are listed, since a large system has tens of
 * thousands of rare calls; many are counted in an array. Not thread-safe.
 */
public final class Histogram {
    private static final int MAX_LISTED = 1024;

    /** A bucket in the upper half, and its count in the lower; null once they are in the array. */
    private long[] listed = new long[2];

    private int size;
    private long[] counts;
    private int firstBucket;
    private long total;

    /** Takes the count of a bucket; a bucket may come several times. */
    public interface Visitor {
        void accept(int bucket, long count);
    }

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
     * Moves the counts to an array that also has a bucket, with a doubling of room at both ends.
     */
    private void widen(int bucket) {
        int[] range = {bucket, bucket};
        forEach(
                (known, _) -> {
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

    /** Visits the counts that are not zero, in any order. */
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

    long memoryBytes() {
        return (long) Long.BYTES * (counts == null ? listed.length : counts.length);
    }

    void write(PageOutput out) {
        forEach(
                (bucket, count) -> {
                    out.writeVarint(count);
                    out.writeVarint(bucket);
                });
        out.writeVarint(0);
    }

    void read(PageInput in) throws IOException {
        for (long count = in.readVarint(); count > 0; count = in.readVarint()) {
            add(in.readVarint(Durations.BUCKETS - 1), count);
        }
    }
}
