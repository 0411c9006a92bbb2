package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.util.TimeoutMode;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TruncationMarks;
import io.tempo.core.search.Caveats;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.LogRecordFormat;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.api.request.TraceFilter;
import io.tempo.querier.api.response.ChunkedResponseWriter;
import io.tempo.querier.api.response.LlmFormat;
import io.tempo.querier.api.response.OutlineJson;
import io.tempo.querier.api.response.OutlineProtobuf;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.api.response.TraceResponseWriter;
import io.tempo.querier.frontend.TraceAnswer;
import io.tempo.querier.frontend.TraceByIdQuery;
import io.tempo.querier.frontend.TraceLookup;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TraceOutline;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Serves trace lookups by ID: {@code /api/traces/{id}}, {@code /api/v2/traces/{id}}, and the
 * trace's outline.
 */
final class TraceApi {

    private static final String ID = "traceID";

    /** The most spans in an outline. */
    private static final int MAX_OUTLINE = 1_000_000;

    private static final String TO_READ_ALL =
            "To read all spans, raise overrides.defaults.global.max_bytes_per_trace or the tenant's"
                    + " own limit, or select fewer spans with the parameter q of /api/v2/traces";

    /** The encoded size above which a trace is streamed. */
    private static final int MAX_UNSTREAMED_BYTES = 1 << 20;

    private final ApiContext api;

    TraceApi(ApiContext api) {
        this.api = api;
    }

    /** API version 1: 404 if nothing is found, and 422 instead of a trace that is cut. */
    HttpResponse v1(ApiCall call) throws Exception {
        Caller caller = call.caller();
        TraceByIdQuery query = query(call.ctx().pathParam(ID), call.parameters(), caller.tenants());
        LogRecordFormat form = LogRecordFormat.of(call.parameters());
        TraceAnswer answer =
                form.apply(
                        find(caller, query, SpanFilter.ALL, tooLarge(query)),
                        query,
                        SpanFilter.ALL);
        if (answer.tooLarge()) {
            // Clients look for how this begins.
            throw new ApiException(
                    HttpStatus.UNPROCESSABLE_ENTITY,
                    "trace exceeds max size of "
                            + query.maxBytes()
                            + " bytes (max_bytes_per_trace). "
                            + TO_READ_ALL);
        }
        if (answer.trace().getResourceSpansCount() == 0) {
            if (caller.caveats().isPartial()) {
                throw new ApiException(
                        HttpStatus.INTERNAL_SERVER_ERROR,
                        "the trace was not found, but not all blocks could be read: "
                                + String.join("; ", caller.caveats().partial()));
            }
            return HttpResponse.of(ResponseHeaders.of(HttpStatus.NOT_FOUND));
        }
        return respond(call, query, SpanFilter.ALL, answer, TraceResponseWriter.Version.V1);
    }

    /** API version 2: always 200. The header and fields next to the trace report missing data. */
    HttpResponse v2(ApiCall call) throws Exception {
        Parameters parameters = call.parameters();
        Caller caller = call.caller();
        String id = call.ctx().pathParam(ID);
        if (LlmFormat.isAskedFor(call.request().headers())) {
            return LlmFormat.response(LlmFormat.trace(v2(id, parameters, caller)));
        }
        TraceByIdQuery query = query(id, parameters, call.tenants());
        TraceFilter wanted = filter(parameters);
        if (wanted.keepsRelatives()) {
            return call.format().response(v2(id, parameters, caller));
        }
        TraceAnswer answer =
                LogRecordFormat.of(parameters)
                        .apply(
                                find(caller, query, wanted.filter(), tooLarge(query)),
                                query,
                                wanted.filter());
        return respond(call, query, wanted.filter(), answer, TraceResponseWriter.Version.V2);
    }

    private HttpResponse respond(
            ApiCall call,
            TraceByIdQuery query,
            SpanFilter filter,
            TraceAnswer answer,
            TraceResponseWriter.Version version)
            throws ApiException {
        Caller caller = call.caller();
        ResponseFormat format = call.format();
        if (answer.rest().isEmpty() && answer.trace().getSerializedSize() <= MAX_UNSTREAMED_BYTES) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            TraceResponseWriter body =
                    new TraceResponseWriter(
                            format, version, piece -> bytes.writeBytes(piece.array()));
            body.add(answer.trace());
            body.finish(caller.caveats(), answer.isFiltered());
            return format.response(HttpData.wrap(bytes.toByteArray()));
        }
        long timeoutMillis = call.ctx().requestTimeoutMillis();
        LogRecordFormat form = LogRecordFormat.of(call.parameters());
        TraceStream.Pages pages =
                rest -> {
                    // The timeout is for a page: a large download may take as long as it moves.
                    if (timeoutMillis > 0) {
                        call.ctx().setRequestTimeoutMillis(TimeoutMode.SET_FROM_NOW, timeoutMillis);
                    }
                    return form.apply(find(caller, rest, filter, tooLarge(query)), rest, filter);
                };
        TraceStream stream = new TraceStream(query, answer, pages, caller);
        return ChunkedResponseWriter.response(
                format.headers(),
                pieces ->
                        stream.write(
                                new TraceResponseWriter(format, version, pieces::send), version));
    }

    /**
     * Returns the response of the v2 API in memory: a trace without spans if there is none. A trace
     * that is too large is truncated to its oldest spans.
     */
    TraceByIDResponse v2(String id, Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        TraceByIdQuery query = query(id, parameters, caller.tenants());
        long wholeBytes = api.frontend().maxWholeTraceBytes();
        boolean isMemoryBound = query.maxBytes() == 0 || query.maxBytes() > wholeBytes;
        TraceFilter filter = filter(parameters);
        LogRecordFormat form = LogRecordFormat.of(parameters);
        SpanFilter wanted = filter.keepsRelatives() ? SpanFilter.ALL : filter.filter();
        TraceAnswer answer =
                isMemoryBound
                        ? inMemory(caller, query, wanted)
                        : find(caller, query, wanted, tooLarge(query));
        boolean isFiltered = answer.isFiltered();
        TracesData trace = answer.trace();
        if (filter.keepsRelatives() && trace.getResourceSpansCount() > 0) {
            Optional<TracesData> kept = filter.apply(trace);
            isFiltered = kept.isPresent();
            trace = kept.orElse(trace);
        }
        return TraceResponseWriter.withoutTrace(
                        caller.caveats(), isFiltered, new TruncationMarks().find(answer.trace()))
                .setTrace(TraceResponseWriter.trace(form.apply(trace, filter.filter(), false)))
                .build();
    }

    /** As much of a trace as fits into memory; {@code max_bytes_per_trace} does not count. */
    TraceAnswer inMemory(String id, Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        return inMemory(caller, query(id, parameters, caller.tenants()), SpanFilter.ALL);
    }

    private TraceAnswer inMemory(Caller caller, TraceByIdQuery query, SpanFilter filter)
            throws InterruptedException {
        long wholeBytes = api.frontend().maxWholeTraceBytes();
        return find(
                caller,
                query.withMaxBytes(wholeBytes),
                filter,
                "only the oldest "
                        + wholeBytes
                        + " bytes of the trace fit into memory for this kind of request;"
                        + " /api/v2/traces/"
                        + query.id().toHex()
                        + " returns all spans as JSON or protobuf");
    }

    /** Reads and checks the parameters that select spans. */
    TraceFilter filter(Parameters parameters) throws ApiException {
        return TraceFilter.parse(parameters, api.config());
    }

    /**
     * Responds with all spans without their attributes, as columns; {@code max_bytes_per_trace}
     * does not apply.
     */
    HttpResponse outline(ApiCall call) throws Exception {
        Parameters parameters = call.parameters();
        TraceByIdQuery query = query(call.ctx().pathParam(ID), parameters, call.tenants());
        SpanFilter filter = TraceFilter.spans(parameters, api.config());
        TraceLookup.Outlined found =
                api.frontend().outline(context(call.caller(), query), query, filter, MAX_OUTLINE);
        found.outline().placeSpansWithoutStart();
        Caller caller = call.caller();
        if (found.isCut()) {
            caller.report(Caveats.limited("only the oldest " + MAX_OUTLINE + " spans are listed"));
        }
        if (Arrays.stream(found.outline().column(TraceOutline.Column.ID))
                .anyMatch(TruncationMarks::isMarkerSpan)) {
            caller.report(Caveats.limited(TruncationMarks.SPANS_DISCARDED));
        }
        List<String> missing = TraceResponseWriter.messages(caller.caveats());
        ResponseFormat format = call.format();
        return ChunkedResponseWriter.response(
                format.headers(),
                pieces -> {
                    switch (format) {
                        case JSON -> OutlineJson.write(found.outline(), missing, pieces);
                        case PROTOBUF -> OutlineProtobuf.write(found.outline(), missing, pieces);
                    }
                });
    }

    /** The start of a trace's oldest span in unix nanoseconds; empty if there is no such trace. */
    OptionalLong startOf(TraceId id, Caller caller) throws InterruptedException {
        TraceByIdQuery query =
                new TraceByIdQuery(
                        id, TraceByIdQuery.Where.WITH_PINS, Long.MIN_VALUE, Long.MAX_VALUE, 0);
        TraceOutline oldest =
                api.frontend().outline(context(caller, query), query, SpanFilter.ALL, 1).outline();
        return oldest.count() == 0
                ? OptionalLong.empty()
                : OptionalLong.of(oldest.column(TraceOutline.Column.START)[0]);
    }

    private static String tooLarge(TraceByIdQuery query) {
        return "the trace exceeds the limit of "
                + query.maxBytes()
                + " bytes (max_bytes_per_trace): its newer spans are left out. "
                + TO_READ_ALL;
    }

    /**
     * Finds a trace or a page of it, and reports its limits to the caller.
     *
     * @param ifTooLarge the message if it exceeds the size that the query allows
     */
    private TraceAnswer find(
            Caller caller, TraceByIdQuery query, SpanFilter filter, String ifTooLarge)
            throws InterruptedException {
        TraceAnswer answer = api.frontend().findTrace(context(caller, query), query, filter);
        if (answer.tooLarge()) {
            caller.report(Caveats.limited(ifTooLarge));
        }
        if (new TruncationMarks().find(answer.trace()).hasMarkerSpan()) {
            caller.report(Caveats.limited(TruncationMarks.SPANS_DISCARDED));
        }
        return answer;
    }

    private QueryContext context(Caller caller, TraceByIdQuery query) {
        return api.query(caller, Operation.TRACES, query.id().toHex());
    }

    static TraceId id(String text) throws ApiException {
        try {
            return TraceId.fromHex(text);
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest(e.getMessage());
        }
    }

    private TraceByIdQuery query(String text, Parameters parameters, List<TenantId> tenants)
            throws ApiException {
        TraceId id = id(text);
        TraceByIdQuery.Where where =
                switch (parameters.text("mode").orElse("all")) {
                    case "all" -> TraceByIdQuery.Where.WITH_PINS;
                    case "ingesters" -> TraceByIdQuery.Where.RECENT_ONLY;
                    case "blocks", "external" -> TraceByIdQuery.Where.BLOCKS_ONLY;
                    default ->
                            throw ApiException.badRequest(
                                    "invalid value for mode "
                                            + Parameters.shown(parameters.text("mode").orElse(""))
                                            + ": expected all, ingesters, blocks or external");
                };
        long most = maxBytes(tenants);
        if (where == TraceByIdQuery.Where.RECENT_ONLY) {
            return new TraceByIdQuery(id, where, Long.MIN_VALUE, Long.MAX_VALUE, most);
        }
        boolean hasStart = parameters.text("start").isPresent();
        boolean hasEnd = parameters.text("end").isPresent();
        long start = parameters.number("start", Long.MAX_VALUE, 0);
        long end = parameters.number("end", Long.MAX_VALUE, 0);
        if (hasStart && hasEnd && end <= start) {
            throw ApiException.badRequest(
                    "start must be before end: got start=" + start + " end=" + end);
        }
        return new TraceByIdQuery(
                        id,
                        where,
                        hasStart ? nanos(start) : Long.MIN_VALUE,
                        hasEnd ? nanos(end) : Long.MAX_VALUE,
                        most)
                .withIndex(parameters.usesIndex());
    }

    /** The most generous limit of some tenants; 0 if one of them has none. */
    long maxBytes(List<TenantId> tenants) {
        LongSummaryStatistics limits =
                tenants.stream()
                        .map(api.tenantLimits())
                        .mapToLong(QueryLimits::maxBytesPerTrace)
                        .summaryStatistics();
        return limits.getMin() == 0 ? 0 : Math.max(0, limits.getMax());
    }

    private static long nanos(long seconds) {
        return seconds > Long.MAX_VALUE / 1_000_000_000L
                ? Long.MAX_VALUE
                : seconds * 1_000_000_000L;
    }
}
