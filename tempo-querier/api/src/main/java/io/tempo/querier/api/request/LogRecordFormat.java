package io.tempo.querier.api.request;

import com.google.common.base.Suppliers;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.otlp.LogRecordEvents;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.querier.frontend.TraceAnswer;
import io.tempo.querier.frontend.TraceByIdQuery;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TraceColumns;

import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The form in which the trace API returns log records. The caller chooses it with the parameter
 * {@code log_records}.
 */
public enum LogRecordFormat {
    /** Log records are returned as events of their spans. */
    EVENTS,

    /** Log records are returned as the child spans in which they are stored. */
    SPANS;

    private static final String PARAMETER = "log_records";

    /** The parameters that ask for {@link #SPANS}. */
    public static final Parameters AS_STORED = Parameters.NONE.with(PARAMETER, "spans");

    public static LogRecordFormat of(Parameters parameters) throws ApiException {
        String text = parameters.text(PARAMETER).orElse("events");
        return switch (text) {
            case "events" -> EVENTS;
            case "spans" -> SPANS;
            default ->
                    throw ApiException.badRequest(
                            "invalid value for %s %s: expected events or spans"
                                    .formatted(PARAMETER, Parameters.shown(text)));
        };
    }

    /** Converts the records in the result of a query, which may be one page of a trace. */
    public TraceAnswer apply(TraceAnswer answer, TraceByIdQuery query, SpanFilter filter) {
        boolean isPage =
                answer.rest().isPresent() || !query.begin().equals(TraceCombiner.BEGINNING);
        return new TraceAnswer(
                apply(answer.trace(), filter, isPage),
                answer.tooLarge(),
                answer.isFiltered(),
                answer.work(),
                answer.rest());
    }

    /**
     * Converts the records of a trace, which has all of them whatever the filter. A record that
     * cannot become an event stays a span if the filter asks for it, or if its span may be on
     * another page.
     */
    public TracesData apply(TracesData trace, SpanFilter filter, boolean isPage) {
        Supplier<Set<ByteString>> matching = Suppliers.memoize(() -> matchingIds(trace, filter));
        Predicate<Span> stays =
                record ->
                        filter == SpanFilter.ALL
                                ? this == SPANS || isPage
                                : matching.get().contains(record.getSpanId());
        return this == EVENTS
                ? LogRecordEvents.attach(trace, stays)
                : LogRecordEvents.retain(trace, stays);
    }

    private static Set<ByteString> matchingIds(TracesData trace, SpanFilter filter) {
        SpanColumns columns = TraceColumns.of(trace);
        return filter.matches(columns, () -> false).stream()
                .mapToObj(span -> ByteString.copyFrom(Longs.toByteArray(columns.spanId[span])))
                .collect(Collectors.toSet());
    }
}
