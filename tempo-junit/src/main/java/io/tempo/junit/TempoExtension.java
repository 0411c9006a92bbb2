package io.tempo.junit;

import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Gives a test a Tempo to export spans to, and asserts on them with TraceQL.
 *
 * <pre>{@code
 * @RegisterExtension static final TempoExtension tempo = TempoExtension.create();
 *
 * tempo.assertThat("{ name = \"POST /checkout\" } >> { kind = client }").hasTraces(1);
 * }</pre>
 *
 * <p>A test sees only the spans that start and arrive while it runs, its {@code @BeforeEach}
 * methods included. Any thread may call the methods, but tests that run at the same time see each
 * other's spans.
 */
public final class TempoExtension implements BeforeAllCallback, BeforeEachCallback {

    private final Supplier<TempoConnection> connection;

    /** The current test's scope; null until JUnit calls the extension. */
    private volatile TestScope scope;

    private TempoExtension(Supplier<TempoConnection> connection) {
        this.connection = connection;
    }

    /**
     * Uses a Tempo in a child process, which all test classes of this JVM share and which ends with
     * it. The process starts on first use and needs a Java 25 on the machine; without one, that use
     * throws an {@link IllegalStateException}.
     */
    public static TempoExtension create() {
        return new TempoExtension(ChildServer::shared);
    }

    /**
     * Uses a running Tempo that receives OTLP on the standard ports of the same host.
     *
     * @param api the URL of Tempo's HTTP API, such as {@code http://localhost:3200}
     */
    public static TempoExtension connect(URI api) {
        String host = api.getScheme() + "://" + api.getHost();
        return connect(api, URI.create(host + ":4318"), URI.create(host + ":4317"));
    }

    /** Uses a running Tempo with other ports, such as the mapped ports of a container. */
    public static TempoExtension connect(URI api, URI otlpHttp, URI otlpGrpc) {
        TempoConnection running = new TempoConnection(api, otlpHttp, otlpGrpc);
        return new TempoExtension(() -> running);
    }

    /** The address of the web UI and the HTTP API. */
    public URI uri() {
        return connection.get().api();
    }

    /** The endpoint for an OTLP/HTTP span exporter, including {@code /v1/traces}. */
    public String otlpHttpEndpoint() {
        return connection.get().otlpHttp() + "/v1/traces";
    }

    /** The endpoint for an OTLP/gRPC span exporter, such as {@code http://localhost:4317}. */
    public String otlpGrpcEndpoint() {
        return connection.get().otlpGrpc().toString();
    }

    /**
     * Environment variables that make an OpenTelemetry SDK or agent send all spans here within a
     * tenth of a second, and no metrics or logs. Database spans get both the stable keys, such as
     * {@code db.system.name}, and the older ones.
     */
    public Map<String, String> environment() {
        return Map.of(
                "OTEL_TRACES_EXPORTER",
                "otlp",
                "OTEL_EXPORTER_OTLP_PROTOCOL",
                "http/protobuf",
                "OTEL_EXPORTER_OTLP_ENDPOINT",
                connection.get().otlpHttp().toString(),
                "OTEL_TRACES_SAMPLER",
                "always_on",
                "OTEL_BSP_SCHEDULE_DELAY",
                "100",
                "OTEL_SEMCONV_STABILITY_OPT_IN",
                "database/dup",
                "OTEL_METRICS_EXPORTER",
                "none",
                "OTEL_LOGS_EXPORTER",
                "none");
    }

    /**
     * Begins an assertion on the traces that a TraceQL search finds.
     *
     * @throws IllegalArgumentException if the query is invalid, with the position and the cause
     * @throws IllegalStateException if the extension is not registered
     */
    public TraceAssert assertThat(String query) {
        TestScope current = scope();
        search(current, query);
        return new TraceAssert(current, query);
    }

    /**
     * The traces that match now, newest first. Does not wait.
     *
     * @throws IllegalArgumentException if the query is invalid
     * @throws IllegalStateException if the extension is not registered
     */
    public List<Trace> traces(String query) {
        TestScope current = scope();
        return search(current, query).stream().map(current::trace).toList();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        // Starts the server before @BeforeAll methods, whose spans belong to no test.
        scope = new TestScope(connection.get());
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        scope = new TestScope(connection.get());
    }

    private TestScope scope() {
        TestScope current = scope;
        if (current == null) {
            throw new IllegalStateException(
                    "the extension is not registered: annotate the field with"
                            + " @RegisterExtension");
        }
        return current;
    }

    private static List<String> search(TestScope scope, String query) {
        if (query.isBlank()) {
            throw new IllegalArgumentException("the query is empty; { } matches all spans");
        }
        try {
            return scope.search(query);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid query " + query + ": " + e.getMessage(), e);
        }
    }
}
