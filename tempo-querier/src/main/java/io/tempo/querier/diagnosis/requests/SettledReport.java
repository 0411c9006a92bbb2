package io.tempo.querier.diagnosis.requests;

import io.tempo.core.index.tracerows.PackedColumns;
import io.tempo.querier.diagnosis.count.FindSpansWithoutRows;
import io.tempo.querier.diagnosis.population.DiagnosisSession;

import java.util.LongSummaryStatistics;

/**
 * The time up to which pages are quick. Spans get their rows when their block is written, and a
 * busy server has many in memory that have none yet.
 *
 * @param busy whether it has so many. If not, pages are quick up to the present
 * @param endUnixMs the end of the rows, in whole seconds and at most a minute ago; the present if
 *     the server is not busy
 */
public record SettledReport(boolean busy, long endUnixMs) {
    /** So many spans get their rows in a fraction of a second. */
    private static final long BUSY_SPANS = 100_000;

    /** SDKs export every five seconds, and a page also looks a little beyond its end. */
    private static final long EXPORT_MILLIS = 10_000;

    private static final long MAX_AGE_MILLIS = 50_000;

    /** The end moves in such steps, so that the pages of some seconds share their joins. */
    private static final long STEP_MILLIS = 5_000;

    /** Asks all places that have spans in memory. */
    public static SettledReport of(DiagnosisSession session) throws InterruptedException {
        long now = session.now().toEpochMilli();
        LongSummaryStatistics spans = new LongSummaryStatistics();
        LongSummaryStatistics arrivals = new LongSummaryStatistics();
        session.queries()
                .ask(
                        new FindSpansWithoutRows(),
                        session.queries().sources().stream()
                                .filter(one -> one.source().block().isEmpty())
                                .toList(),
                        (_, answer) -> {
                            PackedColumns pieces = answer.list();
                            for (int row = 0; row < pieces.rows(); row++) {
                                spans.accept(pieces.get(FindSpansWithoutRows.SPANS, row));
                                arrivals.accept(pieces.get(FindSpansWithoutRows.ARRIVAL, row));
                            }
                        });
        if (spans.getSum() <= BUSY_SPANS) {
            return new SettledReport(false, now);
        }
        long end = Math.clamp(arrivals.getMin() - EXPORT_MILLIS, now - MAX_AGE_MILLIS, now);
        return new SettledReport(true, end / STEP_MILLIS * STEP_MILLIS);
    }
}
