package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Multiset;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Recognizes a fault that is spread over many errors, such as one whose message names a product.
 * Each of its errors is too rare to show when the fault began and ended, so their anomalies seem to
 * be unrelated. A <em>pool</em> is the anomaly of their sum, which has the fault's true times. Not
 * thread-safe.
 */
final class ErrorPools {

    /** A pool needs this many unusual errors. */
    static final int LEAST_ERRORS = 3;

    /** The log-likelihood ratio that sets an error apart from its pool, before multiple testing. */
    static final double SIGNIFICANT = 7;

    /** From this many errors on, a pool shows how much its errors vary over time. */
    private static final int MANY_ERRORS = 8;

    private final List<Anomaly> pools = new ArrayList<>();
    private final IdentityHashMap<Anomaly, Anomaly> poolOfMember = new IdentityHashMap<>();
    private final SeriesSet series;
    private final ErrorRates rates;

    /**
     * Some anomalies followed by their pools. It refers to no series, so that requests can share
     * it. Never changed.
     */
    record Pooled(List<Anomaly> anomalies, IdentityHashMap<Anomaly, Anomaly> poolOfMember) {
        /** Returns the pool whose fault an anomaly is a part of, if there is one. */
        Optional<Anomaly> poolOf(Anomaly anomaly) {
            return Optional.ofNullable(poolOfMember.get(anomaly));
        }
    }

    /** Finds the pools around the anomalies of single errors. */
    static Pooled addTo(List<Anomaly> anomalies, SeriesSet series) {
        ErrorPools found = new ErrorPools(series, anomalies);
        return new Pooled(
                Stream.concat(anomalies.stream(), found.pools.stream()).toList(),
                found.poolOfMember);
    }

    private ErrorPools(SeriesSet series, List<Anomaly> anomalies) {
        List<Anomaly> singles =
                anomalies.stream()
                        .filter(one -> one.kind() == Anomaly.Kind.FAILURES)
                        .filter(one -> one.scope() == Anomaly.Scope.SINGLE)
                        .toList();
        this.series = series;
        rates = new ErrorRates(series);
        PoolSearch search = new PoolSearch(series, rates, singles);
        Multimaps.asMap(Multimaps.index(singles, one -> PoolSearch.subjectOf(one.subject())))
                .forEach((subject, own) -> {
                    add(search.poolsOf(subject, own), own);
                    series.forgetRoutes();
                });
    }

    private void add(List<Anomaly> found, List<Anomaly> singles) {
        for (Anomaly pool : found) {
            Set<RouteSeriesKey> errors = rates.unusualErrorsOf(pool);
            if (errors.size() >= LEAST_ERRORS) {
                pools.add(pool);
                addMembers(pool, errors, withoutOtherFaults(singles, pool, found));
            }
        }
    }

    private static List<Anomaly> withoutOtherFaults(
            List<Anomaly> singles, Anomaly pool, List<Anomaly> all) {
        Set<RouteSeriesKey> others =
                all.stream()
                        .filter(other -> other.overlaps(pool) && !other.hasSubjectOf(pool))
                        .flatMap(other -> other.keys().stream())
                        .filter(key -> !pool.buckets().containsKey(key))
                        .collect(Collectors.toSet());
        return singles.stream().filter(one -> !others.containsAll(one.keys())).toList();
    }

    /** Assigns to a pool those of {@code singles} that belong to its fault and no earlier one. */
    private void addMembers(Anomaly pool, Set<RouteSeriesKey> errors, List<Anomaly> singles) {
        Multiset<String> operations = HashMultiset.create();
        errors.forEach(error -> operations.add(error.operation()));
        TimeSeries all = series.sum(pool.keys());
        // Each error was searched for its most unusual period, which chance alone makes unusual.
        double steps = pool.to() - pool.from();
        double significant = SIGNIFICANT + Math.log(errors.size() * steps * steps);
        double dispersion = errors.size() < MANY_ERRORS ? 1 : rates.dispersion(pool);
        for (Anomaly one : singles) {
            int similar =
                    Math.max(
                            operations.elementSet().size(),
                            operations.count(one.subject().operation()));
            // A large burst may be a separate fault, however much the other errors vary.
            boolean isSmall = MANY_ERRORS * one.harm() < pool.harm();
            if (similar >= LEAST_ERRORS
                    && one.overlaps(pool)
                    && isMostlyWithin(one, pool)
                    && concentration(one, pool, all) < significant * (isSmall ? dispersion : 1)) {
                poolOfMember.putIfAbsent(one, pool);
            }
        }
    }

    /** The start and the end of a rare error are too vague to be compared with those of a pool. */
    private boolean isMostlyWithin(Anomaly single, Anomaly pool) {
        TimeSeries errors = series.sum(single.keys());
        double within =
                errors.stored(
                        Math.max(single.from(), pool.from()), Math.min(single.to(), pool.to()));
        String route = pool.subject().route();
        return (route.isEmpty() || route.equals(single.subject().route()))
                && 3 * within >= 2 * errors.stored(single.from(), single.to());
    }

    /**
     * Returns the log-likelihood ratio for an error being concentrated in its anomaly's time,
     * against being spread over the pool's time as the pool's failures are.
     */
    private double concentration(Anomaly single, Anomaly pool, TimeSeries all) {
        int from = Math.max(single.from(), pool.from());
        int to = Math.min(single.to(), pool.to());
        TimeSeries errors = series.sum(single.keys());
        double inside = errors.stored(from, to);
        double total = errors.stored(pool.from(), pool.to());
        double expected = all.stored(from, to) / all.stored(pool.from(), pool.to());
        return inside <= expected * total
                ? 0
                : ErrorFrequencies.divergence(inside, total, expected);
    }
}
