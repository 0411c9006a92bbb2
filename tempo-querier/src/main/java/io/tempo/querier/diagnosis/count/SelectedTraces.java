package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.TraceRows;

import java.io.IOException;
import java.util.BitSet;
import java.util.function.IntPredicate;

/**
 * The traces that a page selects. A job decides on a whole trace by the filter. On a trace that may
 * be split, the query-frontend has decided.
 *
 * @param filter a TraceQL search; "" selects all traces
 * @param split has the keys of all traces that may be split
 * @param selected the keys of those of them that the filter selects
 * @param splitWeight how many split traces each selected one stands for, if not all were tested
 */
public record SelectedTraces(
        TraceRange extent,
        String filter,
        KeyBloomFilter split,
        HashIndex selected,
        double splitWeight) {
    /** All traces of an extent. */
    public static SelectedTraces ofAll(TraceRange extent, KeyBloomFilter split) {
        return new SelectedTraces(extent, "", split, new HashIndex(0), 1);
    }

    /** The same choice in a range that lies within its own. */
    public SelectedTraces during(long start, long end) {
        return new SelectedTraces(extent.during(start, end), filter, split, selected, splitWeight);
    }

    /** Whether the filter selects a trace that may be split. */
    public boolean selects(long key) {
        return filter.isEmpty() || selected.find(key) >= 0;
    }

    /**
     * Some rows of a source.
     *
     * @param whole the selected whole traces that reach into the range
     * @param fragments the parts of traces that may be split, also those near the range
     */
    record Rows(TraceRows traces, BitSet whole, BitSet fragments) {}

    /** The selected whole traces of a source, and all its parts of split ones. */
    Rows divide(CountedRowGroup source) throws IOException {
        TraceRows rows = extent.rowsOf(source);
        IntPredicate isRead = extent.readIn(source, rows);
        BitSet whole = new BitSet();
        BitSet fragments = new BitSet();
        long salt = source.salt();
        for (int row = 0; row < rows.size(); row++) {
            if (!isRead.test(row)) {
                continue;
            }
            // An orphan may have arrived since the split traces were listed.
            if (rows.hasBoundarySpans(row)
                    || (!split.isEmpty() && split.mayHave(rows.hash(row) + salt))) {
                fragments.set(row);
            } else if (extent.has(rows, row)) {
                whole.set(row);
            }
        }
        if (!filter.isEmpty() && !whole.isEmpty()) {
            whole.and(source.matching(filter));
        }
        return new Rows(rows, whole, fragments);
    }

    /** The selected whole traces of a source, and its parts of the selected split ones. */
    Rows select(CountedRowGroup source) throws IOException {
        Rows rows = divide(source);
        BitSet fragments = rows.fragments;
        for (int row = fragments.nextSetBit(0); row >= 0; row = fragments.nextSetBit(row + 1)) {
            fragments.set(row, selects(rows.traces.hash(row) + source.salt()));
        }
        return rows;
    }

    void write(PageOutput out) {
        extent.write(out);
        out.writeText(filter);
        split.write(out);
        selected.write(out);
        out.writeDouble(splitWeight);
    }

    static SelectedTraces read(PageInput in) throws IOException {
        return new SelectedTraces(
                TraceRange.read(in),
                in.readText(),
                KeyBloomFilter.read(in),
                HashIndex.read(in),
                in.readDouble());
    }
}
