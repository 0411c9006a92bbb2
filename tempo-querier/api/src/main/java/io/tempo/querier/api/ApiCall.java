package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.json.JsonBody;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.RequestBody;
import io.tempo.core.server.RequestException;
import io.tempo.core.tempopb.SearchMetrics;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.frontend.context.Caller;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;

/** A request to the query API over HTTP. */
record ApiCall(ServiceRequestContext ctx, HttpRequest request, Caller caller) {

    /** Returns the parameters in the URL's query, and the variables in its path. */
    Parameters parameters() {
        return new Parameters(
                ctx.queryParams().toBuilder().set(ctx.pathParams().entrySet()).build());
    }

    /** The tenants whose data is requested, sorted and without duplicates. */
    List<TenantId> tenants() {
        return caller.tenants();
    }

    /** The format that the client accepts. */
    ResponseFormat format() {
        return ResponseFormat.of(request.headers());
    }

    /** Waits for the whole body, and refuses one of more than {@code maxBytes}. */
    RequestBody collectBody(MemoryAccount budget, int maxBytes) throws ApiException {
        try {
            return RequestBody.collect(ctx, request, budget, maxBytes).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RequestException refusal
                    ? refused(refusal)
                    : ApiException.badRequest("the request ended before its body was complete");
        }
    }

    static ApiException refused(RequestException refusal) {
        return new ApiException(HttpStatus.valueOf(refusal.httpStatus()), refusal.getMessage());
    }

    /** Reads a body that is too small to need the shared budget of {@link #collectBody}. */
    byte[] body(int maxBytes) throws ApiException {
        try (RequestBody body = collectBody(new MemoryAccount(maxBytes), maxBytes)) {
            return Arrays.copyOf(body.bytes(), body.length());
        }
    }

    /** Parses the {@link #body} as JSON; a missing node if it is blank. */
    JsonNode jsonBody(int maxBytes) throws ApiException {
        try {
            return JsonBody.parse(body(maxBytes));
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest(e.getMessage());
        }
    }

    /**
     * A response without {@code metrics.additionalMetrics} in JSON, unless the client asks for it.
     * Grafana's data source does not know that key, and refuses the whole answer.
     */
    Message withRequestedMetrics(Message message, ResponseFormat format) throws ApiException {
        if (parameters().bool("additionalMetrics", false) || format != ResponseFormat.JSON) {
            return message;
        }
        var field = message.getDescriptorForType().findFieldByName("metrics");
        SearchMetrics metrics =
                ((SearchMetrics) message.getField(field))
                        .toBuilder().clearAdditionalMetrics().build();
        return message.toBuilder().setField(field, metrics).build();
    }
}
