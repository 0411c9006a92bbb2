package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.HashIndex;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A question about rows. Immutable; shared by all jobs that answer it. */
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
    /** The traces that it is about. */
    TraceRange extent();

    /** Adds what one row group has to the answer of a job. */
    void answer(CountedRowGroup source, RowsResult.Builder answer) throws IOException;

    /** Writes its fields, for {@link #toBytes}. */
    void write(PageOutput out);

    /** The question as it is sent to another process. */
    default byte[] toBytes() {
        PageOutput out = new PageOutput();
        out.writeText(getClass().getSimpleName());
        write(out);
        return out.toByteArray();
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IOException if the bytes are no question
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
