package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.census.CensusTaker;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.StratumMember;
import io.tempo.core.census.Tally;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.ErrorGroup.Occurrence;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The errors of a population. The count of each stratum is divided among its members, as they turn
 * out once they are joined. So an error that began in another part of its trace drops out.
 */
final class Occurrences {

    /** Enough to tell the usual messages and roots of an error. */
    private static final int MEMBERS = 40;

    private final List<Occurrence> all = new ArrayList<>();

    /** For each trace, the error by which it counts in the totals. */
    private final Map<TraceId, Occurrence> firsts = new LinkedHashMap<>();

    /** Of the traces with errors, by their outcome. */
    private final Map<Outcome, Count> totals = new EnumMap<>(Outcome.class);

    /** The errors of which no trace was drawn, see {@link Allocation}. */
    private final Map<Stratum, Tally> skipped;

    Occurrences(Population population) throws InterruptedException {
        // After a scan, the members cost little more.
        int size = population.isScanned() ? Integer.MAX_VALUE : MEMBERS;
        var request = Sample.Request.of(population.selection().everything(), DetailsHint.ERRORS);

        Sample sample =
                population.isCounted()
                        ? population.draw(population.sizes(0, size, 0), request)
                        : population.matches();
        // A query may have many traces of a stratum, and none of its members.
        Set<Stratum> sampled =
                sample.of(Stratum.Kind.ERROR).stream()
                        .filter(one -> !one.isComplete())
                        .map(one -> one.stratum().errorOnly())
                        .collect(Collectors.toSet());
        for (Sample.Drawn drawn : sample.of(Stratum.Kind.ERROR)) {
            List<Occurrence> own =
                    drawn.members().stream()
                            .flatMap(member -> errorOf(sample, drawn, member))
                            .toList();
            boolean isKnown =
                    population.isCounted()
                            ? drawn.isComplete()
                                    || (own.size() == drawn.members().size() && areAlike(own))
                            : !sampled.contains(drawn.stratum().errorOnly());
            boolean isExact = isKnown && drawn.stratum().adjustedCount() == 1;
            own.forEach(one -> all.add(new Occurrence(one.request(), one.error(), drawn, isExact)));
        }
        all.stream()
                .filter(Occurrences::isFirst)
                .forEach(one -> firsts.putIfAbsent(one.trace().traceId(), one));
        skipped = new HashMap<>(population.census().of(Stratum.Kind.ERROR));
        sample.strata().forEach(drawn -> skipped.remove(drawn.stratum()));
        if (skipped.isEmpty() || population.isCounted()) {
            firsts.values()
                    .forEach(one -> add(one.request().outcome(), one.weight(), one.isExact()));
            // A split trace may have a first error in several parts.
            Maps.filterKeys(skipped, CensusTaker::isFirst)
                    .forEach(
                            (error, tally) ->
                                    add(
                                            error.outcome(),
                                            error.adjustedCount() * (double) tally.count(),
                                            false));
        } else {
            sample.traces().forEach(one -> add(one.outcome(), one.weight(), false));
            totals.remove(Outcome.NO_ERRORS);
        }
    }

    private void add(Outcome outcome, double traces, boolean isExact) {
        totals.merge(outcome, Count.of(traces, isExact), Count::plus);
    }

    private static Stream<Occurrence> errorOf(
            Sample sample, Sample.Drawn drawn, StratumMember member) {
        TraceMatch trace = sample.found().get(member.trace());
        if (trace == null) {
            return Stream.empty();
        }
        WeightedTrace request = WeightedTrace.of(trace, drawn.weight(member));
        return trace.details().errors().stream()
                .filter(
                        error ->
                                HexFormat.fromHexDigitsToLong(error.getSpanID()) == member.spanId())
                .limit(1)
                .map(error -> new Occurrence(request, error, drawn, false));
    }

    private static boolean areAlike(List<Occurrence> some) {
        return some.stream().map(Occurrences::traitsOf).distinct().count() == 1;
    }

    private static List<Object> traitsOf(Occurrence one) {
        return List.of(
                ErrorKey.of(one.error()), one.request().outcome(), one.outcome(), isFirst(one));
    }

    private static boolean isFirst(Occurrence one) {
        return one.trace().details().errors().getFirst().equals(one.error());
    }

    List<Occurrence> all() {
        return all;
    }

    /** The traces with errors. */
    List<WeightedTrace> traces() {
        return firsts.values().stream().map(Occurrence::request).toList();
    }

    /** The number of the traces that pass a test, as far as their errors were examined. */
    Count countExamined(Predicate<WeightedTrace> wanted) {
        return Count.of(
                firsts.values().stream().filter(one -> wanted.test(one.request())).toList());
    }

    /** The number of the traces with errors that have some outcomes. */
    Count count(Predicate<Outcome> wanted) {
        return Maps.filterKeys(totals, wanted::test).values().stream()
                .reduce(Count.NONE, Count::plus);
    }

    Count count(Outcome outcome) {
        return totals.getOrDefault(outcome, Count.NONE);
    }

    /** How many different errors were not examined. */
    int skippedErrors() {
        return (int) skipped.keySet().stream().map(Stratum::errorOnly).distinct().count();
    }
}
