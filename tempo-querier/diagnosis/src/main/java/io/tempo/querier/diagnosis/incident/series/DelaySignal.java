package io.tempo.querier.diagnosis.incident.series;

import com.google.common.collect.ImmutableMap;

import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesKey;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Classifies requests as slow or normal, so that {@code ChangePointSearch} can find slowdowns. It
 * looks at one measure of a request, such as its time in one database or its number of calls. The
 * request is slow ("bad") if that measure is at least a given multiple of the median for its route
 * in the hour before.
 */
public final class DelaySignal implements Signal {

    /**
     * The multiples of the median duration that are tried as the threshold for "slow", the highest
     * first. If twice the median is common, a higher multiple can still reveal a few requests that
     * hang.
     */
    private static final List<Integer> FACTORS = List.of(64, 8, 2);

    /** A request must be at least this much slower than the median to count as delayed. */
    private static final double LEAST_DELAY_MICROS = 10_000;

    /**
     * A time series needs this many requests in the hour before a step to have a median duration.
     * Otherwise it is ignored.
     */
    private static final int LEAST_REQUESTS = 5;

    /** No request in a lower duration bucket counts as slow, whatever the factor and the median. */
    public static final int LEAST_SLOW_BUCKET = bucketOf(FACTORS.getLast(), 0);

    private final Map<RouteSeriesKey, TimeSeries> series;
    private final int factor;

    /** For each time step, the highest duration bucket that has a request. */
    private final byte[] highest;

    /** Prefix sums: element {@code i} is the number of stored requests before step {@code i}. */
    private final double[] storedBefore;

    /**
     * The lowest duration bucket that can count as slow, whatever the median is. Steps without a
     * request in it or above it are skipped without looking at the hour before.
     */
    private final int leastBucket;

    private DelaySignal(
            Map<RouteSeriesKey, TimeSeries> series,
            int factor,
            byte[] highest,
            double[] storedBefore) {
        this.storedBefore = storedBefore;
        this.series = series;
        this.factor = factor;
        this.highest = highest;
        leastBucket = bucketOf(factor, 0);
    }

    /**
     * Returns one signal over the given time series for each threshold for "slow" in {@link
     * #FACTORS}, the highest first.
     */
    public static List<Signal> of(Map<RouteSeriesKey, TimeSeries> series, StepGrid grid) {
        byte[] highest = new byte[grid.steps()];
        double[] storedBefore = new double[grid.steps() + 1];
        for (TimeSeries one : series.values()) {
            one.raiseToHighestBuckets(highest);
            one.addStoredByStep(storedBefore);
        }
        for (int step = 1; step < storedBefore.length; step++) {
            storedBefore[step] += storedBefore[step - 1];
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

    /**
     * A few slow requests hardly move the median. Keeping the baseline after them would join the
     * usual stalls of a service into one long slowdown.
     */
    @Override
    public boolean distortsBaseline(double share) {
        return share >= Baseline.DISTORTING_SHARE;
    }

    @Override
    public Limits limitsAt(int step) {
        List<Judged> judged = new ArrayList<>();
        series.forEach((key, one) -> {
            if (one.stored(step - StepGrid.USUAL, step) >= LEAST_REQUESTS) {
                RequestSums middle = one.median(step - StepGrid.USUAL, step);
                double median = key.kind().sizeOf(middle.meanCalls(), 1000 * middle.meanMillis());
                judged.add(new Judged(key, one, bucketOf(factor, median)));
            }
        });
        return judged.size() == 1
                ? judged.getFirst()
                : new BucketLimits(
                        judged,
                        new RequestSums[storedBefore.length],
                        new RequestSums[storedBefore.length]);
    }

    /**
     * Returns the lowest duration bucket that counts as slow. Its lower bound is about {@code
     * factor} times the median. A median below {@link #LEAST_DELAY_MICROS} is raised first, so that
     * a step from 1 ms to 2 ms does not count as a slowdown.
     */
    private static int bucketOf(int factor, double medianMicros) {
        double limit = factor * Math.max(medianMicros, (medianMicros + LEAST_DELAY_MICROS) / 2);
        return Math.max(1, RouteSeries.bucketOf(limit * Math.pow(2, 0.25)));
    }

    /** One time series, with the lowest duration bucket whose requests count as slow. */
    private record Judged(RouteSeriesKey key, TimeSeries series, int bucket) implements Limits {
        @Override
        public RequestSums all(int from, int to) {
            return series.between(from, to);
        }

        @Override
        public RequestSums bad(int from, int to) {
            return series.between(from, to, bucket);
        }

        @Override
        public Map<RouteSeriesKey, Integer> buckets() {
            return Map.of(key, bucket);
        }
    }

    /**
     * Several time series, each with its own threshold for "slow". {@code ChangePointSearch} asks
     * for the same steps many times, and a sum may cover hundreds of series. So the prefix sums of
     * all requests and of the slow requests are cached.
     */
    private record BucketLimits(
            List<Judged> judged, RequestSums[] allBefore, RequestSums[] badBefore)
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
            RequestSums[] known = onlyBad ? badBefore : allBefore;
            int at = Math.clamp(step, 0, known.length - 1);
            if (known[at] == null) {
                known[at] = sumBefore(at, onlyBad);
            }
            return known[at];
        }

        private RequestSums sumBefore(int step, boolean onlyBad) {
            double[] fields = new double[TimeSeries.FIELDS];
            for (Judged one : judged) {
                one.series.addBefore(step, onlyBad ? one.bucket : 0, fields);
            }
            return TimeSeries.sumsOf(fields);
        }

        @Override
        public Map<RouteSeriesKey, Integer> buckets() {
            return judged.stream()
                    .collect(ImmutableMap.toImmutableMap(Judged::key, Judged::bucket));
        }

        @Override
        public List<Limits> routes() {
            return List.copyOf(judged);
        }
    }
}
