package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountTable;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.CountCalls;
import io.tempo.querier.facts.CountSpans;
import io.tempo.querier.facts.join.FragmentJoin;
import io.tempo.querier.facts.plan.FactPlan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The spans of some traces by operation, and the calls between their services. A call whose two
 * spans lie in different sources is found by a join, in the query-frontend or in queriers.
 */
record SpanAndCallCounts(CountTable operations, CallCounts calls) {

    /** Runs a query on all sources of a reader, and scales the counts up as its plan says. */
    static SpanAndCallCounts count(DiagnosisSession session, FactReader reader, CountSpans query)
            throws InterruptedException {
        SpanAndCallCounts total =
                new SpanAndCallCounts(
                        new CountTable(query.spec(), session.countBudget()),
                        new CallCounts(session.countBudget()));
        if (reader.isJoinedInQueriers() && !query.parents().isEmpty()) {
            total.joinInQueriers(session, reader, query);
        } else {
            total.joinHere(session, reader, query);
        }
        session.keep(total.memoryBytes());
        return total;
    }

    private void joinInQueriers(DiagnosisSession session, FactReader reader, CountSpans query)
            throws InterruptedException {
        reader.join(
                query.selectedTraces().window(),
                orphans -> Optional.of(new CountCalls(orphans.narrow(query))),
                (_, result) -> {
                    operations.add(result.spans());
                    calls.add(result.calls(), 1);
                    session.hold(memoryBytes());
                });
    }

    private void joinHere(DiagnosisSession session, FactReader reader, CountSpans query)
            throws InterruptedException {
        FactPlan plan = reader.plan();
        List<FragmentJoin.SourceRows> boundarySpans = new ArrayList<>();
        long[] boundarySpanBytes = {0};
        reader.ask(
                query,
                !query.parents().isEmpty(),
                (source, answer) -> {
                    double weight = plan.weightOf(source.id());
                    if (weight > 0) {
                        operations.add(
                                answer.countTable(), plan.expansionOf(source.id(), query.spec()));
                    }
                    calls.add(answer.calls(), weight);
                    boundarySpans.add(JoinedSplitTraces.sourceOf(source, answer.fragments()));
                    session.holdJoin(boundarySpanBytes[0] += 2 * answer.fragments().memoryBytes());
                    session.hold(memoryBytes());
                });
        calls.addSplitCalls(
                new FragmentJoin(boundarySpans),
                query.spec(),
                source -> query.selectedTraces().weightOfSplit() * plan.weightOf(source));
    }

    private long memoryBytes() {
        return operations.memoryBytes() + calls.memoryBytes();
    }
}
