package io.tempo.querier.job;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.tempopb.TraceSearchMetadata;

import java.util.HexFormat;
import java.util.function.IntFunction;

/** Converts assembled traces to columns, so that queries can be evaluated on them. */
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
        return detailsOf(new SpanTable(OtlpColumnAppender.columnsOf(trace)));
    }

    /**
     * Returns the details of a trace that cannot be searched because it is not stored; see {@link
     * #detailsOf}. The result's {@code spanSet} has the IDs of the failed spans.
     */
    public static TraceSearchMetadata withFailedSpans(byte[] trace) throws OtlpException {
        SpanColumns columns = OtlpColumnAppender.columnsOf(trace);
        SpanTable table = new SpanTable(columns);
        TraceSearchMetadata.Builder result = detailsOf(table).toProto().toBuilder();
        IntFunction<SpanOutcome> outcomes = SpanOutcomes.of(table);
        for (int span = 0; span < table.spanCount(); span++) {
            if (outcomes.apply(span) == SpanOutcome.FAILED) {
                result.getSpanSetBuilder()
                        .addSpansBuilder()
                        .setSpanID(HexFormat.of().toHexDigits(columns.spanId[span]));
            }
        }
        return result.build();
    }

    /** Returns the details of a trace that is in a table; see {@link #detailsOf(byte[])}. */
    public static TraceDetails detailsOf(SpanTable table) {
        return table.traceCount() == 0
                ? TraceDetails.NONE
                : TraceDetails.of(table, 0, DetailsHint.CAUSE);
    }
}
