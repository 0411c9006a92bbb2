package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.Caveats;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.LogRecordFormat;
import io.tempo.querier.api.response.ChunkedResponseWriter;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.api.response.TraceResponseWriter;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;
import io.tempo.querier.job.SpanFilter;

import java.util.ArrayList;
import java.util.List;

/** Serves {@code /api/v2/traces/batch}, which returns several whole traces in one response. */
final class TraceBatchApi {

    private static final int MAX_IDS = 1000;
    private static final int MAX_REQUEST_BYTES = 64 << 10;

    private final ApiContext api;
    private final TraceApi traces;

    TraceBatchApi(ApiContext api, TraceApi traces) {
        this.api = api;
        this.traces = traces;
    }

    HttpResponse batch(ApiCall call) throws Exception {
        if (call.request().method() != HttpMethod.POST) {
            return PlainTextResponses.of(HttpStatus.METHOD_NOT_ALLOWED, "Method Not Allowed");
        }
        LogRecordFormat form = LogRecordFormat.of(call.parameters());
        TraceIds ids = ids(call.jsonBody(MAX_REQUEST_BYTES).path("traceIds"));
        QueryContext query = api.query(call.caller(), Operation.TRACES, ids.size() + " traces");
        List<TracesData> found =
                api.frontend()
                        .findTraces(query, ids, traces.maxBytes(call.tenants()))
                        .orElseThrow(() ->
                                new ApiException(
                                        HttpStatus.UNPROCESSABLE_ENTITY,
                                        "the traces are too large for one response: ask for fewer,"
                                                + " and for a large one with /api/v2/traces/{id}"));
        ResponseFormat format = call.format();
        Caveats caveats = call.caller().caveats();
        TracesData.Builder all = TracesData.newBuilder();
        found.forEach(trace -> all.mergeFrom(form.apply(trace, SpanFilter.ALL, false)));
        return ChunkedResponseWriter.response(
                format.headers(),
                pieces -> {
                    TraceResponseWriter body =
                            new TraceResponseWriter(
                                    format, TraceResponseWriter.Version.V2, pieces::send);
                    body.add(all.build());
                    body.finish(caveats, false);
                });
    }

    private static TraceIds ids(JsonNode list) throws ApiException {
        if (!list.isArray()
                || list.isEmpty()
                || list.size() > MAX_IDS
                || !list.valueStream().allMatch(JsonNode::isTextual)) {
            throw ApiException.badRequest(
                    "expected a JSON object whose traceIds is a list of 1 to %d strings"
                            .formatted(MAX_IDS));
        }
        List<TraceId> ids = new ArrayList<>();
        for (JsonNode id : list) {
            ids.add(TraceApi.id(id.asText()));
        }
        return TraceIds.of(ids);
    }
}
