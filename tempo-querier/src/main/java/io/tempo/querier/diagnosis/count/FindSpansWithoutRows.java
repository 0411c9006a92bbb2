package io.tempo.querier.diagnosis.count;

import io.tempo.core.counts.CountPlan;

/**
 * A query that finds out how much recent data is still slow to diagnose. A diagnosis counts
 * per-trace and per-span summaries, called rows, which must first be built for spans in memory.
 * This query lists the batches of spans that have no rows yet, without building them.
 */
public record FindSpansWithoutRows() implements RowsQuery {
    /**
     * The column of the result list that holds the number of spans in a batch. The column {@link
     * #ARRIVAL} holds when its first span arrived, in Unix milliseconds.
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
}
