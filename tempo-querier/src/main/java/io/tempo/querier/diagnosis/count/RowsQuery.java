package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * One step of a diagnosis, such as counting errors or drawing a sample, which jobs run on each row
 * group. It reads rows, not full spans: a block's index has a row of a few numbers for each trace,
 * error and span. Immutable, and shared by all jobs that run it.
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
        out.writeText(RowsQueryType.of(this).wireName());
        write(out);
        return out.toByteArray();
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IOException if the bytes are not a valid query
     */
    static RowsQuery fromBytes(ByteBuffer bytes) throws IOException {
        PageInput in = new PageInput(bytes);
        return RowsQueryType.named(in.readText()).reader().read(in);
    }
}
