package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Multimaps;

import io.tempo.core.index.facts.SeriesKey;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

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

    private final List<Anomaly> pools = new ArrayList<>();
    private final PoolMembers members;

    /** Finds the pools around the anomalies of single errors. */
    ErrorPools(SeriesSet series, CallGraph graph, ErrorRates rates, List<Anomaly> anomalies) {
        List<Anomaly> singles =
                anomalies.stream()
                        .filter(one -> one.kind() == Anomaly.Kind.FAILURES)
                        .filter(one -> one.scope() == Anomaly.Scope.SINGLE)
                        .toList();
        members = new PoolMembers(series, rates);
        PoolSearch search = new PoolSearch(series, graph, rates, singles);
        Multimaps.asMap(Multimaps.index(singles, one -> PoolSearch.subjectOf(one.subject())))
                .forEach(
                        (subject, own) -> {
                            add(search.poolsOf(subject, own), own, rates);
                            series.forgetRoutes();
                        });
    }

    List<Anomaly> all() {
        return pools;
    }

    /** Returns the pool whose fault an anomaly is a part of, if there is one. */
    Optional<Anomaly> poolOf(Anomaly anomaly) {
        return members.poolOf(anomaly);
    }

    private void add(List<Anomaly> found, List<Anomaly> singles, ErrorRates rates) {
        for (Anomaly pool : found) {
            Set<SeriesKey> errors = rates.unusualErrorsOf(pool);
            if (errors.size() >= LEAST_ERRORS) {
                pools.add(pool);
                members.add(pool, errors, withoutOtherFaults(singles, pool, found));
            }
        }
    }

    private static List<Anomaly> withoutOtherFaults(
            List<Anomaly> singles, Anomaly pool, List<Anomaly> all) {
        Set<SeriesKey> others =
                all.stream()
                        .filter(other -> other.overlaps(pool) && !other.hasSubjectOf(pool))
                        .flatMap(other -> other.buckets().keySet().stream())
                        .filter(key -> !pool.buckets().containsKey(key))
                        .collect(Collectors.toSet());
        return singles.stream().filter(one -> !others.containsAll(one.buckets().keySet())).toList();
    }
}
