package io.tempo.core.block.merge;

import io.tempo.core.columns.TraceTable;

import java.io.IOException;
import java.util.BitSet;

/**
 * Selects single spans to drop when a block is rewritten. A trace that loses only some spans is
 * assembled in memory, and the filter is then asked about it a second time. Not thread-safe.
 */
public interface SpanDropFilter extends DropFilter {

    /**
     * The spans of a table to drop, by their index in it.
     *
     * @throws IOException if they cannot be determined
     */
    BitSet droppedSpans(TraceTable table) throws IOException;

    /** The traces that lose all their spans. */
    @Override
    default BitSet dropped(TraceTable table) throws IOException {
        return tracesWithOnly(droppedSpans(table), table);
    }

    /** The traces of a table that have some of these spans, and no others. */
    static BitSet tracesWithOnly(BitSet spans, TraceTable table) {
        BitSet others = (BitSet) spans.clone();
        others.flip(0, table.spanCount());
        BitSet traces = tracesWith(spans, table);
        traces.andNot(tracesWith(others, table));
        return traces;
    }

    /** The traces of a table that have some of these spans. */
    static BitSet tracesWith(BitSet spans, TraceTable table) {
        BitSet traces = new BitSet();
        int[] start = table.traceSpanStart();
        int trace = 0;
        for (int span = spans.nextSetBit(0); span >= 0; span = spans.nextSetBit(start[trace + 1])) {
            while (start[trace + 1] <= span) {
                trace++;
            }
            traces.set(trace);
        }
        return traces;
    }
}
