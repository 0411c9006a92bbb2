package io.tempo.core.parquet;

import java.io.IOException;

/**
 * A source of rows for a merge: a Parquet file, or other rows in the same schema. Leaves are
 * requested roughly in file order, and a result may be overwritten by the next call. Not
 * thread-safe.
 */
public interface RowSource {

    /** The number of rows. */
    int rows();

    /** Whether a leaf may have a value in these rows; cheap. */
    boolean mayHaveValues(int leaf);

    /**
     * Whether equal strings of a leaf have one id; else there may be one for each value. Cheap. Of
     * leaves that are not strings it says nothing.
     */
    boolean hasDistinctStrings(int leaf);

    /** The entries of a leaf. */
    LeafData read(int leaf) throws IOException;

    /**
     * The entries of a leaf whose repetition levels are not needed and may be null. The definition
     * levels may be null too, if every entry has a value. The arrays may be longer than needed.
     */
    default LeafData readEntries(int leaf) throws IOException {
        return read(leaf);
    }

    /**
     * Whether a leaf is known to have an entry for each of another one, whose node it lies below;
     * its repetition levels are the same then. Cheap.
     */
    default boolean repeatsLike(int leaf, int other) {
        return false;
    }

    /**
     * Returns a source of these rows that has only some leaves and fetches them with few reads. The
     * leaves may be read in any order, once each.
     */
    default RowSource only(int... leaves) {
        return this;
    }
}
