package io.tempo.core.block;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.SeededHash;
import io.tempo.core.parquet.ParquetFile;

import java.io.IOException;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;

/**
 * Counts the distinct span names and services of a row group. Its index and the diagnosis need some
 * hundred bytes of heap for each, so a row group ends early if they contain IDs. Not thread-safe.
 */
public final class RowGroupNameCounter {

    /** A row group ends with the trace that takes its names above this number. */
    static final int MAX = 100_000;

    private final ByteDictionary names = new ByteDictionary(16);

    /** The ids in {@link #strings} that are in {@link #names}, which saves hashing them. */
    private final BitSet known = new BitSet();

    private ByteStrings strings = ByteStrings.EMPTY;

    RowGroupNameCounter() {}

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

    /**
     * Estimates how many span names and services the input row groups of a merge add to its result,
     * so that a merge ends row groups about where a block writer does. Not thread-safe.
     */
    public static final class OfMerge {

        /** A dictionary below this size has too few names to matter. */
        private static final int SMALL_DICTIONARY_BYTES = 16 << 10;

        /**
         * The most names that are remembered. They count only once in a merge, so a row group may
         * exceed its limit by as many.
         */
        private static final int MAX_KNOWN = MAX / 4;

        /** The hashes of the first names. Inputs usually have the same ones. */
        private final Set<Integer> known = new HashSet<>();

        /**
         * Returns the share of a full row group's names that a stored row group adds. Reads a
         * dictionary only if it is large.
         */
        public double add(RowRange range) throws IOException {
            ParquetFile file = range.file;
            long names = 0;
            for (int leaf : new int[] {range.schema.spanName, range.schema.resourceServiceName}) {
                if (!file.hasDictionary(range.rowGroup, leaf)) {
                    names += file.values(range.rowGroup, leaf);
                } else if (file.dictionaryBytes(range.rowGroup, leaf) > SMALL_DICTIONARY_BYTES) {
                    names += countNew(range.dictionary(leaf));
                }
            }
            return (double) names / MAX;
        }

        private int countNew(ByteStrings names) {
            int count = 0;
            for (int id = 0; id < names.size(); id++) {
                int hash = SeededHash.of(names.bytes(), names.offset(id), names.length(id));
                if (known.size() < MAX_KNOWN ? known.add(hash) : !known.contains(hash)) {
                    count++;
                }
            }
            return count;
        }
    }
}
