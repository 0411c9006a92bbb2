package io.tempo.core.facts;

import io.tempo.core.traceql.metrics.SketchKeys;

/**
 * Converts durations to and from the bucket numbers in which facts store them. The buckets are
 * those of a quantile sketch, and are accurate to 0.8%. A round duration, such as 540 ms, is
 * restored exactly.
 */
public final class DurationBuckets {
    private static final int FIRST_KEY = SketchKeys.of(1) - 1;

    /** The number of buckets, which together cover all positive durations. */
    public static final int BUCKETS = bucketOf(Long.MAX_VALUE) + 1;

    private static final long[] NANOS = new long[BUCKETS];

    static {
        for (int bucket = 1; bucket < BUCKETS; bucket++) {
            NANOS[bucket] = Math.round(SketchKeys.value(bucket + FIRST_KEY));
        }
    }

    private DurationBuckets() {}

    /** Returns the bucket of a duration in nanoseconds; 0 if the duration is not positive. */
    public static int bucketOf(long nanos) {
        return nanos <= 0 ? 0 : SketchKeys.of((double) nanos) - FIRST_KEY;
    }

    /** Returns the duration in nanoseconds that represents a bucket. */
    public static long nanosOf(int bucket) {
        return NANOS[bucket];
    }
}
