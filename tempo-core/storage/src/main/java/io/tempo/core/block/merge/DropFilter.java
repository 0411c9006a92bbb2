package io.tempo.core.block.merge;

import io.tempo.core.columns.TraceTable;

import java.io.IOException;
import java.util.BitSet;

/** Selects the traces to drop when a block is merged or rewritten. Not thread-safe. */
@FunctionalInterface
public interface DropFilter {

    /**
     * The traces of a table to drop, by their index in it.
     *
     * @param table whole traces, as far as the merged blocks have them
     * @throws IOException if the table cannot be read
     */
    BitSet dropped(TraceTable table) throws IOException;
}
