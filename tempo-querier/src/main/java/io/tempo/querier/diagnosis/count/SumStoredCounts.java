package io.tempo.querier.diagnosis.count;

import io.tempo.core.counts.CountPlan;

import java.io.IOException;

/**
 * A query that adds up the precomputed counts that blocks have stored. A trace that is stored in
 * several blocks is counted in each of them.
 */
public record SumStoredCounts(CountPlan plan) implements RowsQuery {
    @Override
    public TraceRange extent() {
        return new TraceRange(plan.startSecond(), plan.endSecond(), 0, 1, false);
    }

    @Override
    public void answer(CountedRowGroup source, RowsResult.Builder answer) throws IOException {
        source.addSums(answer.countTable(plan));
    }
}
