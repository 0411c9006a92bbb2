package io.tempo.core.block;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.model.SeededHash;
import io.tempo.core.parquet.ParquetFile;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * Estimates how many span names and services the input row groups of a merge add to its result, so
 * that a merge ends row groups about where {@link RowGroupNames} does. Not thread-safe.
 */
public final class MergedNames {

    /** A smaller dictionary has too few names to matter. */
    private static final int SMALL_DICTIONARY_BYTES = 16 << 10;

    /** These names count only once in a merge, so a row group may exceed its limit by as many. */
    private static final int MAX_KNOWN = RowGroupNames.MAX / 4;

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
        return (double) names / RowGroupNames.MAX;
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
