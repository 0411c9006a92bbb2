package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.split.SourceId;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.TraceCounts;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Adds up the traces, requests and errors of a plan's sources. Jobs count the traces that lie
 * wholly in one source. Split traces are joined and counted in the query-frontend, or in queriers.
 * Not thread-safe.
 *
 * @param total receives the counts, each scaled up as the plan says
 */
record TraceCountMerger(
        DiagnosisSession session,
        DiagnosisFilter filter,
        FactReader reader,
        CountSpec spec,
        boolean withErrorDetails,
        TraceCounts total) {

    /** Adds the candidates that lie in one source, and that pass their query. */
    void addWhole(SelectedTraces candidates) throws InterruptedException {
        reader.ask(
                new CountTraces(candidates, spec, List.of(), false, withErrorDetails),
                false,
                (source, answer) -> add(source.id(), answer));
    }

    /**
     * As {@link #addWhole}, and tests the filter on the split traces in the same jobs. Returns the
     * selection with the result of that test.
     */
    SelectedTraces addWholeAndTestSplit(SelectedTraces candidates, JoinedSplitTraces joined)
            throws InterruptedException {
        SplitTraceFilter splitFilter = new SplitTraceFilter(filter, joined);
        reader.ask(
                splitFilter.countQuery(candidates, spec, withErrorDetails),
                true,
                (source, answer) -> {
                    splitFilter.add(answer.list());
                    add(source.id(), answer);
                });
        return splitFilter.decide(candidates, session);
    }

    private void add(SourceId source, FactResult answer) {
        if (reader.plan().weightOf(source) > 0) {
            total.add(answer, reader.plan().expansionOf(source, spec));
        }
        session.hold(total.memoryBytes());
    }

    /** Adds the selected traces that lie in several sources. */
    void addSplit(SelectedTraces selected, JoinedSplitTraces joined) throws InterruptedException {
        FactPlan plan = reader.plan();
        boolean countsAll = spec.counts(Kind.TRACE) || spec.counts(Kind.REQUEST);
        // The join may be that of a much longer range.
        IntStream numbers =
                IntStream.range(0, joined.size())
                        .filter(trace ->
                                joined.hasErrors(trace)
                                        || (countsAll && joined.overlaps(trace, filter)))
                        .filter(trace -> selected.selects(joined.key(trace)));
        TraceCounts.JoinedCounter unscaled = total.counter(selected, withErrorDetails);
        Map<SourceId, IntStream.Builder> scaled = new LinkedHashMap<>();
        numbers.forEach(number -> {
            JoinedTrace trace = joined.get(number);
            double weight = plan.weightOf(trace);
            if (weight == 1) {
                unscaled.add(trace);
            } else if (weight > 0) {
                scaled.computeIfAbsent(trace.countedSource(), _ -> IntStream.builder()).add(number);
            }
        });
        // Each block is scaled differently. Counting one at a time keeps the memory bounded.
        scaled.forEach((source, traces) -> {
            TraceCounts own = new TraceCounts(spec, session.countBudget());
            traces.build()
                    .mapToObj(joined::get)
                    .forEach(own.counter(selected, withErrorDetails)::add);
            total.add(own, plan.expansionOf(source, spec));
        });
        joined.countOthers(reader, selected, spec, withErrorDetails, total::add);
    }
}
