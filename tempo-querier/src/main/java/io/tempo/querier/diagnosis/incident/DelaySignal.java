package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.ImmutableMap;

import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.SeriesKey;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Some series of times or of calls, in which a request is bad if it has a multiple of the median of
 * its own series.
 */
final class DelaySignal implements Signal {

    /**
     * The multiples, the highest first. Where twice the median is common, a higher one shows a few
     * requests that hang.
     */
    private static final List<Integer> FACTORS = List.of(64, 8, 2);

    /** Less is never a delay, whatever the median. */
    private static final double LEAST_DELAY_MICROS = 10_000;

    /** A median needs so many requests. */
    private static final int LEAST_REQUESTS = 5;

    private final Map<SeriesKey, TimeSeries> series;
    private final int factor;

    /** For each step, the highest bucket that has a request. */
    private final byte[] highest;

    /** For each step and the end, the stored requests before it. */
    private final double[] storedBefore;

    /** No limit is lower than this bucket, so most steps need no usual level. */
    private final int leastBucket;

    private DelaySignal(
            Map<SeriesKey, TimeSeries> series, int factor, byte[] highest, double[] storedBefore) {
        this.storedBefore = storedBefore;
        this.series = series;
        this.factor = factor;
        this.highest = highest;
        leastBucket = bucketOf(0);
    }

    /** A signal of some series for each multiple, the highest first. */
    static List<Signal> of(Map<SeriesKey, TimeSeries> series, TimeGrid grid) {
        byte[] highest = new byte[grid.steps()];
        double[] storedBefore = new double[grid.steps() + 1];
        for (TimeSeries one : series.values()) {
            one.raiseToHighestBuckets(highest);
            Arrays.setAll(storedBefore, step -> storedBefore[step] + one.stored(0, step));
        }
        return FACTORS.stream()
                .<Signal>map(factor -> new DelaySignal(series, factor, highest, storedBefore))
                .toList();
    }

    @Override
    public boolean mayBeBad(int step) {
        return highest[step] >= leastBucket;
    }

    @Override
    public double stored(int from, int to) {
        return storedBefore[Math.clamp(to, 0, highest.length)]
                - storedBefore[Math.clamp(from, 0, highest.length)];
    }

    @Override
    public Limits limitsAt(int step) {
        List<Judged> judged = new ArrayList<>();
        series.forEach(
                (key, one) -> {
                    if (one.stored(step - TimeGrid.USUAL, step) >= LEAST_REQUESTS) {
                        RequestSums middle = one.median(step - TimeGrid.USUAL, step);
                        double median =
                                key.kind().sizeOf(middle.meanCalls(), 1000 * middle.meanMillis());
                        judged.add(new Judged(key, one, bucketOf(median)));
                    }
                });
        return judged.size() == 1
                ? judged.getFirst()
                : new BucketLimits(judged, new HashMap<>(), new HashMap<>());
    }

    /** The bucket that begins nearest to the limit for a median. */
    private int bucketOf(double medianMicros) {
        double limit = factor * Math.max(medianMicros, (medianMicros + LEAST_DELAY_MICROS) / 2);
        return Math.max(1, RouteSeries.bucketOf(limit * Math.pow(2, 0.25)));
    }

    /** A series with its first bad bucket. */
    private record Judged(SeriesKey key, TimeSeries series, int bucket) implements Limits {
        @Override
        public RequestSums all(int from, int to) {
            return series.between(from, to);
        }

        @Override
        public RequestSums bad(int from, int to) {
            return series.between(from, to, bucket);
        }

        @Override
        public Map<SeriesKey, Integer> buckets() {
            return Map.of(key, bucket);
        }
    }

    /**
     * A search asks about the same steps many times, and a sum may have hundreds of terms. So the
     * sums of all requests and of the bad ones before a step are kept.
     */
    private record BucketLimits(
            List<Judged> judged,
            Map<Integer, RequestSums> allBefore,
            Map<Integer, RequestSums> badBefore)
            implements Limits {
        @Override
        public RequestSums all(int from, int to) {
            return before(to, false).minus(before(from, false));
        }

        @Override
        public RequestSums bad(int from, int to) {
            return before(to, true).minus(before(from, true));
        }

        private RequestSums before(int step, boolean onlyBad) {
            return (onlyBad ? badBefore : allBefore)
                    .computeIfAbsent(step, _ -> sumBefore(step, onlyBad));
        }

        private RequestSums sumBefore(int step, boolean onlyBad) {
            double[] fields = new double[TimeSeries.FIELDS];
            for (Judged one : judged) {
                one.series.addBefore(step, onlyBad ? one.bucket : 0, fields);
            }
            return TimeSeries.sumsOf(fields);
        }

        @Override
        public Map<SeriesKey, Integer> buckets() {
            return judged.stream()
                    .collect(ImmutableMap.toImmutableMap(Judged::key, Judged::bucket));
        }
    }
}
