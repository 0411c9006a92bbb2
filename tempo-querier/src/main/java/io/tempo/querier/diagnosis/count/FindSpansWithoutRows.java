package io.tempo.querier.diagnosis.count;

import io.tempo.core.counts.CountPlan;
import io.tempo.core.index.file.PageOutput;

/**
 * A query that lists the batches of spans in memory whose summaries for the diagnosis ("rows") have
 * not been built yet. It does not build them.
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

    @Override
    public void write(PageOutput out) {}
}
