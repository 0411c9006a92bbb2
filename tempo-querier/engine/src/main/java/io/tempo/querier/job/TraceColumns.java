package io.tempo.querier.job;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.OtlpException;

/** Turns traces that were put together into columns, so that queries can be asked of them. */
public final class TraceColumns {

    private TraceColumns() {}

    /** A trace as columns, its spans in the order of the trace. */
    public static SpanColumns of(TracesData trace) {
        try {
            return OtlpColumnAppender.columnsOf(trace.toByteArray());
        } catch (OtlpException e) {
            throw new IllegalStateException("a trace that was just encoded is malformed", e);
        }
    }

    /**
     * The cause and the other errors of a trace in OTLP protobuf; of several traces, the first.
     *
     * @throws OtlpException if it is malformed
     */
    public static TraceDetails detailsOf(byte[] trace) throws OtlpException {
        SpanTable table = new SpanTable(OtlpColumnAppender.columnsOf(trace));
        return table.traceCount() == 0
                ? TraceDetails.NONE
                : TraceDetails.of(table, 0, DetailsHint.CAUSE);
    }
}
