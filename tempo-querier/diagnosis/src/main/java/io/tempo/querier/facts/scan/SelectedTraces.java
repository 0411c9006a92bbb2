package io.tempo.querier.facts.scan;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.TraceFacts;

import java.io.IOException;
import java.util.BitSet;
import java.util.function.IntPredicate;

/**
 * Tells jobs which traces a diagnosis covers. If a trace lies wholly in one block, a job tests the
 * filter on it. A <em>split</em> trace may have spans in several blocks, so no job can test it
 * alone. The query-frontend has tested these traces beforehand, and lists the ones that passed.
 *
 * @param filter a TraceQL search; "" selects all traces
 * @param split all traces that may be split, by the hash of their id and tenant
 * @param selected the split traces that passed the filter, by the same hash
 * @param splitWeight how many split traces each selected one represents; above 1 if only a sample
 *     was tested
 */
public record SelectedTraces(
        ReadWindow window,
        String filter,
        KeyBloomFilter split,
        HashIndex selected,
        double splitWeight) {
    /** Selects all traces of a range, without a filter. */
    public static SelectedTraces ofAll(ReadWindow window, KeyBloomFilter split) {
        return new SelectedTraces(window, "", split, new HashIndex(0), 1);
    }

    /**
     * Returns these traces for a query that treats whole and split traces alike. Without a filter,
     * its jobs then need no Bloom filter.
     */
    public SelectedTraces undivided() {
        return filter.isEmpty() ? ofAll(window, KeyBloomFilter.NONE) : this;
    }

    /** Returns those of these traces that a smaller window has. */
    public SelectedTraces in(ReadWindow part) {
        return new SelectedTraces(part, filter, split, selected, splitWeight);
    }

    /**
     * Returns the factor by which to scale up the count of split traces that pass the filter. It is
     * above 1 if only a sample of them was read, or tested against the filter.
     */
    public double weightOfSplit() {
        return splitWeight / window.share();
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
    public record Rows(TraceFacts traces, BitSet whole, BitSet fragments) {}

    /** The fragments that a query needs. Finding all of them takes a lookup for every trace. */
    public enum Fragments {
        NONE,
        /** Those whose own spans match the filter. */
        MATCHING,
        /** Those of the split traces that have passed the filter. */
        SELECTED,
        ALL
    }

    /**
     * Divides the traces of a row group into two sets. The first has those that lie wholly in this
     * block and pass the filter. The second has those that may have spans in other blocks too: the
     * needed ones, and perhaps more.
     */
    public Rows divide(FactSource source, Fragments needed) throws IOException {
        TraceFacts facts = window.rowsOf(source);
        BitSet candidates = candidates(source, facts, needed);
        IntPredicate isRead = window.readIn(source, facts);
        BitSet whole = new BitSet();
        BitSet fragments = new BitSet();
        long salt = source.salt();
        for (int row = candidates.nextSetBit(0); row >= 0; row = candidates.nextSetBit(row + 1)) {
            if (!isRead.test(row)) {
                continue;
            }
            boolean isSplit = !split.isEmpty() && split.mayHave(facts.hash(row) + salt);
            if (window.skipsSuccesses() && !isSplit && !facts.hasErrors(row)) {
                continue;
            }
            // Also check for spans whose parent is missing, since one may have arrived after the
            // Bloom filter "split" was built.
            if (isSplit || facts.hasBoundarySpans(row)) {
                fragments.set(row);
            } else if (window.has(facts, row)) {
                whole.set(row);
            }
        }
        if (!filter.isEmpty() && !whole.isEmpty()) {
            whole.and(source.matching(filter));
        }
        return new Rows(facts, whole, fragments);
    }

    /** Returns the rows that {@link #divide} must examine, which are few for a narrow filter. */
    private BitSet candidates(FactSource source, TraceFacts facts, Fragments needed)
            throws IOException {
        if (needed == Fragments.ALL || (filter.isEmpty() && needed != Fragments.NONE)) {
            return facts.allRows();
        }
        BitSet rows = window.skipsSuccesses() ? facts.rowsWithErrors() : facts.allRows();
        // Testing the filter may read the block, which is needless without a trace to count.
        boolean isTested =
                !filter.isEmpty() && rows.stream().anyMatch(row -> window.has(facts, row));
        if (needed == Fragments.MATCHING) {
            return isTested ? source.matching(filter) : facts.allRows();
        }
        if (isTested) {
            rows.and(source.matching(filter));
        }
        if (needed == Fragments.SELECTED && selected.size() > 0) {
            long salt = source.salt();
            for (int row = 0; row < facts.size(); row++) {
                if (selects(facts.hash(row) + salt)) {
                    rows.set(row);
                }
            }
        }
        return rows;
    }

    /**
     * Returns the traces of a row group that pass the filter, divided by whether they may have
     * spans in other blocks too.
     */
    public Rows select(FactSource source) throws IOException {
        Rows rows = divide(source, Fragments.SELECTED);
        if (filter.isEmpty()) {
            return rows;
        }
        BitSet fragments = rows.fragments;
        for (int row = fragments.nextSetBit(0); row >= 0; row = fragments.nextSetBit(row + 1)) {
            fragments.set(row, selects(rows.traces.hash(row) + source.salt()));
        }
        return rows;
    }
}
