package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Multimaps;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.Collection;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds errors that occur only in a part of their pool's time, as those of a second fault do.
 *
 * <p>If a window has the share p of a single fault's failures, the chance that some k of its N
 * errors have all their n occurrences in it is at most C(N, k) p<sup>n</sup> (the union bound).
 */
final class ConfinedErrors {

    /** A pool's time is divided into at most this many parts, which limits the windows to test. */
    private static final int MAX_BOUNDS = 64;

    /**
     * One error, or all errors of one operation.
     *
     * @param occurrences counts an error once per step, since retries are not independent
     * @param first the first step with these errors in the pool's time, and {@code last} the last
     * @param routes the requests to each route that has these errors
     */
    private record Group(
            Collection<RouteSeriesKey> keys,
            int first,
            int last,
            long occurrences,
            List<TimeSeries> routes) {

        static Group of(Collection<RouteSeriesKey> keys, Anomaly pool, SeriesSet series) {
            IntSummaryStatistics steps = new IntSummaryStatistics();
            for (RouteSeriesKey key : keys) {
                TimeSeries error = series.of(key);
                IntStream.range(pool.from(), pool.to())
                        .filter(step -> error.stored(step, step + 1) > 0)
                        .forEach(steps);
            }
            return new Group(
                    keys,
                    steps.getMin(),
                    steps.getMax(),
                    steps.getCount(),
                    keys.stream().map(series::requestsTo).distinct().toList());
        }

        double requests(int from, int to) {
            double sum = 0;
            for (TimeSeries route : routes) {
                sum += route.stored(from, to);
            }
            return sum;
        }
    }

    private ConfinedErrors() {}

    /** Returns the keys of the groups that are confined to one window; none if that is chance. */
    static Set<RouteSeriesKey> among(
            List<RouteSeriesKey> keys,
            Anomaly pool,
            SeriesSet series,
            Function<RouteSeriesKey, String> groupOf) {
        List<Group> groups =
                Multimaps.index(keys, groupOf::apply).asMap().values().stream()
                        .map(some -> Group.of(some, pool, series))
                        .filter(group -> group.occurrences > 0)
                        .toList();
        TimeSeries all = series.sum(keys);
        int stride = Math.ceilDiv(pool.to() - pool.from(), MAX_BOUNDS);
        double bestScore = ErrorPools.SIGNIFICANT + 2 * Math.log(MAX_BOUNDS);
        List<Group> best = List.of();
        for (int from = pool.from(); from < pool.to(); from += stride) {
            List<Group> confined = groups;
            for (int to = pool.to(); to > from && !confined.isEmpty(); to -= stride) {
                confined = confinedTo(from, to, confined);
                double share = all.stored(from, to) / all.stored(pool.from(), pool.to());
                double score = 0;
                for (int k = 0; k < confined.size(); k++) {
                    Group group = confined.get(k);
                    // A route can fail only while it has requests.
                    double traffic =
                            group.requests(from, to)
                                    / Math.max(1, group.requests(pool.from(), pool.to()));
                    score -=
                            (double) group.occurrences * Math.log(Math.max(share, traffic))
                                    + Math.log((groups.size() - k) / (k + 1.0));
                }
                if (score > bestScore) {
                    bestScore = score;
                    best = confined;
                }
            }
        }
        return best.stream().flatMap(group -> group.keys.stream()).collect(Collectors.toSet());
    }

    private static List<Group> confinedTo(int from, int to, List<Group> groups) {
        return groups.stream().filter(group -> from <= group.first && group.last < to).toList();
    }
}
