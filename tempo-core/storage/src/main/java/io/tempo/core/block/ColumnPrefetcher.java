package io.tempo.core.block;

import java.io.IOException;
import java.util.BitSet;

/** Collects the leaves of a row group that a scan will decode, to read them in one round. */
final class ColumnPrefetcher {

    private static final int FEW_PAGES = 32;

    private final RowRange rows;
    private final BitSet chunks = new BitSet();
    private final BitSet dictionaries = new BitSet();
    private boolean needsStructure;

    ColumnPrefetcher(RowRange rows) {
        this.rows = rows;
    }

    /** Adds leaves; those that are -1 or have no values are ignored. */
    void add(int... leaves) {
        for (int leaf : rows.withValues(leaves)) {
            chunks.set(leaf);
        }
    }

    /** Adds a leaf with one value for each owner, unless the footer has that value. */
    void addRequired(int leaf) {
        if (leaf >= 0 && !rows.file.isConstant(rows.rowGroup, leaf)) {
            add(leaf);
        }
    }

    void addDictionary(int leaf) {
        if (rows.mayHaveValues(leaf)) {
            dictionaries.set(leaf);
        }
    }

    void addStructure() {
        needsStructure = true;
    }

    void read() throws IOException {
        if (needsStructure && !rows.hasStructure()) {
            int leaf = structureLeaf();
            rows.readStructureFrom(leaf);
            chunks.set(leaf);
        }
        rows.hold(chunks, dictionaries);
    }

    /** A small leaf with a value for each span; if possible one that is read anyway. */
    private int structureLeaf() {
        BlockSchema schema = rows.schema;
        for (int leaf : schema.spanStartRounded) {
            if (leaf >= 0 && chunks.get(leaf)) {
                return leaf;
            }
        }
        for (int leaf : new int[] {schema.spanStatusCode, schema.spanNestedSetParent}) {
            if (leaf >= 0 && chunks.get(leaf)) {
                return leaf;
            }
        }
        // For a few pages, a further request costs more than decoding a larger leaf twice.
        boolean hasFewPages = rows.pageCount() < FEW_PAGES && !chunks.get(schema.spanKind);
        return hasFewPages && chunks.get(schema.spanDuration)
                ? schema.spanDuration
                : schema.spanKind;
    }
}
