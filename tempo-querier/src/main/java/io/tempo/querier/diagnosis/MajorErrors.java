package io.tempo.querier.diagnosis;

import com.google.common.collect.Sets;

import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.names.Services;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The errors that a sample examines if there are thousands. */
record MajorErrors(Set<Name> names) {

    /** More than a page lists of each. */
    private static final int HARMFUL = 150;

    private static final int CHANGED = 40;

    /** A failed request counts as so many others. */
    private static final int FAILURE_WEIGHT = 100;

    /** An error without its message, since a page may show many messages as one group. */
    record Name(String service, String operation, long error) {

        static Name of(Stratum stratum) {
            return new Name(stratum.service(), stratum.operation(), stratum.error());
        }
    }

    /** Those that do most harm. */
    static MajorErrors of(Population population) {
        return first(HARMFUL, counts(population, FAILURE_WEIGHT), population);
    }

    /** Those whose counts differ most between two sides, in standard deviations. */
    static MajorErrors between(Population current, Population baseline) {
        Map<Name, Double> now = counts(current, 1);
        Map<Name, Double> before = counts(baseline, 1);
        double exposure = traces(current) / traces(baseline);
        Map<Name, Double> changes = new HashMap<>();
        for (Name one : Sets.union(now.keySet(), before.keySet())) {
            changes.put(
                    one,
                    Math.abs(
                            RankScore.growth(
                                    now.getOrDefault(one, 0.0),
                                    before.getOrDefault(one, 0.0),
                                    exposure)));
        }
        return first(CHANGED, changes, current);
    }

    private static double traces(Population population) {
        return (double) Math.max(1, population.census().count(Kind.TRACE));
    }

    private static Map<Name, Double> counts(Population population, int failureWeight) {
        Map<Name, Double> counts = new HashMap<>();
        for (var error : population.census().of(Kind.ERROR).entrySet()) {
            int weight = error.getKey().outcome() == Outcome.FAILED ? failureWeight : 1;
            counts.merge(
                    Name.of(error.getKey()),
                    weight * (double) error.getValue().count(),
                    Double::sum);
        }
        return counts;
    }

    /** If the query names a service, its own errors come first. */
    private static MajorErrors first(int limit, Map<Name, Double> scores, Population population) {
        Optional<String> service = population.selection().service();
        Comparator<Name> order =
                Comparator.comparing(
                                (Name one) ->
                                        service.equals(Optional.of(Services.nameIn(one.service))))
                        .thenComparingDouble(scores::get)
                        .thenComparingLong(Name::error);
        return new MajorErrors(
                scores.keySet().stream()
                        .sorted(order.reversed())
                        .limit(limit)
                        .collect(Collectors.toSet()));
    }

    /** Whether a stratum counts another error than these. */
    boolean skips(Stratum stratum) {
        return stratum.kind() == Kind.ERROR && !names.contains(Name.of(stratum));
    }
}
