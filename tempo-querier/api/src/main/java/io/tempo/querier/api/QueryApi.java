package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.encoding.StreamEncoderFactory;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.encoding.EncodingService;
import com.linecorp.armeria.server.grpc.GrpcService;
import com.linecorp.armeria.server.grpc.GrpcServiceBuilder;

import io.grpc.ServerServiceDefinition;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.FastGzip;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestLengthOverride;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.querier.api.pins.PinPolicy;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.context.Caller;

import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Registers the routes of the public query API: HTTP, gRPC streams and MCP. */
public final class QueryApi implements AutoCloseable {

    private static final int MIN_BYTES_TO_COMPRESS = 1024;

    private static final String MCP_IS_OFF =
            "MCP is off: start the server with -query-frontend.mcp-server.enabled, or set"
                    + " query_frontend.mcp_server.enabled";
    private static final int MAX_PLATFORM_THREADS = 128;

    /**
     * Merging and encoding an answer can take seconds. On a virtual thread that would keep a
     * carrier from ingest, so only the excess of a flood, which mostly waits, runs on those.
     */
    private final ExecutorService threads =
            new ThreadPoolExecutor(
                    0,
                    MAX_PLATFORM_THREADS,
                    1,
                    TimeUnit.MINUTES,
                    new SynchronousQueue<>(),
                    Thread.ofPlatform().daemon().name("api-", 0).factory(),
                    (request, pool) -> {
                        if (pool.isShutdown()) {
                            throw new RejectedExecutionException("the query API has stopped");
                        }
                        Thread.ofVirtual().name("api").start(request);
                    });

    private final ApiContext context;
    private final ApiHandler handler;
    private final TraceApi traces;
    private final SearchApi search;
    private final TagApi tags;
    private final MetricsApi metrics;
    private final ExplainApi explain;
    private final FreeTextApi text;
    private final TraceDiffApi differences;
    private final RootCauseApi causes;
    private final DiagnosisApi diagnosis;
    private final Optional<McpApi> mcp;
    private final StreamingApi streaming;

    /**
     * Creates the API.
     *
     * @param limits returns a tenant's current query limits
     */
    public QueryApi(
            QueryFrontend frontend,
            QueryFrontendConfig config,
            Function<TenantId, QueryLimits> limits,
            Clock clock) {
        ApiContext api = new ApiContext(frontend, config, limits, clock);
        this.context = api;
        this.handler = new ApiHandler(threads, api);
        this.traces = new TraceApi(api);
        this.search = new SearchApi(api);
        this.tags = new TagApi(api);
        this.metrics = new MetricsApi(api);
        this.explain = new ExplainApi(search, metrics, config);
        this.text = new FreeTextApi(search, tags, traces, api);
        this.differences = new TraceDiffApi(traces);
        this.causes = new RootCauseApi(traces, frontend);
        this.diagnosis = new DiagnosisApi(api);
        McpTools tools = new McpTools(differences, tags, clock);
        this.mcp =
                config.mcpServer().enabled()
                        ? Optional.of(
                                new McpApi(tools.all(search, metrics, text, traces, diagnosis)))
                        : Optional.empty();
        this.streaming = new StreamingApi(threads, api, search, tags, metrics);
    }

    /**
     * Adds the endpoints to a server.
     *
     * @param prefix the prefix of the routes' paths; may be ""
     */
    public void register(ServerBuilder server, String prefix) {
        String api = prefix + "/api";
        server.service(
                api + "/echo",
                RoutePermission.READ.apply(
                        (ctx, request) -> PlainTextResponses.of(HttpStatus.OK, "echo\n")));
        add(server, api + "/traces/{traceID}", traces::v1);
        add(server, api + "/v2/traces/diff", differences::diff);
        add(server, api + "/v2/traces/batch", new TraceBatchApi(context, traces)::batch);
        HttpService ofSent = handler.service(causes::ofSent);
        server.service(
                api + "/v2/traces/cause",
                new RequestLengthOverride(RoutePermission.READ.apply(ofSent)));
        add(server, api + "/v2/traces/{traceID}", traces::v2);
        add(server, api + "/v2/traces/{traceID}/cause", causes::ofStored);
        add(server, api + "/v2/traces/{traceID}/outline", traces::outline, List.of(new FastGzip()));
        add(server, api + "/search", search::search);
        add(server, api + "/errors", page(DiagnosisApi::errors));
        add(server, api + "/errors/{group}", page(DiagnosisApi::impact));
        add(server, api + "/changes", page(DiagnosisApi::changes));
        add(server, api + "/changes/attributes", page(DiagnosisApi::changedAttributes));
        add(server, api + "/changes/runs", page(DiagnosisApi::runs));
        add(server, api + "/sampling", page(DiagnosisApi::sampling));
        add(server, api + "/settled", page(DiagnosisApi::settled));
        add(server, api + "/requests", page(DiagnosisApi::requests));
        add(server, api + "/incidents", page(DiagnosisApi::incidents));
        add(server, api + "/incidents/{id}", page(DiagnosisApi::incident));
        add(server, api + "/map", page(DiagnosisApi::map));
        add(server, api + "/query/explain", explain::explain);
        add(server, api + "/query/interpret", text::interpret);
        add(server, api + "/query/suggest", text::suggest);
        add(server, api + "/metrics/query_range", call -> metrics.serve(call, false));
        add(server, api + "/metrics/query", call -> metrics.serve(call, true));
        add(server, api + "/search/tags", whole(tags::namesV1));
        add(server, api + "/v2/search/tags", whole(tags::namesV2));
        add(server, "regex:^" + api + "/search/tag/(?<tagName>.+)/values$", whole(tags::valuesV1));
        add(server, "regex:^" + api + "/v2/search/tag/(?<tagName>.+)/values$", tags::valuesV2);
        // Not compressed: a stream's events must not wait for each other.
        HttpService models =
                mcp.isPresent()
                        ? handler.service(mcp.get()::serve)
                        : (ctx, request) ->
                                PlainTextResponses.line(HttpStatus.NOT_FOUND, MCP_IS_OFF);
        server.service(api + "/mcp", RoutePermission.MCP.apply(models));
    }

    /**
     * Adds the endpoints of pinned traces to a server.
     *
     * @param prefix the path prefix, as for {@link #register}
     */
    public void registerPins(ServerBuilder server, String prefix, PinStore pins, PinPolicy rules) {
        new PinApi(context, pins, rules).register(server, prefix + "/api/pins", handler);
    }

    /**
     * Adds the streaming gRPC service to a server.
     *
     * @param prefix the path prefix, as for {@link #register}, under which browsers also find the
     *     streams
     */
    public void registerStreams(ServerBuilder server, String prefix) {
        ServerServiceDefinition methods = streaming.bindService();
        GrpcServiceBuilder service =
                GrpcService.builder()
                        .jsonMarshallerFactory(StrictJsonMarshaller::of)
                        .addService(methods);
        if (!prefix.isEmpty()) {
            service.addService(prefix + "/" + methods.getServiceDescriptor().getName(), methods);
        }
        server.service(service.build(), RoutePermission.READ);
    }

    /** Computes the report that a page of the web UI shows. */
    private interface Report {
        Record of(DiagnosisApi api, Parameters parameters, Caller caller)
                throws ApiException, InterruptedException;
    }

    private ApiHandler.Endpoint page(Report report) {
        return call -> {
            ObjectNode more = Json.MAPPER.createObjectNode();
            DiagnosisApi api = diagnosis.addingTo(more);
            Record made = report.of(api, call.parameters(), call.caller());
            return ResponseFormat.json(DiagnosisApi.json(made, call.caller()).setAll(more));
        };
    }

    private static <M extends Message> ApiHandler.Endpoint whole(ApiQuery<M> question) {
        return call ->
                call.format()
                        .response(
                                question.ask(
                                        call.parameters(),
                                        call.caller(),
                                        PartialResultListener.unwanted()));
    }

    private void add(ServerBuilder server, String path, ApiHandler.Endpoint endpoint) {
        add(server, path, endpoint, StreamEncoderFactory.all());
    }

    private void add(
            ServerBuilder server,
            String path,
            ApiHandler.Endpoint endpoint,
            List<StreamEncoderFactory> encoders) {
        HttpService service = RoutePermission.READ.apply(handler.service(endpoint));
        server.service(
                path,
                service.decorate(
                        EncodingService.builder()
                                .encoderFactories(encoders)
                                // Armeria's default would leave out protobuf, and JSON without a
                                // charset.
                                .encodableContentTypes(type -> true)
                                .minBytesToForceChunkedEncoding(MIN_BYTES_TO_COMPRESS)
                                .newDecorator()));
    }

    @Override
    public void close() {
        mcp.ifPresent(McpApi::close);
        threads.shutdownNow();
    }
}
