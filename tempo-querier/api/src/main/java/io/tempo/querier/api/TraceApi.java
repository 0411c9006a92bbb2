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
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.LogRecordForm;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.api.request.TraceFilter;
import io.tempo.querier.api.response.LlmFormat;
import io.tempo.querier.api.response.OutlineJson;
import io.tempo.querier.api.response.OutlineProtobuf;
import io.tempo.querier.api.response.PieceWriter;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.api.response.TraceBody;
import io.tempo.querier.frontend.TraceAnswer;
import io.tempo.querier.frontend.TraceLookup;
import io.tempo.querier.frontend.TraceQuery;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TraceOutline;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.OptionalLong;

/** {@code /api/traces/{id}}, {@code /api/v2/traces/{id}} and its outline. */
final class TraceApi {

    private static final String ID = "traceID";

    /** Spans of an outline. */
    private static final int MAX_OUTLINE = 1_000_000;

    private static final String UNREADABLE = "The trace may be incomplete: ";

    private static final String FILTERED =
            "Trace filtered, only a subset of spans matching the filter is returned";

    /** Larger traces are streamed; encoded. */
    private static final int MAX_UNSTREAMED_BYTES = 1 << 20;

    private final ApiContext api;

    TraceApi(ApiContext api) {
        this.api = api;
    }

    /**
     * API version 1: 404 if nothing is found. The header {@link ResponseFormat#PARTIAL_HEADER}
     * reports missing data.
     */
    HttpResponse v1(ApiCall call) throws Exception {
        Caller caller = call.caller();
        TraceQuery query = query(call.ctx().pathParam(ID), call.parameters(), caller.tenants());
        LogRecordForm form = LogRecordForm.of(call.parameters());
        TraceAnswer answer = form.apply(find(caller, query, SpanFilter.ALL), query, SpanFilter.ALL);
        if (answer.trace().getResourceSpansCount() == 0 && !answer.tooLarge()) {
            if (!answer.unreadable().isEmpty()) {
                throw new ApiException(
                        HttpStatus.INTERNAL_SERVER_ERROR,
                        "the trace was not found, but not all blocks could be read: "
                                + String.join("; ", answer.unreadable()));
            }
            return HttpResponse.of(ResponseHeaders.of(HttpStatus.NOT_FOUND));
        }
        return respond(call, query, SpanFilter.ALL, answer, TraceBody.Version.V1);
    }

    /** What an answer lacks, for the header; spans that a filter has left out are not missing. */
    private static List<String> missing(TraceQuery query, TraceAnswer answer) {
        List<String> missing = new ArrayList<>();
        if (answer.tooLarge()) {
            missing.add(tooLarge(query));
        }
        if (new TruncationMarks().find(answer.trace()).hasMarkerSpan()) {
            missing.add(TruncationMarks.SPANS_DISCARDED);
        }
        missing.addAll(answer.unreadable());
        return missing;
    }

    private static List<String> missing(TraceByIDResponse response) {
        return response.getStatus() == PartialStatus.PARTIAL
                        && !response.getMessage().equals(FILTERED)
                ? List.of(response.getMessage())
                : List.of();
    }

    /** API version 2: always 200. The header and fields next to the trace report missing data. */
    HttpResponse v2(ApiCall call) throws Exception {
        Parameters parameters = call.parameters();
        Caller caller = call.caller();
        String id = call.ctx().pathParam(ID);
        if (LlmFormat.isAskedFor(call.request().headers())) {
            TraceByIDResponse whole = v2(id, parameters, caller);
            return LlmFormat.response(LlmFormat.trace(whole), missing(whole));
        }
        TraceQuery query = query(id, parameters, call.tenants());
        TraceFilter wanted = TraceFilter.parse(parameters);
        if (wanted.keepsRelatives()) {
            TraceByIDResponse whole = v2(id, parameters, caller);
            return call.format().response(whole, missing(whole));
        }
        TraceAnswer answer =
                LogRecordForm.of(parameters).apply(find(caller, query, wanted.filter()), query, wanted.filter());
        return respond(call, query, wanted.filter(), answer, TraceBody.Version.V2);
    }

    private HttpResponse respond(
            ApiCall call,
            TraceQuery query,
            SpanFilter filter,
            TraceAnswer answer,
            TraceBody.Version version) throws ApiException {
        List<String> missing = missing(query, answer);
        ResponseFormat format = call.format();
        if (answer.rest().isEmpty() && answer.trace().getSerializedSize() <= MAX_UNSTREAMED_BYTES) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            TraceBody body =
                    new TraceBody(format, version, piece -> bytes.writeBytes(piece.array()));
            body.add(answer.trace());
            body.finish(messages(query, answer));
            return format.response(HttpData.wrap(bytes.toByteArray()), missing);
        }
        Caller caller = call.caller();
        long timeoutMillis = call.ctx().requestTimeoutMillis();
        LogRecordForm form = LogRecordForm.of(call.parameters());
        TraceStream.Pages pages =
                rest -> {
                    // The timeout is for a page: a large download may take as long as it moves.
                    if (timeoutMillis > 0) {
                        call.ctx().setRequestTimeoutMillis(TimeoutMode.SET_FROM_NOW, timeoutMillis);
                    }
                    return form.apply(find(caller, rest, filter), rest, filter);
                };
        TraceStream stream = new TraceStream(query, answer, pages);
        return PieceWriter.response(
                ResponseFormat.headers(format.type(), missing),
                pieces -> stream.write(new TraceBody(format, version, pieces::send), version));
    }

    /**
     * The second version's answer in memory; a trace without spans if there is none. A trace that
     * is too large for that is cut to its oldest spans.
     */
    TraceByIDResponse v2(String id, Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        TraceQuery query = query(id, parameters, caller.tenants());
        long wholeBytes = api.frontend().maxWholeTraceBytes();
        boolean isMemoryBound = query.maxBytes() == 0 || query.maxBytes() > wholeBytes;
        TraceFilter filter = TraceFilter.parse(parameters);
        LogRecordForm form = LogRecordForm.of(parameters);
        SpanFilter wanted = filter.keepsRelatives() ? SpanFilter.ALL : filter.filter();
        TraceAnswer answer =
                find(caller, isMemoryBound ? query.withMaxBytes(wholeBytes) : query, wanted);
        List<String> messages = messages(query, answer);
        if (answer.tooLarge() && isMemoryBound) {
            messages.set(
                    0,
                    "only the oldest "
                            + wholeBytes
                            + " bytes of the trace fit into memory for this kind of request;"
                            + " /api/v2/traces/"
                            + query.id().toHex()
                            + " returns all spans as JSON or protobuf");
        }
        TracesData trace = answer.trace();
        if (filter.keepsRelatives() && trace.getResourceSpansCount() > 0) {
            Optional<TracesData> kept = filter.apply(trace);
            kept.ifPresent(some -> messages.add(answer.tooLarge() ? 1 : 0, FILTERED));
            trace = kept.orElse(trace);
        }
        return TraceBody.withoutTrace(messages, new TruncationMarks().find(answer.trace()))
                .setTrace(TraceBody.trace(form.apply(trace, filter.filter(), false)))
                .build();
    }

    /** As much of a trace as fits into memory; {@code max_bytes_per_trace} does not count. */
    TraceAnswer inMemory(String id, Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        TraceQuery query = query(id, parameters, caller.tenants());
        return find(
                caller, query.withMaxBytes(api.frontend().maxWholeTraceBytes()), SpanFilter.ALL);
    }

    /** The message of version 2 about missing data. */
    static List<String> messages(TraceQuery query, TraceAnswer answer) {
        List<String> messages = new ArrayList<>();
        if (answer.tooLarge()) {
            messages.add(tooLarge(query));
        }
        if (answer.isFiltered()) {
            messages.add(FILTERED);
        }
        for (String unreadable : answer.unreadable()) {
            messages.add(UNREADABLE + unreadable);
        }
        return messages;
    }

    /**
     * All spans without their attributes, as columns; {@code max_bytes_per_trace} does not count.
     */
    HttpResponse outline(ApiCall call) throws Exception {
        Parameters parameters = call.parameters();
        TraceQuery query = query(call.ctx().pathParam(ID), parameters, call.tenants());
        SpanFilter filter = TraceFilter.spans(parameters);
        TraceLookup.Outlined found =
                api.frontend().outline(context(call.caller(), query), query, filter, MAX_OUTLINE);
        found.outline().placeSpansWithoutStart();
        List<String> missing = new ArrayList<>();
        if (found.isCut()) {
            missing.add("only the oldest " + MAX_OUTLINE + " spans are listed");
        }
        if (Arrays.stream(found.outline().column(TraceOutline.Column.ID))
                .anyMatch(TruncationMarks::isMarkerSpan)) {
            missing.add(TruncationMarks.SPANS_DISCARDED);
        }
        for (String unreadable : found.unreadable()) {
            missing.add(UNREADABLE + unreadable);
        }
        ResponseFormat format = call.format();
        return PieceWriter.response(
                ResponseFormat.headers(format.type(), missing),
                pieces -> {
                    switch (format) {
                        case JSON -> OutlineJson.write(found.outline(), missing, pieces);
                        case PROTOBUF -> OutlineProtobuf.write(found.outline(), missing, pieces);
                    }
                });
    }

    /** The start of a trace's oldest span in unix nanoseconds; empty if there is no such trace. */
    OptionalLong startOf(TraceId id, Caller caller) throws InterruptedException {
        TraceQuery query =
                new TraceQuery(id, TraceQuery.Where.EVERYWHERE, Long.MIN_VALUE, Long.MAX_VALUE, 0);
        TraceOutline oldest =
                api.frontend().outline(context(caller, query), query, SpanFilter.ALL, 1).outline();
        return oldest.count() == 0
                ? OptionalLong.empty()
                : OptionalLong.of(oldest.column(TraceOutline.Column.START)[0]);
    }

    private static String tooLarge(TraceQuery query) {
        return "the trace exceeds the limit of "
                + query.maxBytes()
                + " bytes (max_bytes_per_trace): its newer spans are left out. To read them, raise"
                + " overrides.defaults.global.max_bytes_per_trace or the tenant's own limit, or"
                + " select fewer spans with the parameter q of /api/v2/traces";
    }

    private TraceAnswer find(Caller caller, TraceQuery query, SpanFilter filter)
            throws InterruptedException {
        return api.frontend().findTrace(context(caller, query), query, filter);
    }

    private QueryContext context(Caller caller, TraceQuery query) {
        return api.query(caller, Operation.TRACES, query.id().toHex());
    }

    private TraceQuery query(String text, Parameters parameters, List<TenantId> tenants)
            throws ApiException {
        TraceId id;
        try {
            id = TraceId.fromHex(text);
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest(e.getMessage());
        }
        TraceQuery.Where where =
                switch (parameters.text("mode").orElse("all")) {
                    case "all" -> TraceQuery.Where.EVERYWHERE;
                    case "ingesters" -> TraceQuery.Where.RECENT_ONLY;
                    case "blocks", "external" -> TraceQuery.Where.BLOCKS_ONLY;
                    default ->
                            throw ApiException.badRequest(
                                    "invalid value for mode "
                                            + Parameters.shown(parameters.text("mode").orElse(""))
                                            + ": expected all, ingesters, blocks or external");
                };
        long most = maxBytes(tenants);
        if (where == TraceQuery.Where.RECENT_ONLY) {
            return new TraceQuery(id, where, Long.MIN_VALUE, Long.MAX_VALUE, most);
        }
        boolean hasStart = parameters.text("start").isPresent();
        boolean hasEnd = parameters.text("end").isPresent();
        long start = parameters.number("start", Long.MAX_VALUE, 0);
        long end = parameters.number("end", Long.MAX_VALUE, 0);
        if (hasStart && hasEnd && end <= start) {
            throw ApiException.badRequest(
                    "start must be before end: got start=" + start + " end=" + end);
        }
        return new TraceQuery(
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
