package io.tempo.querier.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.flat.FlatScan;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.engine.SearchStats;

/** Builds one job's answer from the tables that it visits. Not thread-safe. */
public interface TableVisitor<A extends Answer> {

    /**
     * {@linkplain TraceTable#readAhead Reads ahead} what {@link #visit} needs.
     *
     * @param isSelected whether the traces were selected because they are likely to match
     * @return false if that will decode no column, mostly because the table has nothing to find
     */
    boolean readAhead(TraceTable table, boolean isSelected);

    /** Looks at a table; what was looked at is added to {@code stats}. */
    void visit(TraceTable table, SearchStats stats);

    /** Looks at the flat table of a row group of a block. */
    default void visit(FlatScan scan, BlockMeta block) {
        scan.forEach(batch -> visit(batch, new SearchStats()));
    }

    /** Whether a trace in the window can change the answer, by its id and its times. */
    default boolean wants(TraceId id, long startNanos, long durationNanos) {
        return true;
    }

    /** Whether a table can change the answer, by its statistics, dictionaries and bloom filters. */
    default boolean mayGainFrom(TraceTable table) {
        return true;
    }

    /** Whether it looks at all attributes of a table, and not at some columns. */
    default boolean needsAttributes() {
        return false;
    }

    /** Whether the answer depends on where a large table is divided, as a sample does. */
    default boolean dependsOnParts() {
        return false;
    }

    /** Whether data that ends at a time (unix nanoseconds) is too old to change the answer. */
    default boolean isPast(long endNanos) {
        return false;
    }

    /** Whether no further table can change the answer. */
    default boolean isDone() {
        return false;
    }

    /** Returns the answer for the tables that were visited. */
    A answer();
}
