package io.tempo.metricsgen.series;

/**
 * Prometheus' native histogram of observations that are not negative. Bucket {@code i} counts those
 * above {@code base^(i-1)} up to {@code base^i}, with {@code base = 2^(2^-schema)}.
 *
 * @param schema -4 to 8; each step halves the width of buckets
 * @param zeroThreshold observations up to this one are in the zero bucket
 * @param zeroCount how many those are
 * @param count all observations, {@code zeroCount} and those of the buckets
 * @param indexes of the buckets that are given, ascending; usually those that are not empty
 * @param counts how many observations each of these buckets has, non-cumulative
 */
public record NativeHistogram(
        int schema,
        double zeroThreshold,
        long zeroCount,
        long count,
        double sum,
        int[] indexes,
        long[] counts) {}
