package io.tempo.querier.facts;

import io.tempo.core.counts.CountSpec;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;

import java.io.IOException;

/**
 * A query that adds up the precomputed counts that blocks have stored. A trace that is stored in
 * several blocks is counted in each of them.
 */
public record SumStoredCounts(CountSpec plan) implements FactQuery {
    @Override
    public ReadWindow extent() {
        return new ReadWindow(plan.startSecond(), plan.endSecond(), 0, 1, false);
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        source.addSums(answer.countTable(plan));
    }
}
