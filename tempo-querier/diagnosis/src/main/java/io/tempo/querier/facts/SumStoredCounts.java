package io.tempo.querier.facts;

import io.tempo.core.counts.CountSpec;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;

import java.io.IOException;

/**
 * A query that adds up the precomputed counts that blocks have stored. A trace that is stored in
 * several blocks is counted in each of them.
 */
public record SumStoredCounts(CountSpec spec) implements FactQuery {
    @Override
    public ReadWindow window() {
        return ReadWindow.of(spec.startSecond(), spec.endSecond());
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        source.addSums(answer.countTable(spec));
    }
}
