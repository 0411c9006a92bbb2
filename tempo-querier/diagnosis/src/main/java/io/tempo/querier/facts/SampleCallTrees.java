package io.tempo.querier.facts;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TraceId;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.facts.scan.WholeTrace;

import java.io.IOException;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A query that draws a sample of the traces that pass the filter, and fetches the facts of each of
 * their spans, from which call trees are built. If trace ids are random, it takes the traces with
 * the lowest ids, which are neighbours in a block and so are cheap to read.
 *
 * @param split the sampled traces that are stored in several blocks, by the hash of their id and
 *     tenant. The query-frontend has drawn these traces, since no single job sees all their spans
 */
public record SampleCallTrees(SelectedTraces selectedTraces, SamplingRates rates, HashIndex split)
        implements FactQuery {
    /**
     * The column of the result list with the upper half of the trace id. The list has one row for
     * each row of {@link FactResult#fragments}.
     */
    public static final int ID_HIGH = 0;

    public static final int ID_LOW = 1;

    /**
     * A row group needs this many traces for those with the lowest ids to be taken as its sample.
     * With fewer, the ids cannot be tested for randomness, and all spans lie on a few pages anyway.
     */
    static final int LEAST_SORTED_ROWS = 256;

    @Override
    public ReadWindow window() {
        return selectedTraces.window();
    }

    /**
     * Returns the sampling hash of a trace: a pseudo-random number from 0 to 1. A trace is sampled
     * if this number is below the sampling rate.
     */
    public static double samplingHashOf(long hash, boolean hasRandomId, ReadWindow window) {
        return hasRandomId
                ? TraceFacts.shareOf(hash) / window.share()
                : TraceFacts.randomShareOf(hash);
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows = selectedTraces.divide(source, SelectedTraces.Fragments.ALL);
        TraceFacts traces = rows.traces();
        boolean areRandom = traces.size() >= LEAST_SORTED_ROWS && source.hasRandomIds();
        BitSet drawn = new BitSet();
        BitSet whole = rows.whole();
        double highestRate = rates.highest();
        for (int row = whole.nextSetBit(0); row >= 0; row = whole.nextSetBit(row + 1)) {
            long second = traces.countedSecond(row);
            double samplingHash = samplingHashOf(traces.hash(row), areRandom, window());
            // The first test spares most traces the decoding of their errors.
            if (samplingHash < highestRate
                    && second >= window().startSecond()
                    && second <= window().endSecond()
                    && rates.draws(new WholeTrace(traces, row), samplingHash)) {
                drawn.set(row);
            }
        }
        rows.fragments().stream()
                .filter(row -> split.find(traces.hash(row) + source.salt()) >= 0)
                .forEach(drawn::set);
        if (drawn.isEmpty()) {
            return;
        }
        TraceTable ids = source.table(drawn.stream().toArray());
        List<TraceId> read = IntStream.range(0, ids.traceCount()).mapToObj(ids::traceId).toList();
        Iterator<TraceId> next = read.iterator();
        source.readSpans(
                drawn,
                EnumSet.allOf(SpanFacts.Page.class),
                (row, chunk, from, to) -> {
                    TraceId id = next.next();
                    answer.list.addRow().set(ID_HIGH, id.high()).set(ID_LOW, id.low());
                    answer.fragments.copy(traces, row);
                    for (int span = from; span < to; span++) {
                        int type = answer.fragments.numberOf(traces.spanType(chunk.type(span)));
                        answer.spans.copy(chunk, span, type);
                    }
                });
    }
}
