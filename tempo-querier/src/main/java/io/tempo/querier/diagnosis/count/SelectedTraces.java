package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.TraceRows;

import java.io.IOException;
import java.util.BitSet;
import java.util.function.IntPredicate;

/**
 * Tells jobs which traces a diagnosis covers. A job tests the filter itself on a trace that is not
 * split. For traces that may be split, the query-frontend has already decided, and lists the
 * selected ones.
 *
 * @param filter a TraceQL search; "" selects all traces
 * @param split the keys of all traces that may be split
 * @param selected the keys of the split traces that the filter selects
 * @param splitWeight how many split traces each selected one represents; above 1 if only a sample
 *     was tested
 */
public record SelectedTraces(
        TraceRange extent,
        String filter,
        KeyBloomFilter split,
        HashIndex selected,
        double splitWeight) {
    /** Selects all traces of a range, without a filter. */
    public static SelectedTraces ofAll(TraceRange extent, KeyBloomFilter split) {
        return new SelectedTraces(extent, "", split, new HashIndex(0), 1);
    }

    /** Returns this selection for a shorter time range, which must lie within the current one. */
    public SelectedTraces during(long start, long end) {
        return new SelectedTraces(extent.during(start, end), filter, split, selected, splitWeight);
    }

    /** Returns whether the filter selects the split trace with the given key. */
    public boolean selects(long key) {
        return filter.isEmpty() || selected.find(key) >= 0;
    }

    /**
     * The rows of one row group, divided into two sets of row numbers.
     *
     * @param whole the selected traces that are not split and overlap the time range
     * @param fragments the fragments of traces that may be split, including fragments near the time
     *     range
     */
    record Rows(TraceRows traces, BitSet whole, BitSet fragments) {}

    /**
     * Returns the selected unsplit traces of a row group, and all its fragments of split traces,
     * selected or not.
     */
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
            // Check the row's own orphans too, since one may have arrived after the split traces
            // were listed.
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

    /**
     * Returns the selected unsplit traces of a row group, and its fragments of the selected split
     * traces.
     */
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
