package io.tempo.app.export;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;

import java.io.IOException;

/** Counts the traces and spans that are written to another output. */
final class CountedOutput implements TraceOutput {

    private final TraceOutput output;
    private long traces;
    private long spans;

    CountedOutput(TraceOutput output) {
        this.output = output;
    }

    long traces() {
        return traces;
    }

    long spans() {
        return spans;
    }

    @Override
    public void write(SpanColumns columns, TraceLayout layout) throws IOException {
        output.write(columns, layout);
        traces += layout.traceCount;
        spans += layout.spanCount;
    }

    @Override
    public void finish() throws IOException {
        output.finish();
    }

    @Override
    public void close() {
        output.close();
    }
}
