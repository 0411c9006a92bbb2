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

    /** Runs this query on one row group, and adds the findings to the job's result. */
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

    /** Returns the name by which other processes know this query. It must never change. */
    private String wireName() {
        return switch (this) {
            case FindSpansWithoutRows _ -> "ListUnjudged";
            case ListOrphans _ -> "ListOrphans";
            case ReadFragments _ -> "ReadParts";
            case SumStoredCounts _ -> "AddSums";
            case CountRoutes _ -> "CountRoutes";
            case ListSlowRequests _ -> "ListSlowRequests";
            case CountTraces _ -> "CountTraces";
            case CountSpans _ -> "CountSpans";
            case SampleCallTrees _ -> "DrawTraces";
            case ListMatchingTraces _ -> "PickTraces";
            case FindSpanIds _ -> "FindSpanIds";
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
            case "ListUnjudged" -> new FindSpansWithoutRows();
            case "ListOrphans" -> new ListOrphans(TraceRange.read(in), in.readByte() == 1);
            case "ReadParts" ->
                    new ReadFragments(
                            TraceRange.read(in),
                            KeyBloomFilter.read(in),
                            KeyBloomFilter.read(in),
                            KeyBloomFilter.read(in));
            case "AddSums" -> new SumStoredCounts(RowsResult.readCountTable(in).plan());
            case "CountRoutes" ->
                    new CountRoutes(SelectedTraces.read(in), in.readVarint(Integer.MAX_VALUE));
            case "ListSlowRequests" -> ListSlowRequests.read(in);
            case "CountTraces" -> CountTraces.read(in);
            case "CountSpans" -> CountSpans.read(in);
            case "DrawTraces" ->
                    new SampleCallTrees(
                            SelectedTraces.read(in), SamplingRates.read(in), HashIndex.read(in));
            case "PickTraces" -> ListMatchingTraces.read(in);
            case "FindSpanIds" ->
                    new FindSpanIds(TraceRange.read(in), HashIndex.read(in), HashIndex.read(in));
            default -> throw new IOException("unknown question about rows: " + name);
        };
    }
}
