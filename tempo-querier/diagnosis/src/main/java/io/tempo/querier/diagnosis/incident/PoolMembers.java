package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.facts.SeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;
import io.tempo.querier.diagnosis.statistics.Occurrences;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which anomalies of single errors are a part of a pool's fault; see {@link ErrorPools}.
 * Not thread-safe.
 */
final class PoolMembers {

    /** So many similar bursts of different errors are one fault whose message changes over time. */
    private static final int MANY_BURSTS = 8;

    private final SeriesSet series;
    private final ErrorRates rates;
    private final IdentityHashMap<Anomaly, Anomaly> poolOfMember = new IdentityHashMap<>();

    PoolMembers(SeriesSet series, ErrorRates rates) {
        this.series = series;
        this.rates = rates;
    }

    /** Returns the pool whose fault an anomaly is a part of, if there is one. */
    Optional<Anomaly> poolOf(Anomaly anomaly) {
        return Optional.ofNullable(poolOfMember.get(anomaly));
    }

    /**
     * Assigns to a pool those of {@code singles} that belong to its fault and to no earlier pool.
     *
     * @param errors the pool's {@linkplain ErrorRates#unusualErrorsOf unusual errors}
     */
    void add(Anomaly pool, Set<SeriesKey> errors, List<Anomaly> singles) {
        Map<String, Long> byOperation =
                errors.stream()
                        .collect(
                                Collectors.groupingBy(SeriesKey::operation, Collectors.counting()));
        List<Anomaly> candidates =
                singles.stream()
                        .filter(one -> !poolOfMember.containsKey(one) && one.overlaps(pool))
                        .filter(
                                one ->
                                        byOperation.size() >= ErrorPools.LEAST_ERRORS
                                                || byOperation.getOrDefault(
                                                                one.subject().operation(), 0L)
                                                        >= ErrorPools.LEAST_ERRORS)
                        .filter(one -> isMostlyWithin(one, pool))
                        .toList();
        TimeSeries all = series.sum(pool.buckets().keySet());
        // Each error was searched for its most unusual period, which chance alone makes unusual.
        double steps = pool.to() - pool.from();
        double significant = ErrorPools.SIGNIFICANT + Math.log(errors.size() * steps * steps);
        double dispersion = errors.size() < MANY_BURSTS ? 1 : rates.dispersion(pool);
        List<Anomaly> bursts = new ArrayList<>();
        for (Anomaly one : candidates) {
            // A large burst may be a separate fault, however much the other errors vary.
            boolean isSmall = MANY_BURSTS * one.harm() < pool.harm();
            if (concentration(one, pool, all) < significant * (isSmall ? dispersion : 1)) {
                poolOfMember.put(one, pool);
            } else {
                bursts.add(one);
            }
        }
        for (Anomaly burst : bursts) {
            long similar =
                    bursts.stream()
                            .filter(other -> 3 * other.harm() >= burst.harm())
                            .map(other -> other.subject().error())
                            .distinct()
                            .limit(MANY_BURSTS)
                            .count();
            if (similar == MANY_BURSTS) {
                poolOfMember.put(burst, pool);
            }
        }
    }

    /** The start and the end of a rare error are too vague to be compared with those of a pool. */
    private boolean isMostlyWithin(Anomaly single, Anomaly pool) {
        TimeSeries errors = series.sum(single.buckets().keySet());
        return (single.subject().route().equals(pool.subject().route())
                        || pool.subject().route().isEmpty())
                && 3
                                * errors.stored(
                                        Math.max(single.from(), pool.from()),
                                        Math.min(single.to(), pool.to()))
                        >= 2 * errors.stored(single.from(), single.to());
    }

    /**
     * Returns the log-likelihood ratio for an error being concentrated in its anomaly's time,
     * against being spread over the pool's time as the pool's failures are.
     */
    private double concentration(Anomaly single, Anomaly pool, TimeSeries all) {
        int from = Math.max(single.from(), pool.from());
        int to = Math.min(single.to(), pool.to());
        TimeSeries errors = series.sum(single.buckets().keySet());
        double inside = errors.stored(from, to);
        double total = errors.stored(pool.from(), pool.to());
        double expected = all.stored(from, to) / all.stored(pool.from(), pool.to());
        return inside <= expected * total ? 0 : Occurrences.divergence(inside, total, expected);
    }
}
