package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.BoundarySpan;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.traceql.SpanKind;

import java.io.IOException;
import java.util.BitSet;
import java.util.EnumSet;

/**
 * A query that fetches each block's summary of the traces that may be stored in several blocks. The
 * outcome of such a trace with errors depends on the spans whose children are in other blocks, and
 * on its consumer spans. So the query returns these spans too, as {@link BoundarySpan}s.
 *
 * @param split see {@link OrphanSpans#traces}
 * @param withErrors see {@link OrphanSpans#withErrors}
 * @param parents see {@link OrphanSpans#parents}
 */
public record ReadFragments(
        TraceRange extent, KeyBloomFilter split, KeyBloomFilter withErrors, KeyBloomFilter parents)
        implements RowsQuery {
    @Override
    public void answer(CountedRowGroup source, RowsResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows = SelectedTraces.ofAll(extent, split).divide(source);
        TraceRows traces = rows.traces();
        BitSet fragments = rows.fragments();
        BitSet failing = new BitSet();
        for (int row = fragments.nextSetBit(0); row >= 0; row = fragments.nextSetBit(row + 1)) {
            long key = traces.hash(row) + source.salt();
            if (!extent.onlyErrors() && (traces.hasErrors(row) || withErrors.mayHave(key))) {
                failing.set(row);
            } else {
                answer.fragments.copy(traces, row);
            }
        }
        if (!failing.isEmpty()) {
            source.readSpans(
                    failing,
                    EnumSet.of(SpanRows.Page.COUNTS, SpanRows.Page.IDS),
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

    @Override
    public void write(PageOutput out) {
        extent.write(out);
        split.write(out);
        withErrors.write(out);
        parents.write(out);
    }
}
