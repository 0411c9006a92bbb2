package io.tempo.metricsgen.registry;

import io.tempo.core.model.TraceId;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A histogram for each label set of a group: classic buckets, native ones, or both. Each bucket
 * keeps the last observed trace as its exemplar.
 *
 * <p>Cost of an observation with classic buckets: a comparison per bound, and three writes.
 */
public final class HistogramColumn extends MetricColumn {

    private static final int SUM = 0;
    private static final int COUNT = 1;
    private static final int FIRST_BUCKET = 2;

    /**
     * The longs of one exemplar: two for the trace ID, the value, and the time in Unix
     * milliseconds.
     */
    private static final int EXEMPLAR_LONGS = 4;

    private final HistogramSettings settings;
    private final double[] bounds;
    private final int buckets;
    private final int rowLength;
    private final int[] boundTexts;
    private final int sumText;
    private final int countText;
    private final int bucketText;

    /** A row for each label set: sum, count, then the non-cumulative count of each bucket. */
    private double[] rows = new double[0];

    /** A row for each label set, with one exemplar for each bucket. */
    private long[] exemplars = new long[0];

    private NativeHistogramCounts[] nativeCounts = new NativeHistogramCounts[0];

    HistogramColumn(
            SeriesGroup group,
            String name,
            String help,
            boolean optional,
            HistogramSettings settings) {
        super(group, name, MetricType.HISTOGRAM, help, optional);
        this.settings = settings;
        bounds = settings.bounds().stream().mapToDouble(Double::doubleValue).toArray();
        buckets = bounds.length + 1;
        rowLength = FIRST_BUCKET + (settings.classic() ? buckets : 0);
        SeriesRegistry registry = group.registry();
        boundTexts = new int[buckets];
        for (int b = 0; b < bounds.length; b++) {
            boundTexts[b] = registry.constant(boundText(bounds[b]));
        }
        boundTexts[bounds.length] = registry.constant("+Inf");
        sumText = registry.constant(name + "_sum");
        countText = registry.constant(name + "_count");
        bucketText = registry.constant(name + "_bucket");
    }

    /** Formats a bound for its label: decimal notation without an exponent. */
    static String boundText(double bound) {
        return BigDecimal.valueOf(bound).stripTrailingZeros().toPlainString();
    }

    /**
     * Observes a value.
     *
     * @param set the label set's number, from {@link SeriesGroup#series}
     * @param value not negative
     * @param times how often the value was observed; more than 0
     * @param traceIdHigh the high half of the ID of the trace in which it was observed
     * @param now unix milliseconds; never goes back
     */
    public void observe(
            int set, double value, double times, long traceIdHigh, long traceIdLow, long now) {
        int s = optional && rows[set * rowLength + COUNT] == 0 ? group.begin(this, set) : set;
        int bucket = 0;
        for (double bound : bounds) {
            bucket += value > bound ? 1 : 0;
        }
        int row = s * rowLength;
        rows[row + SUM] += value * times;
        rows[row + COUNT] += times;
        if (settings.classic()) {
            rows[row + FIRST_BUCKET + bucket] += times;
        }
        int at = (s * buckets + bucket) * EXEMPLAR_LONGS;
        exemplars[at] = traceIdHigh;
        exemplars[at + 1] = traceIdLow;
        exemplars[at + 2] = Double.doubleToRawLongBits(value);
        exemplars[at + 3] = now;
        if (settings.nativeBuckets().isPresent()) {
            observeNative(s, value, times, now);
        }
    }

    private void observeNative(int set, double value, double times, long now) {
        if (nativeCounts[set] == null) {
            nativeCounts[set] =
                    new NativeHistogramCounts(settings.nativeBuckets().orElseThrow(), now);
        }
        nativeCounts[set].observe(value, times, now);
    }

    @Override
    int series() {
        return (settings.classic() ? buckets + 2 : 0)
                + (settings.nativeBuckets().isPresent() ? 1 : 0);
    }

    @Override
    int bytes() {
        int nativeBytes = settings.nativeBuckets().isPresent() ? 600 : 0;
        return 8 * (rowLength + EXEMPLAR_LONGS * buckets) + 1 + nativeBytes;
    }

    @Override
    boolean isPresent(int set) {
        return rows[set * rowLength + COUNT] != 0;
    }

    @Override
    void resizeValues(int capacity) {
        rows = Arrays.copyOf(rows, Math.multiplyExact(capacity, rowLength));
        exemplars =
                Arrays.copyOf(exemplars, Math.multiplyExact(capacity, buckets * EXEMPLAR_LONGS));
        if (settings.nativeBuckets().isPresent()) {
            nativeCounts = Arrays.copyOf(nativeCounts, capacity);
        }
    }

    @Override
    void moveValues(int from, int to) {
        System.arraycopy(rows, from * rowLength, rows, to * rowLength, rowLength);
        int length = buckets * EXEMPLAR_LONGS;
        System.arraycopy(exemplars, from * length, exemplars, to * length, length);
        if (settings.nativeBuckets().isPresent()) {
            nativeCounts[to] = nativeCounts[from];
        }
    }

    @Override
    void clearValues(int from, int to) {
        Arrays.fill(rows, from * rowLength, to * rowLength, 0);
        int length = buckets * EXEMPLAR_LONGS;
        Arrays.fill(exemplars, from * length, to * length, 0);
        if (settings.nativeBuckets().isPresent()) {
            Arrays.fill(nativeCounts, from, to, null);
        }
    }

    @Override
    void writeZeros(SampleSink sink, SeriesLabels labels) {
        if (settings.classic()) {
            sink.sample(labels.of(sumText), 0, null);
            sink.sample(labels.of(countText), 0, null);
            for (int bound : boundTexts) {
                sink.sample(labels.of(bucketText, bound), 0, null);
            }
        }
        settings.nativeBuckets()
                .ifPresent(s ->
                        sink.histogram(
                                labels.of(nameText), NativeHistogramCounts.nothing(s), List.of()));
    }

    @Override
    void writeValues(SampleSink sink, SeriesLabels labels, int set, long exemplarsAfter) {
        if (settings.classic()) {
            int row = set * rowLength;
            sink.sample(labels.of(sumText), rows[row + SUM], null);
            sink.sample(labels.of(countText), rows[row + COUNT], null);
            double sum = 0;
            for (int b = 0; b < buckets; b++) {
                sum += rows[row + FIRST_BUCKET + b];
                sink.sample(
                        labels.of(bucketText, boundTexts[b]),
                        b == buckets - 1 ? rows[row + COUNT] : sum,
                        exemplar(set, b, exemplarsAfter));
            }
        }
        if (settings.nativeBuckets().isPresent()) {
            List<SeriesExemplar> recent = new ArrayList<>();
            for (int b = 0; b < buckets; b++) {
                Optional.ofNullable(exemplar(set, b, exemplarsAfter)).ifPresent(recent::add);
            }
            recent.sort(Comparator.comparingLong(SeriesExemplar::timeMillis));
            sink.histogram(labels.of(nameText), nativeCounts[set].snapshot(), recent);
        }
    }

    private SeriesExemplar exemplar(int set, int bucket, long after) {
        int at = (set * buckets + bucket) * EXEMPLAR_LONGS;
        long millis = exemplars[at + 3];
        return millis == 0 || millis <= after
                ? null
                : new SeriesExemplar(
                        new TraceId(exemplars[at], exemplars[at + 1]),
                        Double.longBitsToDouble(exemplars[at + 2]),
                        millis);
    }

    @Override
    void writeStale(SampleSink sink, SeriesLabels labels) {
        if (settings.classic()) {
            sink.stale(labels.of(sumText));
            sink.stale(labels.of(countText));
            for (int bound : boundTexts) {
                sink.stale(labels.of(bucketText, bound));
            }
        }
        if (settings.nativeBuckets().isPresent()) {
            sink.stale(labels.of(nameText));
        }
    }
}
