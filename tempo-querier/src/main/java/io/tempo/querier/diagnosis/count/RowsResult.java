package io.tempo.querier.diagnosis.count;

import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.PackedColumns;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.SeriesList;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.TraceRows;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * What a job has found in rows. Each question fills some of the fields, and leaves the others
 * empty. It must not be changed.
 *
 * @param fragments the rows of some traces or of their parts
 * @param spans the spans of all of {@code fragments}, in their order
 * @param list numbers whose columns the question defines
 */
public record RowsResult(
        CountTable countTable,
        ErrorCounts errors,
        CallCounts calls,
        StratumSizes strata,
        RouteSeries routes,
        TraceRows fragments,
        SpanRows spans,
        PackedColumns list) {
    private static final int LIST_COLUMNS = 6;

    /** Heap bytes, about. */
    public long memoryBytes() {
        return countTable.memoryBytes()
                + errors.memoryBytes()
                + calls.memoryBytes()
                + strata.memoryBytes()
                + routes.memoryBytes()
                + fragments.memoryBytes()
                + spans.memoryBytes()
                + list.memoryBytes();
    }

    /** The answer as it is sent to another process. */
    public byte[] toBytes() {
        PageOutput out = new PageOutput();
        out.writeBytes(countTable.toBytes());
        errors.write(out);
        calls.write(out);
        strata.write(out);
        routes.write(out);
        fragments.write(out);
        spans.write(out);
        list.write(out);
        return out.toByteArray();
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IOException if the bytes are no answer
     */
    public static RowsResult fromBytes(ByteBuffer bytes) throws IOException {
        PageInput in = new PageInput(bytes);
        return new RowsResult(
                readCountTable(in),
                ErrorCounts.read(in),
                CallCounts.read(in),
                StratumSizes.read(in),
                RouteSeries.read(in),
                TraceRows.read(in),
                SpanRows.read(in),
                PackedColumns.read(in, LIST_COLUMNS));
    }

    static CountTable readCountTable(PageInput in) throws IOException {
        return CountTable.fromBytes(in.readSlice());
    }

    /** An answer in the making. Not thread-safe. */
    public static final class Builder {
        final ErrorCounts errors = new ErrorCounts();
        final CallCounts calls = new CallCounts();
        final StratumSizes strata = new StratumSizes();
        final TraceRows.Builder fragments = new TraceRows.Builder();
        final SpanRows.Builder spans = new SpanRows.Builder();
        final PackedColumns.Builder list = new PackedColumns.Builder(LIST_COLUMNS);
        private CountTable countTable = new CountTable(CountPlan.ofAllTimes());
        private SeriesList routes = new SeriesList(RouteSeries.STEP_SECONDS, RouteSeries.MAX_CELLS);

        /** The series of the answer; all calls give the same step. */
        SeriesList routes(int stepSeconds) {
            routes =
                    routes.stepSeconds() == stepSeconds
                            ? routes
                            : new SeriesList(stepSeconds, RouteSeries.MAX_CELLS);
            return routes;
        }

        /** The census of the answer; all calls give the same plan. */
        CountTable countTable(CountPlan plan) {
            countTable = countTable.plan().equals(plan) ? countTable : new CountTable(plan);
            return countTable;
        }

        /** Heap bytes, about. */
        public long memoryBytes() {
            return countTable.memoryBytes()
                    + errors.memoryBytes()
                    + calls.memoryBytes()
                    + strata.memoryBytes()
                    + routes.memoryBytes()
                    + fragments.memoryBytes()
                    + spans.memoryBytes()
                    + list.memoryBytes();
        }

        /** The answer; nothing may be added afterwards. */
        public RowsResult build() {
            return new RowsResult(
                    countTable,
                    errors,
                    calls,
                    strata,
                    routes.sum(),
                    fragments.build(),
                    spans.build(),
                    list.build());
        }
    }
}
