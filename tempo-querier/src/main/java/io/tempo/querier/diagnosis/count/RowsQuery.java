package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.HashIndex;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A query over rows, which are the per-trace, per-error and per-span summaries in a block's index.
 * Immutable, and shared by all jobs that run it.
 */
public sealed interface RowsQuery
        permits FindSpansWithoutRows,
                ListOrphans,
                ReadFragments,
                SumStoredCounts,
                CountRoutes,
                ListSlowRequests,
                CountTraces,
                CountSpans,
                SampleCallTrees,
                ListMatchingTraces,
                FindSpanIds {
    /** Returns the time range and the share of the traces that this query reads. */
    TraceRange extent();

    /** Runs this query on one row group, and adds what it finds to the job's result. */
    void answer(CountedRowGroup source, RowsResult.Builder answer) throws IOException;

    /** Writes the fields of this query, for {@link #toBytes}. */
    void write(PageOutput out);

    /** Serializes this query, to send it to another process. */
    default byte[] toBytes() {
        PageOutput out = new PageOutput();
        out.writeText(wireName());
        write(out);
        return out.toByteArray();
    }

    /**
     * Returns the name by which other processes know this query. A query gets a new name when its
     * bytes or those of its result change, so that a process of another version refuses it. The
     * results of all queries have the same format.
     */
    private String wireName() {
        return switch (this) {
            case FindSpansWithoutRows _ -> "FindSpansWithoutRows.2";
            case ListOrphans _ -> "ListOrphans.2";
            case ReadFragments _ -> "ReadFragments.2";
            case SumStoredCounts _ -> "SumStoredCounts.2";
            case CountRoutes _ -> "CountRoutes.2";
            case ListSlowRequests _ -> "ListSlowRequests.2";
            case CountTraces _ -> "CountTraces.2";
            case CountSpans _ -> "CountSpans.2";
            case SampleCallTrees _ -> "SampleCallTrees.2";
            case ListMatchingTraces _ -> "ListMatchingTraces.2";
            case FindSpanIds _ -> "FindSpanIds.2";
        };
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IOException if the bytes are not a valid query
     */
    static RowsQuery fromBytes(ByteBuffer bytes) throws IOException {
        PageInput in = new PageInput(bytes);
        String name = in.readText();
        return switch (name) {
            case "FindSpansWithoutRows.2" -> new FindSpansWithoutRows();
            case "ListOrphans.2" -> new ListOrphans(TraceRange.read(in), in.readByte() == 1);
            case "ReadFragments.2" ->
                    new ReadFragments(
                            TraceRange.read(in),
                            KeyBloomFilter.read(in),
                            KeyBloomFilter.read(in),
                            KeyBloomFilter.read(in));
            case "SumStoredCounts.2" -> new SumStoredCounts(RowsResult.readCountTable(in).plan());
            case "CountRoutes.2" ->
                    new CountRoutes(SelectedTraces.read(in), in.readVarint(Integer.MAX_VALUE));
            case "ListSlowRequests.2" -> ListSlowRequests.read(in);
            case "CountTraces.2" -> CountTraces.read(in);
            case "CountSpans.2" -> CountSpans.read(in);
            case "SampleCallTrees.2" ->
                    new SampleCallTrees(
                            SelectedTraces.read(in), SamplingRates.read(in), HashIndex.read(in));
            case "ListMatchingTraces.2" -> ListMatchingTraces.read(in);
            case "FindSpanIds.2" ->
                    new FindSpanIds(TraceRange.read(in), HashIndex.read(in), HashIndex.read(in));
            default ->
                    throw new IOException(
                            "unknown query over rows "
                                    + name
                                    + ": expected one that this version knows. Upgrade all"
                                    + " components to the same version");
        };
    }
}
