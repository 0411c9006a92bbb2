package io.tempo.querier.map;

import io.tempo.core.calls.Calls;
import io.tempo.core.model.SpanOutcome;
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

    /** The rarest failures of all traces are searched, up to so many groups and calls. */
    private static final int MAX_GROUPS = 100;

    private static final int MAX_CALLS = 20_000;

    private static final String FAILED =
            Calls.CONDITION
                    + " && "
                    + MapFields.equal(MapFields.OUTCOME, SpanOutcome.FAILED.word());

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
        Selection all = source.population().selection().everything();
        List<CallGroup> missing = CallGroup.find(source.ofAllTraces(), all, FAILED);
        missing.removeIf(group -> known.contains(ends(group)));
        missing.sort(Comparator.comparingDouble(group -> group.calls().value()));
        List<String> conditions = new ArrayList<>();
        double calls = 0;
        for (CallGroup group : missing) {
            calls += group.calls().value();
            if (calls > MAX_CALLS || conditions.size() == MAX_GROUPS) {
                source.warn("Connections that fail often in other traces may show no failures");
                break;
            }
            conditions.add(group.condition());
        }
        List<CallGroup> found = new ArrayList<>();
        if (!conditions.isEmpty()) {
            String filter = "{ %s && ((%s)) }".formatted(FAILED, String.join(") || (", conditions));
            SampledCalls.forEachSpanOfTracesWith(
                    source.population(),
                    filter,
                    (span, count) -> found.addAll(CallGroup.of(span, count)));
        }
        found.removeIf(
                group -> group.outcome() != SpanOutcome.FAILED || known.contains(ends(group)));
        return found;
    }

    private static List<String> ends(CallGroup group) {
        return group.isAnswered() ? List.of(group.caller(), "", group.callee()) : group.callerEnd();
    }
}
