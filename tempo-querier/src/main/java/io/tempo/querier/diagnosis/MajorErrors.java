package io.tempo.querier.diagnosis;

import com.google.common.collect.Sets;

import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Census;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a sample is divided if there are many strata. The major errors always get several traces. Of
 * a crowded kind, the other strata get none.
 *
 * @param crowded the kinds with more strata than a sample has traces
 */
record MajorErrors(Set<Name> names, Set<Kind> crowded) {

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
        return new MajorErrors(
                first(HARMFUL, counts(population.census(), FAILURE_WEIGHT), population),
                crowdedIn(population));
    }

    /**
     * Those whose counts differ most between two sides, beyond chance. Both sides need the same,
     * since an error that only one of them draws would look like a change.
     */
    static MajorErrors between(Population current, Population baseline) {
        Census later = current.censusBeside(baseline);
        Census earlier = baseline.censusBeside(current);
        Map<Name, Double> now = counts(later, 1);
        Map<Name, Double> before = counts(earlier, 1);
        double exposure = traces(later) / traces(earlier);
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
        changes.values().removeIf(score -> score < RankScore.significant(1));
        return new MajorErrors(
                first(CHANGED, changes, current),
                Sets.union(crowdedIn(current), crowdedIn(baseline)));
    }

    private static Set<Kind> crowdedIn(Population population) {
        return Stream.of(Kind.ERROR, Kind.ENTRY)
                .filter(kind -> population.census().of(kind).size() > Drawing.MAX_MEMBERS)
                .collect(Collectors.toSet());
    }

    private static double traces(Census census) {
        return (double) Math.max(1, census.count(Kind.TRACE));
    }

    private static Map<Name, Double> counts(Census census, int failureWeight) {
        Map<Name, Double> counts = new HashMap<>();
        for (var error : census.of(Kind.ERROR).entrySet()) {
            int weight = error.getKey().outcome() == Outcome.FAILED ? failureWeight : 1;
            counts.merge(
                    Name.of(error.getKey()),
                    weight * (double) error.getValue().count(),
                    Double::sum);
        }
        return counts;
    }

    /** If the query names a service, its own errors come first. */
    private static Set<Name> first(int limit, Map<Name, Double> scores, Population population) {
        Predicate<String> isNamed = population.selection().namedService();
        Comparator<Name> order =
                Comparator.comparing((Name one) -> isNamed.test(one.service))
                        .thenComparingDouble(scores::get)
                        .thenComparingLong(Name::error);
        return scores.keySet().stream()
                .sorted(order.reversed())
                .limit(limit)
                .collect(Collectors.toSet());
    }

    boolean has(Stratum stratum) {
        return stratum.kind() == Kind.ERROR && names.contains(Name.of(stratum));
    }

    /** Whether a sample of all strata does without this one. */
    boolean skips(Stratum stratum) {
        return crowded.contains(stratum.kind()) && !has(stratum);
    }
}
