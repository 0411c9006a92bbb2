package io.tempo.app.export;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;

/** Counts the traces and spans that are written to another output. */
final class CountedOutput implements TraceOutput {

    private final TraceOutput output;
    private final Set<TraceId> missing;
    private long traces;
    private long spans;

    CountedOutput(TraceOutput output, Set<TraceId> expected) {
        this.missing = new LinkedHashSet<>(expected);
        this.output = output;
    }

    long traces() {
        return traces;
    }

    /** The expected traces that have not been written. */
    Set<TraceId> missing() {
        return missing;
    }

    long spans() {
        return spans;
    }

    @Override
    public void write(SpanColumns columns, TraceLayout layout) throws IOException {
        output.write(columns, layout);
        for (int i = 0; i < layout.traceCount && !missing.isEmpty(); i++) {
            missing.remove(columns.traceId(layout.traces[i]));
        }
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
