package io.tempo.app.export;

import io.tempo.app.terminal.CommandWarnings;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TruncationMarks;

import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;

/** Counts the traces and spans that are written to another output, and warns of incomplete ones. */
final class CountingTraceOutput implements TraceOutput {

    private final TraceOutput output;
    private final Set<TraceId> missing;
    private final CommandWarnings notices;
    private long traces;
    private long spans;

    CountingTraceOutput(TraceOutput output, Set<TraceId> expected, CommandWarnings notices) {
        this.notices = notices;
        this.missing = new LinkedHashSet<>(expected);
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
        for (int i = 0; i < layout.traceCount && !missing.isEmpty(); i++) {
            missing.remove(columns.traceId(layout.traces[i]));
        }
        for (int i = 0; i < layout.spanCount; i++) {
            int span = layout.spans[i];
            if (TruncationMarks.isMarkerSpan(columns.spanId[span])) {
                // No later export would have them either.
                TraceId trace = columns.traceId(columns.spanTrace[span]);
                notices.warn("trace " + trace.toHex() + ": " + TruncationMarks.SPANS_DISCARDED);
            }
        }
        traces += layout.traceCount;
        spans += layout.spanCount;
    }

    @Override
    public void finish() throws IOException {
        output.finish();
        missing.forEach(id -> notices.partial("there is no trace " + id.toHex()));
    }

    @Override
    public void close() throws IOException {
        output.close();
    }
}
