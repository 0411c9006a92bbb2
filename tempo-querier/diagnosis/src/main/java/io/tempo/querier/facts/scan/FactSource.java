package io.tempo.querier.facts.scan;

import com.google.common.hash.Hashing;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.RowGroupFacts;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.querier.facts.FactQuery;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Optional;
import java.util.Set;

/**
 * The data that a {@link FactQuery} reads: one row group of a block, or one slice of the spans in
 * memory. It offers the facts of each trace, error and span in that data. Methods throw {@link
 * IOException} if the block cannot be read. Not thread-safe.
 */
public interface FactSource {
    /** Returns the facts of each trace of this row group. */
    TraceFacts traces() throws IOException;

    /**
     * Returns only the facts of the traces that have errors, which is faster than {@link #traces}.
     */
    TraceFacts withErrors() throws IOException;

    /**
     * Reads the facts of the spans of the traces with the given row numbers, and passes them to a
     * visitor. {@code pages} selects which of their fields are read; see {@link
     * RowGroupFacts#readSpans}.
     */
    void readSpans(BitSet traces, Set<SpanFacts.Page> pages, RowGroupFacts.SpanVisitor visitor)
            throws IOException;

    /**
     * Adds this row group's precomputed counts of traces, requests, errors and spans to a table. If
     * only the whole block has such counts, its first row group adds them, and the others add
     * nothing.
     */
    void addSums(CountTable countTable) throws IOException;

    /**
     * Adds the time series of requests, errors and durations for each route in this row group to a
     * list. If only the whole block has such series, its first row group adds them, and the others
     * add nothing.
     */
    void addRoutes(RouteSeriesAccumulator routes) throws IOException;

    /**
     * Returns the row numbers of the traces whose spans match a TraceQL search. Callers must not
     * modify the result.
     */
    BitSet matching(String query) throws IOException;

    /**
     * Returns the full spans of the traces with the given row numbers, from which ids can be read.
     * The numbers must ascend.
     */
    TraceTable table(int[] rows) throws IOException;

    /** Returns the position of a trace among all traces of its block, as a fraction from 0 to 1. */
    double positionOf(int row) throws IOException;

    /**
     * Returns a hash of the tenant. It is added to the hash of a trace id to form the trace's key,
     * so that equal ids of different tenants stay apart.
     */
    long salt();

    /**
     * If this row group is a batch of spans in memory whose facts have not been built yet, returns
     * that batch; otherwise empty.
     */
    Optional<SegmentSlice> unjudged();

    /** Returns the {@link #salt} of a tenant. */
    static long saltOf(TenantId tenant) {
        return Hashing.farmHashFingerprint64()
                .hashString(tenant.value(), StandardCharsets.UTF_8)
                .asLong();
    }

    /**
     * Returns whether the trace ids are spread evenly over their range, so that the first rows are
     * a fair sample. This is false for ids that begin with a timestamp or that count up.
     */
    default boolean hasRandomIds() throws IOException {
        TraceFacts facts = traces();
        double tolerance = 0.02 + 2 / Math.sqrt(Math.max(1, facts.size()));
        for (int row = 0; row < facts.size(); row += 1 + facts.size() / 64) {
            if (Math.abs(TraceFacts.shareOf(facts.hash(row)) - positionOf(row)) > tolerance) {
                return false;
            }
        }
        return true;
    }
}
