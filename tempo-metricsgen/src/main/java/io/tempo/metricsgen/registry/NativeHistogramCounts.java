package io.tempo.metricsgen.registry;

import io.tempo.metricsgen.series.NativeHistogram;

import java.util.Arrays;

/**
 * The observations of one series in buckets whose bounds are powers of {@code 2^(2^-schema)}, as <a
 * href="https://prometheus.io/docs/specs/native_histograms/">Prometheus' native histograms</a> have
 * them. Only buckets with observations take memory.
 *
 * <p>With too many buckets, the histogram is reset if the last reset is old enough; otherwise
 * adjacent buckets are merged.
 */
final class NativeHistogramCounts {

    private static final int MAX_SCHEMA = 8;
    private static final int MIN_SCHEMA = -4;

    /** Smaller observations count as zero: {@code 2^-128}, as in Prometheus' own libraries. */
    private static final double ZERO = 0x1p-128;

    /** Bounds of the buckets from 0.5 to 1, by schema. */
    private static final double[][] FRACTIONS = new double[MAX_SCHEMA + 1][];

    static {
        for (int schema = 1; schema <= MAX_SCHEMA; schema++) {
            double[] bounds = new double[1 << schema];
            for (int i = 0; i < bounds.length; i++) {
                bounds[i] = Math.pow(2, (double) i / bounds.length) / 2;
            }
            FRACTIONS[schema] = bounds;
        }
    }

    private final HistogramSettings.NativeBuckets settings;
    private int schema;
    private int[] indexes = new int[8];
    private double[] counts = new double[8];
    private int size;
    private double zeros;
    private double sum;
    private long begunMillis;

    NativeHistogramCounts(HistogramSettings.NativeBuckets settings, long nowMillis) {
        this.settings = settings;
        begin(nowMillis);
    }

    private void begin(long nowMillis) {
        schema = schema(settings.factor());
        size = 0;
        zeros = 0;
        sum = 0;
        begunMillis = nowMillis;
    }

    /** The finest schema whose buckets grow by at most a factor. */
    static int schema(double factor) {
        double floor = Math.floor(log2(log2(factor)));
        return (int) -Math.clamp(floor, -MAX_SCHEMA, -MIN_SCHEMA);
    }

    private static double log2(double value) {
        return Math.log(value) / Math.log(2);
    }

    /**
     * @param value not negative
     * @param times how often it was observed
     */
    void observe(double value, double times, long nowMillis) {
        sum += value * times;
        if (value <= ZERO) {
            zeros += times;
            return;
        }
        add(index(value, schema), times);
        if (settings.most() > 0 && size > settings.most()) {
            if (nowMillis - begunMillis >= settings.leastReset().toMillis()) {
                begin(nowMillis);
                observe(value, times, nowMillis);
            } else {
                while (size > settings.most() && schema > MIN_SCHEMA) {
                    joinNeighbours();
                }
            }
        }
    }

    /** The bucket whose upper bound is the first that is not below a value. */
    static int index(double value, int schema) {
        int exponent = Math.getExponent(value) + 1;
        double fraction = value / Math.scalb(1.0, exponent);
        if (schema <= 0) {
            int power = fraction == 0.5 ? exponent - 1 : exponent;
            return (power + (1 << -schema) - 1) >> -schema;
        }
        double[] bounds = FRACTIONS[schema];
        int at = Arrays.binarySearch(bounds, fraction);
        return (at < 0 ? -at - 1 : at) + (exponent - 1) * bounds.length;
    }

    private void add(int index, double times) {
        int at = Arrays.binarySearch(indexes, 0, size, index);
        if (at >= 0) {
            counts[at] += times;
            return;
        }
        at = -at - 1;
        if (size == indexes.length) {
            indexes = Arrays.copyOf(indexes, size * 2);
            counts = Arrays.copyOf(counts, size * 2);
        }
        System.arraycopy(indexes, at, indexes, at + 1, size - at);
        System.arraycopy(counts, at, counts, at + 1, size - at);
        indexes[at] = index;
        counts[at] = times;
        size++;
    }

    private void joinNeighbours() {
        schema--;
        int kept = 0;
        for (int i = 0; i < size; i++) {
            int index = (indexes[i] + 1) >> 1;
            if (kept > 0 && indexes[kept - 1] == index) {
                counts[kept - 1] += counts[i];
            } else {
                indexes[kept] = index;
                counts[kept++] = counts[i];
            }
        }
        size = kept;
    }

    /** The current histogram. Fractional counts, which multipliers can produce, are rounded. */
    NativeHistogram snapshot() {
        long[] rounded = new long[size];
        long count = Math.round(zeros);
        for (int i = 0; i < size; i++) {
            rounded[i] = Math.round(counts[i]);
            count += rounded[i];
        }
        return new NativeHistogram(
                schema, ZERO, Math.round(zeros), count, sum, Arrays.copyOf(indexes, size), rounded);
    }

    /** The histogram before its first observation. */
    static NativeHistogram nothing(HistogramSettings.NativeBuckets settings) {
        return new NativeHistogram(
                schema(settings.factor()), ZERO, 0, 0, 0, new int[0], new long[0]);
    }
}
