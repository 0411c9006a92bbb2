package io.tempo.querier.facts;

import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.io.IOException;
import java.util.BitSet;
import java.util.EnumSet;

/**
 * A query that fetches what is needed to put together the traces that may be stored in several
 * blocks. It returns each block's facts of such a trace. If the trace has errors, it also returns
 * the spans that may have a child in another block, and the consumer spans, because the trace's
 * outcome depends on these.
 *
 * @param split the traces that may be stored in several blocks; see {@link OrphanSpans#traces}
 * @param withErrors the split traces that are known to have an error; see {@link
 *     OrphanSpans#withErrors}
 * @param parents the spans that may have a child in another block; see {@link OrphanSpans#parents}
 */
public record ReadFragments(
        ReadWindow window, KeyBloomFilter split, KeyBloomFilter withErrors, KeyBloomFilter parents)
        implements FactQuery {
    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows =
                SelectedTraces.ofAll(window, split).divide(source, SelectedTraces.Fragments.ALL);
        TraceFacts traces = rows.traces();
        BitSet fragments = rows.fragments();
        BitSet failing = new BitSet();
        for (int row = fragments.nextSetBit(0); row >= 0; row = fragments.nextSetBit(row + 1)) {
            long key = traces.hash(row) + source.salt();
            if (!window.onlyErrors() && (traces.hasErrors(row) || withErrors.mayHave(key))) {
                failing.set(row);
            } else {
                answer.fragments.copy(traces, row);
            }
        }
        if (!failing.isEmpty()) {
            source.readSpans(
                    failing,
                    EnumSet.of(SpanFacts.Page.COUNTS, SpanFacts.Page.IDS),
                    (row, chunk, from, to) -> {
                        answer.fragments.copy(traces, row);
                        long key = traces.hash(row) + source.salt();
                        for (int span = from; span < to; span++) {
                            if (parents.mayHave(OrphanSpans.keyOf(key, chunk.id(span)))
                                    || traces.spanType(chunk.type(span)).kind()
                                            == SpanKind.CONSUMER) {
                                answer.fragments.add(
                                        BoundarySpan.ofParent(traces, row, chunk, span));
                            }
                        }
                    });
        }
    }
}
