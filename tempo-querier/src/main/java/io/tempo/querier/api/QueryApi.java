package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.encoding.StreamEncoderFactory;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.encoding.EncodingService;
import com.linecorp.armeria.server.grpc.GrpcService;
import com.linecorp.armeria.server.grpc.GrpcServiceBuilder;

import io.grpc.ServerServiceDefinition;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.Access;
import io.tempo.core.server.OwnLengthLimit;
import io.tempo.core.server.PlainText;
import io.tempo.querier.frontend.QueryFrontend;

import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The public query API over HTTP. */
public final class QueryApi implements AutoCloseable {

    private static final int MIN_BYTES_TO_COMPRESS = 1024;

    private static final int MAX_PLATFORM_THREADS = 128;

    /**
     * Merging and encoding an answer can take seconds. On a virtual thread that would keep a carrier
     * from ingest, so only the excess of a flood, which mostly waits, runs on those.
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

    private final ApiHandler handler;
    private final TraceApi traces;
    private final SearchApi search;
    private final TagApi tags;
    private final MetricsApi metrics;
    private final ExplainApi explain;
    private final TextApi text;
    private final TraceDiffApi differences;
    private final CauseApi causes;
    private final DiagnosisApi diagnosis;
    private final MapApi map;
    private final Optional<McpApi> mcp;
    private final StreamingApi streaming;

    /**
     * An API.
     *
     * @param limits what a tenant's queries may do now
     */
    public QueryApi(
            QueryFrontend frontend,
            QueryFrontendConfig config,
            Function<TenantId, QueryLimits> limits,
            Clock clock) {
        QueryTenants tenants = new QueryTenants(config.multiTenantQueriesEnabled());
        this.handler = new ApiHandler(threads, tenants, new UrlDenyList(config.urlDenyList()));
        this.traces = new TraceApi(frontend, config, t -> limits.apply(t).maxBytesPerTrace());
        ApiContext api = new ApiContext(frontend, config, limits, clock);
        this.search = new SearchApi(api);
        this.tags = new TagApi(api);
        this.metrics = new MetricsApi(api);
        this.explain = new ExplainApi(search, metrics, config);
        this.text = new TextApi(search, tags, traces, config, clock);
        this.differences = new TraceDiffApi(traces);
        this.causes = new CauseApi(traces, frontend.answerBudget(), frontend.maxWholeTraceBytes());
        this.diagnosis = new DiagnosisApi(api);
        this.map = new MapApi(api);
        this.mcp =
                config.mcpServer().enabled()
                        ? Optional.of(
                                new McpApi(
                                        new McpTools(
                                                new McpSearch(search, text), new McpMetrics(metrics, text, clock),
                                                traces,
                                                differences,
                                                tags,
                                                diagnosis,
                                                map,
                                                clock)))
                        : Optional.empty();
        this.streaming =
                new StreamingApi(
                        threads,
                        tenants,
                        new MessageSplitter(config.maxGrpcStreamingPacketSize()),
                        search,
                        tags,
                        metrics);
    }

    /**
     * Adds the endpoints to a server.
     *
     * @param prefix what their paths begin with; may be ""
     */
    public void register(ServerBuilder server, String prefix) {
        String api = prefix + "/api";
        server.service(
                api + "/echo",
                Access.READ.apply((ctx, request) -> PlainText.of(HttpStatus.OK, "echo\n")));
        add(server, api + "/traces/{traceID}", traces::v1);
        add(server, api + "/v2/traces/diff", differences::diff);
        HttpService ofSent = handler.service(causes::ofSent);
        server.service(api + "/v2/traces/cause", new OwnLengthLimit(Access.READ.apply(ofSent)));
        add(server, api + "/v2/traces/{traceID}", traces::v2);
        add(server, api + "/v2/traces/{traceID}/cause", causes::ofStored);
        add(
                server,
                api + "/v2/traces/{traceID}/outline",
                traces::outline,
                List.of(new FastGzip()));
        add(server, api + "/search", search::search);
        add(server, api + "/errors", diagnosis::errors);
        add(server, api + "/errors/{group}", diagnosis::impact);
        add(server, api + "/changes", diagnosis::changes);
        add(server, api + "/sampling", diagnosis::sampling);
        add(server, api + "/requests", diagnosis::requests);
        add(server, api + "/incidents", diagnosis::incidents);
        add(server, api + "/map", map::map);
        add(server, api + "/query/explain", explain::explain);
        add(server, api + "/query/interpret", text::interpret);
        add(server, api + "/query/suggest", text::suggest);
        add(server, api + "/metrics/query_range", metrics::range);
        add(server, api + "/metrics/query", metrics::instant);
        add(server, api + "/search/tags", tags::namesV1);
        add(server, api + "/v2/search/tags", tags::namesV2);
        add(server, "regex:^" + api + "/search/tag/(?<tagName>.+)/values$", tags::valuesV1);
        add(server, "regex:^" + api + "/v2/search/tag/(?<tagName>.+)/values$", tags::valuesV2);
        // Not compressed: a stream's events must not wait for each other.
        mcp.ifPresent(
                m -> server.service(api + "/mcp", Access.MCP.apply(handler.service(m::serve))));
    }

    /**
     * Adds the streaming gRPC service to a server.
     *
     * @param prefix as of {@link #register}: browsers find it there, too
     */
    public void registerStreams(ServerBuilder server, String prefix) {
        ServerServiceDefinition methods = streaming.bindService();
        GrpcServiceBuilder service =
                GrpcService.builder().jsonMarshallerFactory(StrictJson::of).addService(methods);
        if (!prefix.isEmpty()) {
            service.addService(prefix + "/" + methods.getServiceDescriptor().getName(), methods);
        }
        server.service(service.build(), Access.READ);
    }

    private void add(ServerBuilder server, String path, ApiHandler.Endpoint endpoint) {
        add(server, path, endpoint, StreamEncoderFactory.all());
    }

    private void add(
            ServerBuilder server,
            String path,
            ApiHandler.Endpoint endpoint,
            List<StreamEncoderFactory> encoders) {
        HttpService service = Access.READ.apply(handler.service(endpoint));
        server.service(
                path,
                service.decorate(
                        EncodingService.builder()
                                .encoderFactories(encoders)
                                // Its default leaves out protobuf, and JSON without a charset.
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
