package io.tempo.querier.diagnosis.count;

import com.google.common.hash.Hashing;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.tracerows.RowGroupRows;
import io.tempo.core.index.tracerows.SeriesList;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.LivePiece;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Optional;
import java.util.Set;

/**
 * One row group, or one piece of the spans in memory, as a question reads it. Methods throw {@link
 * IOException} if its block cannot be read. For one thread.
 */
public interface CountedRowGroup {
    /** The rows of its traces. */
    TraceRows traces() throws IOException;

    /** The rows of those of its traces that have errors, which are quicker to read. */
    TraceRows withErrors() throws IOException;

    /** As {@link RowGroupRows#readSpans}. */
    void readSpans(BitSet traces, Set<SpanRows.Page> pages, RowGroupRows.SpanVisitor visitor)
            throws IOException;

    /** Adds the {@link RowSums} of its traces; a block's first row group may add those of all. */
    void addSums(CountTable countTable) throws IOException;

    /** Adds the series of its routes; a block's first row group may add those of all. */
    void addRoutes(SeriesList routes) throws IOException;

    /** The rows whose part a TraceQL search finds. The result must not be changed. */
    BitSet matching(String query) throws IOException;

    /** The spans of some rows, which ascend, for their ids. */
    TraceTable table(int[] rows) throws IOException;

    /** The place of a row among all rows of its block, from 0 to 1. */
    double positionOf(int row) throws IOException;

    /** What is added to the hashes of its tenant's traces to get their keys. */
    long salt();

    /** If its rows have yet to be made from spans in memory, that piece; else empty. */
    Optional<LivePiece> unjudged();

    /** The {@link #salt} of a tenant. */
    static long saltOf(TenantId tenant) {
        return Hashing.farmHashFingerprint64()
                .hashString(tenant.value(), StandardCharsets.UTF_8)
                .asLong();
    }

    /**
     * Whether the ids are spread evenly, so that the first rows are a fair sample. Ids that begin
     * with a time, or that count up, are not.
     */
    default boolean hasRandomIds() throws IOException {
        TraceRows rows = traces();
        double tolerance = 0.02 + 2 / Math.sqrt(Math.max(1, rows.size()));
        for (int row = 0; row < rows.size(); row += 1 + rows.size() / 64) {
            if (Math.abs(TraceRows.shareOf(rows.hash(row)) - positionOf(row)) > tolerance) {
                return false;
            }
        }
        return true;
    }
}
