package io.tempo.app.query;

import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.app.terminal.Cells;
import io.tempo.querier.api.diff.TraceOperations;

import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The spans of an answer, in its order. Spans are named by their index.
 *
 * @param startNanos the first start, unix time; spans without a time do not count where others have
 *     one
 * @param endNanos the last end, unix time
 */
record TraceSpans(List<Span> spans, long startNanos, long endNanos) {

    /** By OTLP's number. */
    private static final Map<Integer, String> KINDS = Map.of(1, "internal", 2, "server", 3, "client", 4, "producer", 5, "consumer");

    /**
     * A span.
     *
     * @param id in hex digits
     * @param parentId in hex digits; "" for a root
     * @param service "" if its resource names none
     * @param kind {@code server} and so on; "" if unspecified
     * @param status {@code ok} or {@code error}; "" if unset
     * @param startNanos unix time
     * @param endNanos unix time; not before the start
     */
    record Span(
            String id,
            String parentId,
            String service,
            String name,
            String kind,
            String status,
            String statusMessage,
            long startNanos,
            long endNanos) {

        long durationNanos() {
            return endNanos - startNanos;
        }

        boolean failed() {
            return status.equals("error");
        }
    }

    static TraceSpans of(List<Span> spans) {
        long first = Long.MAX_VALUE;
        long last = 0;
        for (Span span : spans) {
            if (span.startNanos() > 0) {
                first = Math.min(first, span.startNanos());
            }
            last = Math.max(last, span.endNanos());
        }
        return new TraceSpans(List.copyOf(spans), first == Long.MAX_VALUE ? 0 : first, last);
    }

    /** The spans as the web UI shows them: queries by their statement, failures as errors. */
    static TraceSpans of(TraceOperations operations) {
        return of(operations.spans().stream().map(TraceSpans::span).toList());
    }

    private static Span span(TraceOperations.NamedSpan named) {
        var span = named.span();
        long start = Math.max(0, span.getStartTimeUnixNano());
        return new Span(
                named.id(),
                HexFormat.of().formatHex(span.getParentSpanId().toByteArray()),
                Cells.clean(named.service()),
                Cells.clean(named.hasStatement() ? named.operation() : span.getName()),
                KINDS.getOrDefault(span.getKindValue(), ""),
                named.failed() ? "error" : span.getStatus().getCode() == Status.StatusCode.STATUS_CODE_OK ? "ok" : "",
                Cells.clean(span.getStatus().getMessage()),
                start,
                Math.max(start, span.getEndTimeUnixNano()));
    }

    int size() {
        return spans.size();
    }

    Span get(int span) {
        return spans.get(span);
    }

    int services() {
        Set<String> services = new HashSet<>();
        for (Span span : spans) {
            services.add(span.service());
        }
        return services.size();
    }

    int failed() {
        int failed = 0;
        for (Span span : spans) {
            failed += span.failed() ? 1 : 0;
        }
        return failed;
    }
}
