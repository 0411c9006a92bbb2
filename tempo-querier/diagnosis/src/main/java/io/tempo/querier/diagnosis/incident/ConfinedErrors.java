package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Multimaps;

import io.tempo.core.index.facts.SeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds errors that occur only in a part of their pool's time, as those of a second fault do.
 *
 * <p>If a window has the share p of a single fault's failures, the chance that some k of its N
 * errors have all their n failures in it is at most C(N, k) p<sup>n</sup> (the union bound).
 */
final class ConfinedErrors {

    /** A pool's time is divided into at most this many parts, which limits the windows to test. */
    private static final int MAX_BOUNDS = 64;

    /** One error, or all errors of one operation. */
    private record Group(Collection<SeriesKey> keys, TimeSeries failures, double total) {}

    private ConfinedErrors() {}

    /** Returns those of a pool's keys that are confined to one window; none if that is chance. */
    static Set<SeriesKey> among(List<SeriesKey> keys, Anomaly pool, SeriesSet series) {
        // Operations come first, since a rare error of the other fault can fall into the window.
        Set<SeriesKey> operations = among(keys, pool, series, SeriesKey::operation);
        return operations.isEmpty() ? among(keys, pool, series, SeriesKey::error) : operations;
    }

    private static Set<SeriesKey> among(
            List<SeriesKey> keys,
            Anomaly pool,
            SeriesSet series,
            Function<SeriesKey, String> groupOf) {
        List<Group> groups =
                Multimaps.index(keys, groupOf::apply).asMap().values().stream()
                        .map(
                                some -> {
                                    TimeSeries failures = series.sum(some);
                                    return new Group(
                                            some,
                                            failures,
                                            failures.stored(pool.from(), pool.to()));
                                })
                        .filter(group -> group.total > 0)
                        .toList();
        TimeSeries all = series.sum(keys);
        int stride = Math.ceilDiv(pool.to() - pool.from(), MAX_BOUNDS);
        double bestScore = ErrorPools.SIGNIFICANT + 2 * Math.log(MAX_BOUNDS);
        List<Group> best = List.of();
        for (int from = pool.from(); from < pool.to(); from += stride) {
            for (int to = pool.to(); to > from; to -= stride) {
                List<Group> confined = confinedTo(from, to, groups);
                double logShare =
                        Math.log(all.stored(from, to) / all.stored(pool.from(), pool.to()));
                double score = 0;
                for (int k = 0; k < confined.size(); k++) {
                    score -=
                            confined.get(k).total * logShare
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
        return groups.stream()
                .filter(group -> group.failures.stored(from, to) == group.total)
                .toList();
    }
}
