package io.tempo.app.export;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.otlp.LogRecordEvents;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.ParquetWriter;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * Writes a Parquet file with a row for each span, in which log records become events. It buffers
 * one row group.
 */
final class SpanParquetFile implements TraceOutput {

    private static final int ROWS = 1 << 16;
    private static final long MAX_MEMORY_BYTES = 64 << 20;

    private final ParquetWriter file;
    private SpanColumnsBuilder spans = new SpanColumnsBuilder();

    SpanParquetFile(OutputStream out) throws IOException {
        file =
                new ParquetWriter(
                        out, SpanTableSchema.SCHEMA, SpanTableSchema.OPTIONS, "tempo-java");
    }

    @Override
    public void write(SpanColumns columns, TraceLayout layout) throws IOException {
        if (LogRecordSpans.areIn(columns, layout)) {
            SpanColumns attached = OtlpColumnAppender.columnsOf(withEvents(columns, layout));
            add(attached, TraceLayout.of(attached));
        } else {
            add(columns, layout);
        }
    }

    /** The spans as OTLP, with their log records as events. */
    static byte[] withEvents(SpanColumns columns, TraceLayout layout) {
        if (!LogRecordSpans.areIn(columns, layout)) {
            return TraceEncoder.encode(columns, layout.spans, 0, layout.spanCount);
        }
        TracesData stored = TraceEncoder.toTrace(columns, layout.spans, 0, layout.spanCount);
        return LogRecordEvents.attach(stored, _ -> false).toByteArray();
    }

    private void add(SpanColumns columns, TraceLayout layout) throws IOException {
        SpanCopier copier = new SpanCopier(columns, spans);
        for (int i = 0; i < layout.spanCount; i++) {
            copier.copy(layout.spans[i]);
            if (spans.spanCount() == ROWS || spans.memoryBytes() > MAX_MEMORY_BYTES) {
                writeRowGroup();
                copier = new SpanCopier(columns, spans);
            }
        }
    }

    private void writeRowGroup() throws IOException {
        List<LeafData> leaves = SpanTableRowBuilder.of(spans.columns());
        file.beginRowGroup(spans.spanCount());
        for (int leaf = 0; leaf < leaves.size(); leaf++) {
            file.writeColumn(leaf, leaves.get(leaf));
        }
        file.endRowGroup();
        spans = new SpanColumnsBuilder();
    }

    @Override
    public void finish() throws IOException {
        if (spans.spanCount() > 0) {
            writeRowGroup();
        }
        file.finish();
    }

    @Override
    public void close() {
        file.close();
    }
}
