package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.StratumMember;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.ErrorGroup.Occurrence;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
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

    Occurrences(Population population) throws InterruptedException {
        // After a scan, the members cost little more.
        int size = population.isScanned() ? Integer.MAX_VALUE : MEMBERS;
        var request = Sample.Request.of(population.selection().everything(), DetailsHint.ERRORS);
        ToIntFunction<Stratum> sizes = stratum -> stratum.kind() == Stratum.Kind.ERROR ? size : 0;
        Sample sample =
                population.isCounted() ? population.draw(sizes, request) : population.matches();
        for (Sample.Drawn drawn : sample.of(Stratum.Kind.ERROR)) {
            List<Occurrence> own =
                    drawn.members().stream()
                            .flatMap(member -> errorOf(sample, drawn, member))
                            .toList();
            boolean areAll = population.isCounted() && own.size() == drawn.members().size();
            boolean isExact =
                    drawn.stratum().adjustedCount() == 1
                            && (drawn.isComplete() || (areAll && areAlike(own)));
            own.forEach(one -> all.add(new Occurrence(one.request(), one.error(), drawn, isExact)));
        }
        all.stream()
                .filter(Occurrences::isFirst)
                .forEach(one -> firsts.putIfAbsent(one.trace().traceId(), one));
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

    /** The number of the traces that pass a test. */
    Count count(Predicate<WeightedTrace> wanted) {
        return Count.of(
                firsts.values().stream().filter(one -> wanted.test(one.request())).toList());
    }

    Count count(Outcome outcome) {
        return count(request -> request.outcome() == outcome);
    }
}
