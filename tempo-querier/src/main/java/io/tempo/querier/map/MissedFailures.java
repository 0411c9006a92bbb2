package io.tempo.querier.map;

import com.google.common.collect.Lists;

import io.tempo.core.calls.Calls;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.Services;
import io.tempo.querier.diagnosis.Selection;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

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

    private static final int GROUPS_PER_SEARCH = 100;

    private MissedFailures() {}

    /** The calls to add to those of the sample. */
    static List<CallGroup> beside(List<CallGroup> sampled, MapSource source)
            throws InterruptedException {
        Set<List<String>> known = new HashSet<>();

        for (CallGroup group : sampled) {
            if (group.outcome() == SpanOutcome.FAILED) {
                // A block may have this call without its answer.
                known.addAll(List.of(ends(group), group.callerEnd()));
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
        int rare = 0;
        for (double calls = 0; rare < missing.size(); rare++) {
            calls += missing.get(rare).calls().value();
            if (calls > RARE_CALLS) {
                break;
            }
        }
        List<Selection> searches = new ArrayList<>();
        for (List<CallGroup> some : Lists.partition(missing.subList(0, rare), GROUPS_PER_SEARCH)) {
            searches.add(failing(traces.everything(), some));
        }
        List<CallGroup> frequent = missing.stream().skip(rare).limit(GROUPS_PER_SEARCH).toList();
        if (!frequent.isEmpty()) {
            searches.add(failing(traces, frequent));
        }
        if (rare + frequent.size() < missing.size()) {
            source.warn(
                    "Hundreds of connections fail, so some may be shown without their failures");
        }
        List<CallGroup> found = new ArrayList<>();
        SampledCalls.ofQuery(source.population().foundBy(searches, Kind.TRACE))
                .forEachSpan((span, count) -> found.addAll(CallGroup.of(span, count.marked())));
        found.removeIf(
                group -> group.outcome() != SpanOutcome.FAILED || known.contains(ends(group)));
        return found;
    }

    /** Flat tables narrow a search by the outcome and the service of a span, not by its call. */
    private static Selection failing(Selection traces, List<CallGroup> groups) {
        String services =
                Selection.anyOf(
                        groups,
                        one -> Services.condition(one.isAnswered() ? one.callee() : one.caller()));
        String calls = Selection.anyOf(groups, CallGroup::condition);
        return SpanQueries.where(
                traces, String.join(" && ", SpanOutcome.FAILED.condition(), services, calls), "");
    }

    private static List<String> ends(CallGroup group) {
        return group.isAnswered() ? List.of(group.caller(), "", group.callee()) : group.callerEnd();
    }
}
