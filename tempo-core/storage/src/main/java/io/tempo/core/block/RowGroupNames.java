package io.tempo.core.block;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;

import java.util.BitSet;

/**
 * Counts the distinct span names and services of a row group. Its index and the diagnosis need some
 * hundred bytes of heap for each, so a row group ends early if they contain IDs. Not thread-safe.
 */
final class RowGroupNames {

    /** A row group ends with the trace that takes its names above this number. */
    static final int MAX = 100_000;

    private final ByteDictionary names = new ByteDictionary(16);

    /** The ids in {@link #strings} that are in {@link #names}, which saves hashing them. */
    private final BitSet known = new BitSet();

    private ByteStrings strings = ByteStrings.EMPTY;

    @SuppressWarnings("ReferenceEquality") // ids belong to one list of strings
    void add(SpanColumns columns, TraceLayout layout, int trace) {
        if (columns.strings != strings) {
            strings = columns.strings;
            known.clear();
        }
        int resources = layout.traceResourceStart[trace + 1];
        for (int group = layout.traceResourceStart[trace]; group < resources; group++) {
            add(Math.max(0, columns.resourceServiceName[layout.groupResource[group]]));
        }
        for (int i = layout.traceSpanStart[trace]; i < layout.traceSpanStart[trace + 1]; i++) {
            add(columns.spanName[layout.spans[i]]);
        }
    }

    private void add(int id) {
        if (!known.get(id)) {
            known.set(id);
            names.intern(strings.bytes(), strings.offset(id), strings.length(id));
        }
    }

    boolean isFull() {
        return names.size() > MAX;
    }
}
