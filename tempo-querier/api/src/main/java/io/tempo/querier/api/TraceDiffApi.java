package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;

import io.tempo.core.json.Json;
import io.tempo.core.model.TraceId;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.Trace;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.querier.api.diff.TraceComparison;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.frontend.context.Caller;

/** Serves {@code /api/v2/traces/diff}, which compares two traces. */
final class TraceDiffApi {

    private static final int MAX_REQUEST_BYTES = 64 << 10;

    private final TraceApi traces;

    TraceDiffApi(TraceApi traces) {
        this.traces = traces;
    }

    /**
     * One of the two traces.
     *
     * @param role {@code base} or {@code compare}
     * @param start unix seconds; "" for no limit
     * @param end unix seconds; "" for no limit
     */
    record Side(String role, String traceId, String start, String end) {}

    HttpResponse diff(ApiCall call) throws Exception {
        if (call.request().method() != HttpMethod.POST) {
            return PlainTextResponses.of(HttpStatus.METHOD_NOT_ALLOWED, "Method Not Allowed");
        }
        JsonNode question = call.jsonBody(MAX_REQUEST_BYTES);
        if (!question.isObject()) {
            throw ApiException.badRequest(
                    "expected a JSON object with base and compare, each with a traceId");
        }
        TraceComparison.Format format = format(Json.pathIgnoringCase(question, "format").asText());
        TraceComparison comparison =
                compare(side(question, "base"), side(question, "compare"), call.caller());
        return ResponseFormat.json(comparison.json(format));
    }

    /** Fetches both traces and compares them. */
    TraceComparison compare(Side base, Side compare, Caller caller)
            throws ApiException, InterruptedException {
        String baseId = id(base);
        String compareId = id(compare);
        Trace a = fetch(base, caller);
        Trace b = fetch(compare, caller);
        long most = traces.maxBytes(caller.tenants());
        if (most > 0 && (long) a.getSerializedSize() + b.getSerializedSize() > most) {
            throw new ApiException(
                    HttpStatus.TOO_MANY_REQUESTS,
                    "both traces together are larger than " + most + " bytes");
        }
        return new TraceComparison(
                baseId, a.getResourceSpansList(), compareId, b.getResourceSpansList());
    }

    /** The format of that name; the patch if there is no name. */
    static TraceComparison.Format format(String name) throws ApiException {
        try {
            return name.isEmpty() ? TraceComparison.Format.PATCH : TraceComparison.Format.of(name);
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest(
                    "invalid format " + Parameters.quoted(name) + ": " + e.getMessage());
        }
    }

    private static Side side(JsonNode question, String role) {
        JsonNode side = Json.pathIgnoringCase(question, role);
        return new Side(
                role,
                Json.pathIgnoringCase(side, "traceId").asText(),
                Json.pathIgnoringCase(side, "start").asText(),
                Json.pathIgnoringCase(side, "end").asText());
    }

    private Trace fetch(Side side, Caller caller) throws ApiException, InterruptedException {
        Parameters times = Parameters.NONE.with("start", side.start).with("end", side.end);
        TraceByIDResponse response;
        try {
            response = traces.v2(side.traceId, times, caller);
        } catch (ApiException e) {
            throw new ApiException(
                    e.status(), e.getMessage().replace("start must", side.role + ".start must"));
        }
        if (response.getStatus() == PartialStatus.PARTIAL) {
            throw new ApiException(
                    HttpStatus.UNPROCESSABLE_ENTITY,
                    "the "
                            + side.role
                            + " trace "
                            + side.traceId
                            + " cannot be compared, as parts of it are missing: "
                            + response.getMessage());
        }
        if (response.getTrace().getResourceSpansCount() == 0) {
            throw new ApiException(HttpStatus.NOT_FOUND, "Not Found");
        }
        return response.getTrace();
    }

    private static String id(Side side) throws ApiException {
        if (side.traceId.isEmpty()) {
            throw ApiException.badRequest(side.role + ".traceId is required");
        }
        try {
            return TraceId.fromHex(side.traceId).toHex();
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest("invalid " + side.role + ".traceId: " + e.getMessage());
        }
    }
}
