package io.tempo.app.export;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.otlp.OtlpJsonWriter;
import io.tempo.core.otlp.TraceEncoder;

import java.io.IOException;
import java.io.OutputStream;

/**
 * Writes OTLP/JSON lines, the OpenTelemetry specification's format for file exporters. Each line is
 * a request with one trace, or with a part of a large one.
 */
final class OtlpJsonLines implements TraceOutput {

    /** The collector's receiver for such files cuts lines that are longer than 1 MiB. */
    private static final int MAX_LINE_BYTES = 1_000_000;

    private static final int MAX_SPANS = 1000;

    private final OutputStream out;

    OtlpJsonLines(OutputStream out) {
        this.out = out;
    }

    @Override
    public void write(SpanColumns columns, TraceLayout layout) throws IOException {
        for (int trace = 0; trace < layout.traceCount; trace++) {
            int end = layout.traceSpanStart[trace + 1];
            for (int from = layout.traceSpanStart[trace]; from < end; from += MAX_SPANS) {
                write(columns, layout.spans, from, Math.min(MAX_SPANS, end - from));
            }
        }
    }

    private void write(SpanColumns columns, int[] spans, int from, int count) throws IOException {
        byte[] json = OtlpJsonWriter.toJson(TraceEncoder.encode(columns, spans, from, count));
        if (json.length > MAX_LINE_BYTES && count > 1) {
            write(columns, spans, from, count / 2);
            write(columns, spans, from + count / 2, count - count / 2);
        } else {
            out.write(json);
            out.write('\n');
        }
    }

    @Override
    public void finish() throws IOException {
        out.flush();
    }

    @Override
    public void close() {}
}
