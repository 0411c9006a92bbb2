package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.ZERO;

import io.tempo.core.facts.Deployment;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.RouteSeriesKey.Kind;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Stream;

/**
 * The series of a route of the service "web" whose requests arrive at random, for {@link
 * GeneratedSeries}. Counts are drawn for each step and bucket, so a high rate costs no more than a
 * low one.
 */
final class RandomRoute {

    private static final int STEP = RouteSeries.STEP_SECONDS;

    private final String name;
    private final SplittableRandom random;
    private final Counts requests = new Counts();
    private final Counts ownCode = new Counts();
    private final Counts failures = new Counts();

    /**
     * A log-normal distribution of durations, of which a share takes 30 times as long, as cache
     * misses do.
     *
     * @param sigma the standard deviation of the logarithm; with 0.85, p95 is four times the median
     */
    record Durations(double medianMillis, double sigma, double missShare) {
        Durations times(double factor) {
            return new Durations(factor * medianMillis, sigma, missShare);
        }

        private double drawMicros(SplittableRandom random) {
            return (random.nextDouble() < missShare ? 30_000 : 1000)
                    * medianMillis
                    * Math.exp(sigma * random.nextGaussian());
        }
    }

    RandomRoute(String name, SplittableRandom random) {
        this.name = name;
        this.random = random;
    }

    /**
     * Adds the requests of a time, which must follow that of the previous call.
     *
     * @param perSecond the rate at each time
     */
    RandomRoute serve(
            int from, int to, IntToDoubleFunction perSecond, Durations durations, double failing) {
        double[] shares = new double[RouteSeries.BUCKETS];
        double[] micros = new double[RouteSeries.BUCKETS];
        int draws = 4000;
        for (int i = 0; i < draws; i++) {
            double drawn = durations.drawMicros(random);
            shares[RouteSeries.bucketOf(drawn)] += 1.0 / draws;
            micros[RouteSeries.bucketOf(drawn)] += drawn / draws;
        }
        for (int second = from; second < to; second += STEP) {
            double expected = STEP * perSecond.applyAsDouble(second);
            long count = 0;
            long time = 0;
            if (expected < 10) {
                count = poisson(expected);
                for (int i = 0; i < count; i++) {
                    long drawn = (long) durations.drawMicros(random);
                    ownCode.add(second, RouteSeries.bucketOf((double) drawn), 1, drawn);
                    time += drawn;
                }
            } else {
                for (int bucket = 0; bucket < shares.length; bucket++) {
                    long some = shares[bucket] == 0 ? 0 : poisson(expected * shares[bucket]);
                    long sum = (long) ((double) some * micros[bucket] / shares[bucket]);
                    ownCode.add(second, bucket, some, sum);
                    count += some;
                    time += sum;
                }
            }
            if (count > 0) {
                requests.add(second, 0, count, time);
                long failed = Math.min(count, poisson(failing * (double) count));
                failures.add(second, 0, failed, time * failed / count);
            }
        }
        return this;
    }

    private long poisson(double mean) {
        if (mean > 20) {
            return Math.max(0, Math.round(mean + Math.sqrt(mean) * random.nextGaussian()));
        }
        long count = 0;
        for (double at = random.nextExponential(); at < mean; at += random.nextExponential()) {
            count++;
        }
        return count;
    }

    Stream<SeriesSet.Term> termsOn(StepGrid grid) {
        RouteSeriesKey error =
                new RouteSeriesKey(
                        "web",
                        name,
                        Kind.FAILURES,
                        "",
                        "",
                        name,
                        name,
                        Deployment.UNKNOWN,
                        1,
                        false);
        return Stream.of(
                        requests.termsOn(grid, RouteSeriesKey.of("web", name, Kind.REQUESTS)),
                        ownCode.termsOn(grid, RouteSeriesKey.of("web", name, Kind.OWN_CODE)),
                        failures.termsOn(grid, error))
                .flatMap(terms -> terms);
    }

    /** One series, in the fine and in the coarse steps of a grid, as a query reads it. */
    private static final class Counts {
        private final Cells fine = new Cells(STEP);
        private final Cells coarse = new Cells(StepGrid.COARSE_SECONDS);

        void add(int second, int bucket, long count, long micros) {
            if (count > 0) {
                fine.add(ZERO + second, bucket, count, micros);
                coarse.add(ZERO + second, bucket, count, micros);
            }
        }

        Stream<SeriesSet.Term> termsOn(StepGrid grid, RouteSeriesKey key) {
            return Stream.concat(
                    coarse.between(key, grid.firstSecond(), grid.fineSecond()),
                    fine.between(key, grid.fineSecond(), grid.second(grid.steps())));
        }
    }

    /** Cells in the order of their steps. Each has a step, a bucket, a count and microseconds. */
    private static final class Cells {
        private static final int FIELDS = 4;

        private final int stepSeconds;
        private final int[] latestOfBucket = new int[RouteSeries.BUCKETS];
        private long[] values = new long[FIELDS];
        private int length;

        Cells(int stepSeconds) {
            this.stepSeconds = stepSeconds;
        }

        void add(long second, int bucket, long count, long micros) {
            int at = latestOfBucket[bucket];
            if (values[at] != second / stepSeconds || values[at + 1] != bucket) {
                values = length < values.length ? values : Arrays.copyOf(values, 2 * length);
                at = length;
                length += FIELDS;
                latestOfBucket[bucket] = at;
                values[at] = second / stepSeconds;
                values[at + 1] = bucket;
            }
            values[at + 2] += count;
            values[at + 3] += micros;
        }

        Stream<SeriesSet.Term> between(RouteSeriesKey key, long start, long end) {
            int from = firstFrom(start);
            int to = firstFrom(end);
            SeriesSet.Term term =
                    new SeriesSet.Term(
                            key,
                            stepSeconds,
                            visitor -> {
                                for (int at = from; at < to; at += FIELDS) {
                                    long count = values[at + 2];
                                    int bucket = (int) values[at + 1];
                                    visitor.visit(values[at], bucket, count, count, values[at + 3]);
                                }
                            });
            return from < to ? Stream.of(term) : Stream.empty();
        }

        private int firstFrom(long second) {
            int low = 0;
            int high = length / FIELDS;
            while (low < high) {
                int middle = (low + high) >>> 1;
                if (values[FIELDS * middle] * stepSeconds < second) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return FIELDS * low;
        }
    }
}
