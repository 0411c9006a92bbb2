package io.tempo.querier.map;

import io.tempo.core.calls.Calls;
import io.tempo.core.model.SpanOutcome;
import io.tempo.querier.diagnosis.Selection;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the failed calls of the connections that have none in the sample of a query. That sample
 * has some traces of each error, but an error may be frequent and yet reach a caller only once.
 */
final class MissedFailures {

    /**
     * The rarest failures, up to so many, are searched in all traces, since the query may match
     * another part of a split trace. For the others that would read most pages of the blocks.
     */
    private static final int RARE_CALLS = 500;

    private static final int MAX_CONDITIONS = 100;

    private MissedFailures() {}

    /** The calls to add to those of the sample. */
    static List<CallGroup> beside(List<CallGroup> sampled, MapSource source)
            throws InterruptedException {
        Set<List<String>> known = new HashSet<>();
        Set<String> knownCallers = new HashSet<>();
        for (CallGroup group : sampled) {
            if (group.outcome() == SpanOutcome.FAILED) {
                // A block may have this call without its answer.
                known.addAll(List.of(ends(group), group.callerEnd()));
                knownCallers.add(group.caller());
            }
        }
        Selection traces = source.population().selection();
        String failed =
                Calls.CONDITION
                        + " && "
                        + MapFields.equal(MapFields.OUTCOME, SpanOutcome.FAILED.word());
        List<CallGroup> missing = CallGroup.find(source.ofAllTraces(), traces.everything(), failed);
        missing.removeIf(group -> known.contains(ends(group)));
        missing.sort(Comparator.comparingDouble(group -> group.calls().value()));
        // Flat tables narrow a search by the failed end of a call, but not by its outcome.
        Set<String> rare = new LinkedHashSet<>();
        Set<String> others = new LinkedHashSet<>();
        double calls = 0;
        for (CallGroup group : missing) {
            calls += group.calls().value();
            if (group.isAnswered()) {
                (calls <= RARE_CALLS ? rare : others).add(group.condition());
            }
            if (!knownCallers.contains(group.caller())) {
                others.add(
                        MapFields.equal(MapFields.SERVICE, group.caller()) + " && kind = client");
            }
        }
        List<Selection> searches = new ArrayList<>();
        if (!rare.isEmpty()) {
            searches.add(failing(traces.everything(), rare, source));
        }
        if (!others.isEmpty()) {
            searches.add(failing(traces, others, source));
        }
        List<CallGroup> found = SampledCalls.callsIn(source.population(), searches);
        found.removeIf(
                group -> group.outcome() != SpanOutcome.FAILED || known.contains(ends(group)));
        return found;
    }

    private static Selection failing(Selection traces, Set<String> conditions, MapSource source) {
        if (conditions.size() > MAX_CONDITIONS) {
            source.warn(
                    "Hundreds of connections fail, so some may be shown without their failures");
        }
        String any =
                conditions.stream()
                        .limit(MAX_CONDITIONS)
                        .collect(Collectors.joining(") || (", "((", "))"));
        return SpanQueries.where(traces, SpanOutcome.FAILED.condition() + " && " + any, "");
    }

    private static List<String> ends(CallGroup group) {
        return group.isAnswered() ? List.of(group.caller(), "", group.callee()) : group.callerEnd();
    }
}
