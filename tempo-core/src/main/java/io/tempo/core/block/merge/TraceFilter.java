package io.tempo.core.block.merge;

import io.tempo.core.columns.TraceTable;

import java.io.IOException;
import java.util.BitSet;

/** Says which traces of a block stay when it is merged or rewritten. For one thread. */
@FunctionalInterface
public interface TraceFilter {

    /**
     * The traces of a table that are to go, by their number in it.
     *
     * @param table whole traces, as far as the merged blocks have them
     * @throws IOException if the table cannot be read
     */
    BitSet dropped(TraceTable table) throws IOException;
}
