package io.tempo.core.index.file;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * One kind of content of index files: how it is made from a block, and merged for a day. A part
 * that would exceed its memory or a sensible size leaves content out; it does not fail. Parts have
 * no state.
 */
public interface IndexPart {
    /**
     * Begins the part for a finished block.
     *
     * @param memoryBytes heap that the builder may take, beside the columns of one row group
     */
    Builder builder(BlockReader block, long memoryBytes);

    /**
     * Writes the part of a day file.
     *
     * @param blocks indexes of single blocks; number {@code i} becomes member {@code i}
     */
    void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes) throws IOException;

    /** The part of one block in the making. For one thread. */
    interface Builder extends Closeable {
        /** Adds a row group. They come in order, and all builders share the table. */
        void add(int rowGroup, TraceTable table) throws IOException;

        /** Writes the pages; none if the part is left out. */
        void write(IndexWriter out) throws IOException;

        /** Deletes its temporary files. */
        @Override
        default void close() throws IOException {}
    }
}
