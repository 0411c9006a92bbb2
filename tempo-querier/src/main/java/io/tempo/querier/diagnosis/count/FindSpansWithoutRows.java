package io.tempo.querier.diagnosis.count;

import io.tempo.core.counts.CountPlan;
import io.tempo.core.index.file.PageOutput;

/** Asks for the spans in memory that have no rows yet. It makes none. */
public record FindSpansWithoutRows() implements RowsQuery {
    /**
     * The columns of the list: the spans of a piece, and its first arrival in unix milliseconds.
     */
    public static final int SPANS = 0;

    public static final int ARRIVAL = 1;

    @Override
    public TraceRange extent() {
        return new TraceRange(0, CountPlan.MAX_SECOND, 0, 1, false);
    }

    @Override
    public void answer(CountedRowGroup source, RowsResult.Builder answer) {
        source.unjudged()
                .ifPresent(
                        piece ->
                                answer.list
                                        .addRow()
                                        .set(SPANS, piece.spanCount())
                                        .set(ARRIVAL, piece.firstArrivalMillis()));
    }

    @Override
    public void write(PageOutput out) {}
}
