package io.tempo.querier.diagnosis.requests;

import com.google.common.collect.Maps;

import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountTable;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

/**
 * Tells whether an SDK or a collector sampled the traces before they were stored, in a form such as
 * "40 of 100 traces". A sampler shows this by a threshold in the span's trace state.
 *
 * @param traces 100, or the number of all traces if there are fewer
 * @param withThreshold how many of {@code traces} were sampled before they were stored. It is
 *     rounded up, so it is at least 1 if any service samples
 */
public record SamplingReport(int traces, long withThreshold) {
    private static final int TRACES = 100;

    /** Computes the report for the traces of a filter. */
    public static SamplingReport of(DiagnosisSession session, DiagnosisFilter filter)
            throws InterruptedException {
        CountTable traces;
        CountTable spans;
        double read = 1;
        if (filter.isEverything()) {
            traces = session.sums(filter.countSpec(filter.seconds(), Kind.TRACE, Kind.ENTRY));
            spans = traces;
        } else {
            FilteredTraces filteredTraces =
                    FilteredTraces.of(session, filter, filter.seconds(), Kind.TRACE);
            traces = filteredTraces.countTable();
            spans = filteredTraces.operations();
            read = filteredTraces.selectedTraces().weightOfSplit();
        }
        double least = 1.001 * read;
        int some = (int) Math.min(TRACES, traces.count(Kind.TRACE));
        var sampled = Maps.filterKeys(spans.of(Kind.ENTRY), one -> one.adjustedCount() > least);
        long weighted = sampled.values().stream().mapToLong(CountHistogram::count).sum();
        return new SamplingReport(
                some, Math.ceilDiv(some * weighted, Math.max(1, spans.count(Kind.ENTRY))));
    }
}
