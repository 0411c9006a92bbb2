package io.tempo.querier.facts;

import io.tempo.core.counts.CountSpec;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;

/**
 * A query that finds out how much recent data is still slow to diagnose, because its facts have not
 * been built yet. It lists the batches of spans that have no facts, without building their facts.
 */
public record FindSpansWithoutFacts() implements FactQuery {
    /**
     * The column of the result list that holds the number of spans in a batch. The column {@link
     * #ARRIVAL} holds when its first span arrived, in Unix milliseconds.
     */
    public static final int SPANS = 0;

    public static final int ARRIVAL = 1;

    @Override
    public ReadWindow window() {
        return ReadWindow.of(0, CountSpec.MAX_SECOND);
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) {
        source.unjudged()
                .ifPresent(slice ->
                        answer.list
                                .addRow()
                                .set(SPANS, slice.spanCount())
                                .set(ARRIVAL, slice.firstArrivalMillis()));
    }
}
