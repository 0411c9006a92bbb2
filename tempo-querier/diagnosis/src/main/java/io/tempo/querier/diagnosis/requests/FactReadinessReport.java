package io.tempo.querier.diagnosis.requests;

import io.tempo.core.facts.PackedColumns;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.FindSpansWithoutFacts;

import java.util.LongSummaryStatistics;

/**
 * Tells clients where to end a time range so that its diagnosis is fast. A diagnosis reads facts,
 * which are a few precomputed numbers for each trace and span, and are built when a block is
 * written. For spans that are still in memory, the facts must be built on demand, which is slow on
 * a busy server.
 *
 * @param busy whether the server has many spans without facts. If not, a diagnosis is fast up to
 *     the present
 * @param endUnixMs the time up to which facts exist, in whole seconds and at most a minute ago. If
 *     the server is not busy, it is the current time
 */
public record FactReadinessReport(boolean busy, long endUnixMs) {
    /**
     * If more recent spans than this are not indexed yet, the pages of the web UI end their time
     * range before these spans, instead of waiting for them. Fewer can be indexed in a fraction of
     * a second.
     */
    private static final long BUSY_SPANS = 100_000;

    /**
     * {@link #endUnixMs} lies this long before the arrival of the first span that has no facts yet.
     * SDKs export every five seconds, and a diagnosis also reads a little beyond the end of its
     * range.
     */
    private static final long EXPORT_MILLIS = 10_000;

    private static final long MAX_AGE_MILLIS = 50_000;

    /**
     * {@link #endUnixMs} is rounded down to a multiple of this, so that requests within a few
     * seconds have the same time range and can share the work of putting traces together from
     * several blocks.
     */
    private static final long STEP_MILLIS = 5_000;

    /** Computes the report by asking how many of the spans in memory have no facts yet. */
    public static FactReadinessReport of(DiagnosisSession session) throws InterruptedException {
        long now = session.now().toEpochMilli();
        LongSummaryStatistics spans = new LongSummaryStatistics();
        LongSummaryStatistics arrivals = new LongSummaryStatistics();
        session.facts()
                .ask(
                        new FindSpansWithoutFacts(),
                        session.facts().sources().stream()
                                .filter(one -> one.source().block().isEmpty())
                                .toList(),
                        (_, answer) -> {
                            PackedColumns slices = answer.list();
                            for (int row = 0; row < slices.rows(); row++) {
                                spans.accept(slices.get(FindSpansWithoutFacts.SPANS, row));
                                arrivals.accept(slices.get(FindSpansWithoutFacts.ARRIVAL, row));
                            }
                        });
        if (spans.getSum() <= BUSY_SPANS) {
            return new FactReadinessReport(false, now);
        }
        long end = Math.clamp(arrivals.getMin() - EXPORT_MILLIS, now - MAX_AGE_MILLIS, now);
        return new FactReadinessReport(true, end / STEP_MILLIS * STEP_MILLIS);
    }
}
