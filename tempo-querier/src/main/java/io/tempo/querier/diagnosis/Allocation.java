package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;

import io.tempo.core.census.Census;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.Tally;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a sample is divided if there are many strata.
 *
 * @param major the errors that always get several traces
 * @param crowded the kinds with more strata than a sample has traces. Apart from the major errors,
 *     their strata get none
 */
record Allocation(Set<Name> major, Set<Kind> crowded) {

    /** More than a page lists of each. */
    private static final int HARMFUL = 130;

    private static final int FREQUENT = 40;
    private static final int CHANGED = 40;

    /** An error with a worse outcome counts as so many others. */
    private static final double WORSE = 1e5;

    /** An error without its message, since a page may show many messages as one group. */
    record Name(String service, String operation, long error) {

        static Name of(Stratum stratum) {
            return new Name(stratum.service(), stratum.operation(), stratum.error());
        }
    }

    /** Favours the errors that {@link ErrorGroups} lists first, and the most frequent ones. */
    static Allocation of(Population population) throws InterruptedException {
        Set<Kind> crowded = crowdedIn(population);
        Census census = population.census();
        ToDoubleFunction<Stratum> share =
                crowded.contains(Kind.ERROR) ? population.sharesOfErrors() : _ -> 1;
        return new Allocation(
                Sets.union(
                        first(
                                HARMFUL,
                                counts(census, one -> harm(one) * share.applyAsDouble(one)),
                                population),
                        first(FREQUENT, counts(census, share), population)),
                crowded);
    }

    static double harm(Stratum error) {
        return switch (error.outcome()) {
            case FAILED -> WORSE * WORSE;
            case HANDLED, BACKGROUND -> 1;
            default -> WORSE;
        };
    }

    /** Also favours the errors that have grown most since an earlier census of all traces. */
    Allocation withGrowing(Population population, Census earlier) {
        Map<Name, Double> growth = growth(population.storedCensus(), earlier);
        return new Allocation(Sets.union(major, first(CHANGED, growth, population)), crowded);
    }

    /**
     * Favours the errors whose counts differ most between two sides, beyond chance. Both sides need
     * the same, since an error that only one of them draws would look like a change.
     */
    static Allocation between(Population current, Population baseline) {
        Map<Name, Double> changes =
                growth(current.beside(baseline).census(), baseline.beside(current).census());
        changes.replaceAll((_, score) -> Math.abs(score));
        changes.values().removeIf(score -> score < RankScore.significant(1));
        return new Allocation(
                first(CHANGED, changes, current),
                Sets.union(crowdedIn(current), crowdedIn(baseline)));
    }

    /** In standard deviations. */
    private static Map<Name, Double> growth(Census later, Census earlier) {
        Map<Name, Double> now = counts(later, _ -> 1);
        Map<Name, Double> before = counts(earlier, _ -> 1);
        double exposure = traces(later) / traces(earlier);
        return new HashMap<>(
                Maps.asMap(
                        Sets.union(now.keySet(), before.keySet()),
                        one ->
                                RankScore.growth(
                                        now.getOrDefault(one, 0.0),
                                        before.getOrDefault(one, 0.0),
                                        exposure)));
    }

    static Set<Kind> crowdedIn(Population population) {
        return Stream.of(Kind.ERROR, Kind.ENTRY)
                .filter(kind -> population.census().of(kind).size() > Drawing.MAX_MEMBERS)
                .collect(Collectors.toSet());
    }

    private static double traces(Census census) {
        return (double) Math.max(1, census.count(Kind.TRACE));
    }

    private static Map<Name, Double> counts(Census census, ToDoubleFunction<Stratum> weight) {
        Map<Name, Double> counts = new HashMap<>();
        for (Map.Entry<Stratum, Tally> error : census.of(Kind.ERROR).entrySet()) {
            counts.merge(
                    Name.of(error.getKey()),
                    weight.applyAsDouble(error.getKey()) * (double) error.getValue().count(),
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

    boolean isMajor(Stratum stratum) {
        return stratum.kind() == Kind.ERROR && major.contains(Name.of(stratum));
    }

    /** Whether a sample of all strata does without this one. */
    boolean skips(Stratum stratum) {
        return crowded.contains(stratum.kind()) && !isMajor(stratum);
    }
}
