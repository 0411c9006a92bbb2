package io.tempo.querier.frontend;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.search.Cause;
import io.tempo.core.tempopb.TraceCause;

import java.util.Optional;

/** Turns traces that were put together into columns, so that queries can be asked of them. */
public final class TraceColumns {

    private TraceColumns() {}

    /** A trace as columns, its spans in the order of the trace. */
    public static SpanColumns of(TracesData trace) {
        return of(trace.toByteArray());
    }

    /** The {@link Cause} of one trace, which is given as valid OTLP protobuf. */
    public static Optional<TraceCause> causeOf(byte[] trace) {
        SpanTable table = new SpanTable(of(trace));
        return table.traceCount() == 0 ? Optional.empty() : new Cause(table, () -> false).of(0);
    }

    private static SpanColumns of(byte[] bytes) {
        SpanColumnsBuilder builder = new SpanColumnsBuilder();
        OtlpColumnAppender appender = new OtlpColumnAppender(builder, 0);
        try {
            SpanBatch batch = OtlpScanner.scan(bytes, 0, bytes.length);
            appender.begin(batch);
            for (int span = 0; span < batch.spanCount(); span++) {
                appender.append(span);
            }
        } catch (OtlpException e) {
            throw new IllegalStateException("a trace that was just encoded is malformed", e);
        }
        return builder.columns();
    }
}
