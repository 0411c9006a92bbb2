package io.tempo.core.search;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceSummaries;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.OtlpException;

import java.util.List;
import java.util.Map;

/** Describes a trace by its service, operation and start, as the list of pins shows it. */
public final class TraceSummaryLine {

    private static final int MAX_NAME_LENGTH = 300;

    private TraceSummaryLine() {}

    /**
     * The fields {@code service}, {@code operation} and {@code startUnixMs}, as a search would
     * report them.
     *
     * @param trace has at least one span
     * @throws OtlpException if it is malformed
     */
    public static ObjectNode of(TraceId id, TracesData trace) throws OtlpException {
        SpanColumns columns = OtlpColumnAppender.columnsOf(trace.toByteArray());
        SpanTable table = new SpanTable(columns);
        TraceSummaries summary = TraceSummaries.of(columns, table.layout());
        TraceMatch match =
                new TraceMatch(
                        id,
                        columns.strings.text(summary.rootService[0]),
                        columns.strings.text(summary.rootName[0]),
                        summary.startNanos[0],
                        summary.durationNanos(0),
                        List.of(),
                        Map.of(),
                        table.traceCount() == 0
                                ? TraceDetails.NONE
                                : TraceDetails.of(table, 0, DetailsHint.CAUSE));
        return JsonNodeFactory.instance
                .objectNode()
                .put("service", shortened(match.topService()))
                .put("operation", shortened(match.topOperation()))
                .put("startUnixMs", Long.divideUnsigned(match.startNanos(), 1_000_000));
    }

    /** A name with at most 300 characters. */
    public static String shortened(String name) {
        return Ascii.truncate(name, MAX_NAME_LENGTH, "…");
    }
}
