package io.tempo.querier.diagnosis.requests;

import com.google.common.collect.Maps;

import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.Stratum.Kind;
import io.tempo.core.counts.Tally;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.population.DiagnosisSession;
import io.tempo.querier.diagnosis.population.Population;

/**
 * Reports whether traces were sampled before they were stored, as "{@code withThreshold} of {@code
 * traces}".
 *
 * @param traces 100, or the number of all traces if there are fewer
 * @param withThreshold how many of these would have a sampling threshold above zero in their trace
 *     state, going by the share of such requests; at least 1 if any service has a threshold
 */
public record SamplingReport(int traces, long withThreshold) {
    private static final int TRACES = 100;

    /** Computes the report for a selection. */
    public static SamplingReport of(DiagnosisSession session, Selection selection)
            throws InterruptedException {
        CountTable traces;
        CountTable spans;
        double read = 1;
        if (selection.isEverything()) {
            traces = session.sums(selection.plan(selection.seconds(), Kind.TRACE, Kind.ENTRY));
            spans = traces;
        } else {
            Population population =
                    Population.of(session, selection, selection.seconds(), Kind.TRACE);
            traces = population.countTable();
            spans = population.operations();
            read = Population.splitWeight(population.choice());
        }
        double least = 1.001 * read;
        int some = (int) Math.min(TRACES, traces.count(Kind.TRACE));
        var sampled = Maps.filterKeys(spans.of(Kind.ENTRY), one -> one.adjustedCount() > least);
        long weighted = sampled.values().stream().mapToLong(Tally::count).sum();
        return new SamplingReport(
                some, Math.ceilDiv(some * weighted, Math.max(1, spans.count(Kind.ENTRY))));
    }
}
