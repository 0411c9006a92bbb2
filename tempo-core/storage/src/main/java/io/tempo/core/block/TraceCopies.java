package io.tempo.core.block;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.ReadGate;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The traces of a block as OTLP, which can be kept one by one. Thread-safe. */
public final class TraceCopies {

    /** Of the traces that are copied at a time, as columns. */
    private static final long MAX_BYTES = 16 << 20;

    private static final long SPAN_BYTES = 1000;

    private TraceCopies() {}

    /**
     * The given traces that a block has, each as a {@code TracesData} message.
     *
     * @throws IOException if the block cannot be read
     */
    public static Map<TraceId, byte[]> read(BlockReader block, TraceIds traces, ReadGate gate)
            throws IOException {
        Map<TraceId, byte[]> copies = new HashMap<>();
        for (SpanColumns columns : block.findTraces(traces, gate)) {
            TraceLayout layout = TraceLayout.of(columns);
            for (int trace = 0; trace < layout.traceCount; trace++) {
                int from = layout.traceSpanStart[trace];
                copies.put(
                        columns.traceId(layout.traces[trace]),
                        TraceEncoder.encode(
                                columns,
                                layout.spans,
                                from,
                                layout.traceSpanStart[trace + 1] - from));
            }
        }
        return copies;
    }

    /**
     * As {@link BlockReader#tables}, for a few traces that many queries read. Each costs a page of
     * every column, so it is read whole once, and stays in the {@link ColumnCache}. Large traces
     * are left in the block.
     */
    public static List<TraceTable> tables(BlockReader block, TraceIds traces, ReadGate gate)
            throws IOException {
        ParquetFile file = block.file();
        ByteArrayOutputStream otlp = new ByteArrayOutputStream();
        TraceIds.Builder unknown = new TraceIds.Builder();
        for (TraceId trace : traces.stream().toList()) {
            byte[] kept = file.kept(ColumnCache.Kind.TRACE_COPY, trace, byte[].class);
            if (kept != null) {
                otlp.writeBytes(kept);
            } else {
                unknown.add(trace);
            }
        }
        TraceIds missing = unknown.build();
        List<TraceTable> tables = new ArrayList<>(block.tables(missing, gate));
        if (areSmall(tables)) {
            tables.clear();
            read(block, missing, gate)
                    .forEach(
                            (trace, copy) -> {
                                file.keep(ColumnCache.Kind.TRACE_COPY, trace, copy, copy.length);
                                otlp.writeBytes(copy);
                            });
        }
        if (otlp.size() > 0) {
            gate.beforeDecode(2L * otlp.size());
            tables.add(new SpanTable(OtlpColumnAppender.columnsOf(otlp.toByteArray())));
        }
        return tables;
    }

    private static boolean areSmall(List<TraceTable> tables) {
        return tables.stream()
                        .mapToLong(
                                table -> table.memoryBytes(true) + SPAN_BYTES * table.spanCount())
                        .sum()
                <= MAX_BYTES;
    }
}
