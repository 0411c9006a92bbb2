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
 * A {@link Signal} over series of durations or of call counts. A request is bad if its value is at
 * least a given multiple of the median of its own series.
 */
final class DelaySignal implements Signal {

    /**
     * The multiples of the median that are tried, the highest first. If twice the median is common
     * in a series, a higher multiple can still reveal a few requests that hang.
     */
    private static final List<Integer> FACTORS = List.of(64, 8, 2);

    /** A request must be at least this much slower than the median to count as delayed. */
    private static final double LEAST_DELAY_MICROS = 10_000;

    /**
     * A series needs this many requests in the baseline hour to have a median. Otherwise it is
     * ignored.
     */
    private static final int LEAST_REQUESTS = 5;

    private final Map<SeriesKey, TimeSeries> series;
    private final int factor;

    /** For each step, the highest bucket that has a request. */
    private final byte[] highest;

    /** Prefix sums: element {@code i} is the number of stored requests before step {@code i}. */
    private final double[] storedBefore;

    /**
     * The lowest bucket that any threshold can be in. Steps without a request at or above it are
     * skipped without computing a baseline.
     */
    private final int leastBucket;

    private DelaySignal(
            Map<SeriesKey, TimeSeries> series, int factor, byte[] highest, double[] storedBefore) {
        this.storedBefore = storedBefore;
        this.series = series;
        this.factor = factor;
        this.highest = highest;
        leastBucket = bucketOf(0);
    }

    /**
     * Returns one signal over the given series for each of {@link #FACTORS}, the highest factor
     * first.
     */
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

    /**
     * Returns the lowest bucket that counts as slow for a median: the bucket that begins nearest to
     * the threshold.
     */
    private int bucketOf(double medianMicros) {
        double limit = factor * Math.max(medianMicros, (medianMicros + LEAST_DELAY_MICROS) / 2);
        return Math.max(1, RouteSeries.bucketOf(limit * Math.pow(2, 0.25)));
    }

    /** One series, with the lowest bucket whose requests count as bad. */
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
     * The thresholds of several series together. The search asks for the same steps many times, and
     * a sum may cover hundreds of series. So the prefix sums of all requests and of the bad
     * requests are cached.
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
