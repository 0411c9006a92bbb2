package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.TraceRows;

import java.io.IOException;
import java.util.BitSet;
import java.util.function.IntPredicate;

/**
 * Tells jobs which traces a diagnosis covers. A job tests the filter itself on a trace that lies
 * wholly in one block. For a <em>split</em> trace, which may be stored in several blocks, the
 * query-frontend has already tested the filter, and lists the traces that passed.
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

    /**
     * Returns whether a trace that may be stored in several blocks has passed the filter. {@code
     * key} is the hash of its id and tenant.
     */
    public boolean selects(long key) {
        return filter.isEmpty() || selected.find(key) >= 0;
    }

    /**
     * The traces of one row group, divided into two sets of row numbers.
     *
     * @param whole the traces that have all their spans here, pass the filter and overlap the time
     *     range
     * @param fragments the traces that may have spans in other blocks too, including those just
     *     outside the time range
     */
    record Rows(TraceRows traces, BitSet whole, BitSet fragments) {}

    /**
     * Returns the traces of a row group that have all their spans there and pass the filter, and
     * apart from them all traces that may have spans in other blocks too.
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
            // Also check for spans whose parent is missing, since one may have arrived after the
            // Bloom filter "split" was built.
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
     * Returns the traces of a row group that pass the filter, divided by whether they may have
     * spans in other blocks too.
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
