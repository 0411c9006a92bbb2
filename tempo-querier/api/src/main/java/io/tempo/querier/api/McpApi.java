package io.tempo.querier.api;

import com.google.common.collect.Lists;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.model.TenantId;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.querier.api.mcp.McpServer;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.response.Failure;
import io.tempo.querier.frontend.context.Caller;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * {@code /api/mcp}: the query API for language models, see {@link McpServer}. A message comes by
 * POST and is answered in JSON; GET opens the stream on which a server could speak first, which
 * this one never does; DELETE ends that stream. Clients get a session id because some expect one;
 * it only names their stream, and every instance accepts any id.
 */
final class McpApi implements AutoCloseable {

    private static final String SESSION = "mcp-session-id";
    private static final int MAX_MESSAGE_BYTES = 1 << 20;
    private static final int MAX_STREAMS = 1_000;

    private final McpServer<Caller> server;

    /** The open streams, by tenants and session ID. */
    private final Map<String, HttpResponseWriter> streams = new ConcurrentHashMap<>();

    private volatile boolean closed;

    McpApi(List<Tool<Caller>> tools) {
        this.server =
                new McpServer<>(
                        Lists.transform(tools, McpApi::withCaveats),
                        cause -> Failure.of(cause).message());
    }

    /** Models see no headers, so every tool says in its text what its result lacks. */
    private static Tool<Caller> withCaveats(Tool<Caller> tool) {
        return new Tool<>(
                tool.name(),
                tool.description(),
                tool.arguments(),
                (arguments, caller) -> {
                    try {
                        return tool.action().run(arguments, caller).with(caller.caveats());
                    } catch (ApiException e) {
                        throw e.given(caller.caveats());
                    }
                });
    }

    HttpResponse serve(ApiCall call) throws Exception {
        String owner =
                call.tenants().stream().map(TenantId::value).collect(Collectors.joining("|"));
        String session = call.request().headers().get(SESSION, "");
        if (call.request().method() != HttpMethod.GET
                && call.request().method() != HttpMethod.DELETE) {
            // Some clients take it for a failure if they are answered before all is sent.
            byte[] message = call.body(MAX_MESSAGE_BYTES);
            return call.request().method() == HttpMethod.POST
                    ? post(call.request(), message, call.caller())
                    : PlainTextResponses.of(HttpStatus.NOT_FOUND, "expected POST, GET or DELETE");
        }
        Optional<McpServer.Answer> refusal =
                McpServer.refuseRevision(call.request().headers()::get);
        if (refusal.isPresent()) {
            return respond(refusal.get());
        }
        String key = owner + '/' + session;
        if (call.request().method() == HttpMethod.GET) {
            return session.isEmpty()
                    ? PlainTextResponses.of(
                            HttpStatus.METHOD_NOT_ALLOWED, "expected POST, or a session id")
                    : stream(call.ctx(), key);
        }
        // Without a session too: that is how Grafana's MCP server detects this one.
        HttpResponseWriter stream = streams.remove(key);
        if (stream != null) {
            stream.close();
        }
        return HttpResponse.of(HttpStatus.OK);
    }

    private HttpResponse post(HttpRequest request, byte[] message, Caller caller) {
        MediaType type = request.contentType();
        if (type == null || !type.is(MediaType.JSON)) {
            return PlainTextResponses.of(
                    HttpStatus.BAD_REQUEST, "Invalid content type: must be 'application/json'");
        }
        return respond(server.answer(message, request.headers()::get, caller));
    }

    private static HttpResponse respond(McpServer.Answer answer) {
        if (answer.body().isEmpty()) {
            return HttpResponse.of(ResponseHeaders.of(answer.status()));
        }
        ResponseHeadersBuilder headers =
                ResponseHeaders.builder(answer.status())
                        .contentType(MediaType.create("application", "json"));
        if (answer.beginsSession()) {
            headers.set(SESSION, "mcp-session-" + UUID.randomUUID());
        }
        return HttpResponse.of(headers.build(), HttpData.ofUtf8(answer.body().get()));
    }

    private HttpResponse stream(ServiceRequestContext ctx, String session) {
        if (streams.size() >= MAX_STREAMS) {
            return PlainTextResponses.of(HttpStatus.TOO_MANY_REQUESTS, "too many streams are open");
        }
        ctx.clearRequestTimeout();
        HttpResponseWriter stream = HttpResponse.streaming();
        HttpResponseWriter earlier = streams.put(session, stream);
        if (earlier != null) {
            earlier.close();
        }
        stream.whenComplete().whenComplete((done, failure) -> streams.remove(session, stream));
        stream.write(
                ResponseHeaders.builder(HttpStatus.OK)
                        .contentType(MediaType.EVENT_STREAM)
                        .set(HttpHeaderNames.CACHE_CONTROL, "no-cache")
                        .build());
        // A comment, so that the client sees the stream open.
        stream.write(HttpData.ofUtf8(": open\n\n"));
        if (closed) {
            stream.close();
        }
        return stream;
    }

    /** Ends all streams. */
    @Override
    public void close() {
        closed = true;
        streams.values().forEach(HttpResponseWriter::close);
    }
}
