package io.tempo.backend.redaction;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.model.TenantId;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.UrlParameterCheck;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * {@code POST /api/redactions} submits a redaction; {@code GET /api/redactions} and {@code GET
 * /api/redactions/{id}} report progress. Errors are plain text.
 */
public final class RedactionApi {

    private static final Logger LOG = LoggerFactory.getLogger(RedactionApi.class);
    private static final String PATH = "/api/redactions";
    private static final UrlParameterCheck SUBMISSION =
            UrlParameterCheck.none(
                    "traceIds, query, start, end, dryRun and keepLaterSpans belong in the JSON"
                            + " body");
    private static final UrlParameterCheck PROGRESS =
            UrlParameterCheck.none(
                    "the id of a redaction belongs in the path, as in " + PATH + "/ID");

    private final RedactionManager redactions;

    /** Creates the API; {@link #register} adds its routes. */
    public RedactionApi(RedactionManager redactions) {
        this.redactions = redactions;
    }

    /** Answers a tenant; may block. */
    private interface Endpoint {
        HttpResponse serve(TenantId tenant, AggregatedHttpRequest request) throws IOException;
    }

    /**
     * Adds the routes.
     *
     * @param prefix the path prefix of the whole HTTP API; usually empty
     */
    public void register(ServerBuilder http, String prefix) {
        http.route()
                .post(prefix + PATH)
                .decorator(SUBMISSION)
                .decorator(RoutePermission.PERMANENT_DELETION)
                .build((ctx, request) ->
                        service((tenant, whole) ->
                                        submit(
                                                tenant,
                                                whole.content().array(),
                                                Requester.of(ctx).caller()))
                                .serve(ctx, request));
        http.route()
                .get(prefix + PATH)
                .decorator(PROGRESS)
                .decorator(RoutePermission.ADMIN)
                .build(service((tenant, request) -> list(tenant)));
        http.route()
                .get(prefix + PATH + "/{id}")
                .decorator(PROGRESS)
                .decorator(RoutePermission.ADMIN)
                .build((ctx, request) ->
                        service((tenant, r) -> one(tenant, ctx)).serve(ctx, request));
    }

    private HttpService service(Endpoint endpoint) {
        return (ctx, request) ->
                HttpResponse.of(
                        request.aggregate()
                                .thenCompose(whole ->
                                        CompletableFuture.supplyAsync(
                                                () -> answer(endpoint, whole, ctx),
                                                ctx.blockingTaskExecutor())));
    }

    private HttpResponse answer(
            Endpoint endpoint, AggregatedHttpRequest request, ServiceRequestContext ctx) {
        try {
            return endpoint.serve(Requester.of(ctx).tenant(), request);
        } catch (RequestException e) {
            return PlainTextResponses.line(HttpStatus.valueOf(e.httpStatus()), e.getMessage());
        } catch (IllegalArgumentException e) {
            return PlainTextResponses.line(HttpStatus.BAD_REQUEST, e.getMessage());
        } catch (TooManyRedactionsException e) {
            return PlainTextResponses.line(HttpStatus.TOO_MANY_REQUESTS, e.getMessage());
        } catch (IOException e) {
            LOG.warn("{} failed: {}", ctx.path(), e.getMessage());
            return PlainTextResponses.line(
                    HttpStatus.SERVICE_UNAVAILABLE, String.valueOf(e.getMessage()));
        }
    }

    private HttpResponse submit(TenantId tenant, byte[] body, String caller) throws IOException {
        RedactionRequest request = RedactionRequest.parse(body);
        Redaction redaction = redactions.submit(tenant, request.traces(), request.dryRun(), caller);
        return json(HttpStatus.ACCEPTED, RedactionJson.view(redaction));
    }

    private HttpResponse list(TenantId tenant) throws IOException {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode array = answer.putArray("redactions");
        redactions.of(tenant).forEach(redaction -> array.add(RedactionJson.view(redaction)));
        return json(HttpStatus.OK, answer);
    }

    private HttpResponse one(TenantId tenant, ServiceRequestContext ctx) throws IOException {
        String id = ctx.pathParam("id");
        Optional<Redaction> redaction = redactions.find(tenant, id);
        redaction.ifPresent(
                found -> found.caveats().toHeaders().forEach(ctx::setAdditionalResponseHeader));
        return redaction.isPresent()
                ? json(HttpStatus.OK, RedactionJson.view(redaction.get()))
                : PlainTextResponses.line(
                        HttpStatus.NOT_FOUND, "no redaction with the id \"" + id + "\"");
    }

    private static HttpResponse json(HttpStatus status, ObjectNode body) {
        return HttpResponse.of(status, MediaType.JSON_UTF_8, body.toString());
    }
}
