package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;

import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestBody;
import io.tempo.core.server.RequestException;
import io.tempo.core.tempopb.TraceSearchMetadata;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.TraceAnswer;
import io.tempo.querier.job.TraceColumns;

import java.util.Arrays;

/**
 * Reports the root cause and the other errors of one trace. The trace is either stored, or sent in
 * the request.
 */
final class RootCauseApi {

    private static final int MAX_BODY_BYTES = 256 << 20;

    /**
     * The memory needed per byte of a body, which is copied or converted, and then decoded into
     * columns.
     */
    private static final long DECODING_FACTOR = 3;

    private final TraceApi traces;
    private final int maxBodyBytes;

    /** The budget for answers, which sent traces share. */
    private final MemoryAccount bodies;

    RootCauseApi(TraceApi traces, QueryFrontend frontend) {
        this.traces = traces;
        this.maxBodyBytes = (int) Math.min(frontend.maxWholeTraceBytes(), MAX_BODY_BYTES);
        this.bodies = frontend.answerBudget();
    }

    /** {@code GET /api/v2/traces/{id}/cause}. */
    HttpResponse ofStored(ApiCall call) throws Exception {
        String id = call.ctx().pathParam("traceID");
        TraceAnswer answer = traces.inMemory(id, call.parameters(), call.caller());
        if (answer.trace().getResourceSpansCount() == 0
                && call.caller().caveats().missing().isEmpty()) {
            throw new ApiException(
                    HttpStatus.NOT_FOUND, "there is no trace " + Parameters.quoted(id));
        }
        return call.format()
                .response(TraceColumns.detailsOf(answer.trace().toByteArray()).toProto());
    }

    /** {@code POST /api/v2/traces/cause}, with a trace in OTLP as JSON or protobuf. */
    HttpResponse ofSent(ApiCall call) throws ApiException {
        if (call.request().method() != HttpMethod.POST) {
            return PlainTextResponses.of(HttpStatus.METHOD_NOT_ALLOWED, "Method Not Allowed");
        }
        MediaType type = call.request().contentType();
        try (RequestBody body = call.collectBody(bodies, maxBodyBytes)) {
            body.acquire(DECODING_FACTOR * body.length());
            TraceSearchMetadata details =
                    TraceColumns.withFailedSpans(
                            type != null && type.isProtobuf()
                                    ? Arrays.copyOf(body.bytes(), body.length())
                                    : OtlpJson.toProtobuf(body.bytes(), 0, body.length()));
            return call.format().response(details);
        } catch (OtlpException e) {
            throw ApiException.badRequest("expected a trace in OTLP: " + e.getMessage());
        } catch (RequestException e) {
            throw ApiCall.refused(e);
        }
    }
}
