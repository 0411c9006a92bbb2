package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceConfig;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.Target;
import io.tempo.core.files.FileTrees;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.core.testing.TestIssuer;
import io.tempo.integration.DistributedConfig;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Calls every route and gRPC method of every target with every kind of token. */
@Timeout(300)
final class AccessTest {

    private static final String INTERNAL = "the-secret-of-the-components";
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String SPAN =
            """
            {"resourceSpans": [{"scopeSpans": [{"spans": [{
              "traceId": "%1$s", "spanId": "b7ad6b7169203331", "name": "pay",
              "startTimeUnixNano": "%2$d000000000", "endTimeUnixNano": "%2$d500000000"}]}]}]}
            """
                    .formatted(TRACE, Instant.now().getEpochSecond());

    private static final String LOG =
            """
            {"resourceLogs": [{"scopeLogs": [{"logRecords": [{
              "traceId": "%s", "spanId": "b7ad6b7169203331",
              "attributes": [{"key": "exception.type", "value": {"stringValue": "Declined"}}]}]}]}]}
            """
                    .formatted(TRACE);

    /**
     * The required access of each route outside the receivers, by the first pattern that matches
     * its method and path. This is independent of what the route declares, and a new route has to
     * be added here.
     */
    private static final List<Map.Entry<String, RoutePermission>> POLICY =
            List.of(
                    Map.entry(
                            "\\w+ /(ready|status/version|grpc.health.v1.Health/Check)",
                            RoutePermission.OPEN),
                    Map.entry("\\w+ /(ui|ui/|ui/x|)|DELETE /ui/session", RoutePermission.OPEN),
                    Map.entry("GET /.well-known/oauth-protected-resource.*", RoutePermission.OPEN),
                    Map.entry("GET /metrics", RoutePermission.METRICS),
                    Map.entry(
                            "POST /(api/redactions|.*/SubmitRedaction)",
                            RoutePermission.PERMANENT_DELETION),
                    Map.entry("GET /api/redactions.*", RoutePermission.ADMIN),
                    Map.entry("(POST|PATCH|DELETE) /api/overrides", RoutePermission.ADMIN),
                    Map.entry("POST /api/pins/x", RoutePermission.ADMIN_OR_READ),
                    Map.entry("DELETE /api/pins/x", RoutePermission.UNPIN),
                    Map.entry("GET /usage_metrics", RoutePermission.READ),
                    Map.entry("\\w+ /live-store/prepare-.*", RoutePermission.OPERATOR),
                    Map.entry("\\w+ /api/mcp", RoutePermission.MCP),
                    Map.entry(
                            "\\w+ /(api/|ui/|tempopb.StreamingQuerier/|generator/metrics).*",
                            RoutePermission.READ),
                    Map.entry("\\w+ /[\\w.]+\\.\\w+/\\w+", RoutePermission.INTERNAL),
                    Map.entry(
                            "\\w+ /(status.*|[\\w-]+/ring|partition-ring)",
                            RoutePermission.OPERATOR));

    private static final String GRPC = "/[\\w.]+\\.\\w+/\\w+";

    /** The paths that refuse unknown URL parameters. */
    private static final String STRICT = "/(api/(redactions|pins|overrides)|live-store/prepare-).*";

    /**
     * A kind of caller, who asks for the tenant {@code shop}.
     *
     * @param secret "" for none
     * @param known whether it is a valid token of a client
     */
    private record Caller(String name, String secret, boolean known, Set<RoutePermission> allowed) {

        String expected(RoutePermission access) {
            // By default, the role read may not pin.
            RoutePermission needed =
                    switch (access) {
                        case ADMIN_OR_READ, UNPIN, PERMANENT_DELETION -> RoutePermission.ADMIN;
                        default -> access;
                    };
            if (access == RoutePermission.OPEN || allowed.contains(needed)) {
                return "admitted";
            }
            return known && access != RoutePermission.INTERNAL ? "forbidden" : "unauthenticated";
        }
    }

    @TempDir private Path folder;
    @AutoClose private final TestIssuer issuer = new TestIssuer();
    private final Map<String, Caller> callers = new LinkedHashMap<>();
    private final StringBuilder tokens = new StringBuilder("tokens:\n");
    private final Map<String, TempoProcess> processes = new LinkedHashMap<>();
    private String auth;

    @BeforeEach
    void createTokens() throws IOException {
        create("writer", "shop", "write", RoutePermission.WRITE);
        create("reader", "shop", "read", RoutePermission.READ, RoutePermission.MCP);
        create("admin", "shop", "admin", RoutePermission.ADMIN);
        create(
                "grafana",
                "*",
                "read",
                RoutePermission.READ,
                RoutePermission.MCP,
                RoutePermission.METRICS);
        create("operator", "*", "admin", RoutePermission.ADMIN, RoutePermission.OPERATOR);
        create("stranger", "bank", "write,read,admin");
        create("expired", "*", "write,read,admin");
        tokens.insert(tokens.length() - 2, ", expires: 2020-01-01");
        add(new Caller("expired", secret("expired"), false, Set.of()));
        add(new Caller("nobody", "", false, Set.of()));
        add(new Caller("guesser", "tempo_guess", false, Set.of()));
        add(new Caller("component", INTERNAL, false, Set.of(RoutePermission.INTERNAL)));
        add(
                new Caller(
                        "person",
                        issuer.sign(issuer.claims()),
                        true,
                        Set.of(RoutePermission.READ, RoutePermission.MCP)));
        auth =
                "auth:\n  tokens_file: %s\n  internal_token: %s\n  oidc: {issuer: '%s', audience: tempo}"
                        .formatted(
                                Files.writeString(folder.resolve("tokens.yaml"), tokens),
                                INTERNAL,
                                issuer.url());
    }

    private void create(String name, String tenant, String roles, RoutePermission... allowed) {
        Outcome created =
                Outcome.of("token", "create", "--name", name, "--tenant", tenant, "--role", roles);
        List<String> lines = created.out().lines().toList();
        assertThat(lines).as(created.err()).hasSize(2);
        tokens.append(lines.get(1)).append('\n');
        add(new Caller(name, lines.get(0), true, Set.of(allowed)));
    }

    private void add(Caller caller) {
        callers.put(caller.name(), caller);
    }

    private String secret(String name) {
        return callers.get(name).secret();
    }

    @AfterEach
    void stop() {
        processes.values().parallelStream().forEach(TempoProcess::close);
    }

    private TempoProcess startAll(String yaml) throws Exception {
        return startAll(yaml, "");
    }

    private TempoProcess startAll(String yaml, String moreJaegerProtocols) throws Exception {
        String base =
                """
                server: {http_listen_address: localhost, http_listen_port: 0,
                  grpc_listen_address: localhost, grpc_listen_port: 0}
                overrides: {user_configurable_overrides: {enabled: true}}
                distributor:
                  exceptions_from_logs: true
                  usage: {cost_attribution: {enabled: true}}
                  receivers:
                    otlp: {protocols: {http: {endpoint: "localhost:0"}, grpc: {endpoint: "localhost:0"}}}
                    zipkin: {endpoint: "localhost:0"}
                    jaeger: {protocols: {%3$s thrift_http: {endpoint: "localhost:0"}, grpc: {endpoint: "localhost:0"}}}
                query_frontend: {mcp_server: {enabled: true}}
                live_store: {wal: {path: "%1$s/live-%2$d"}, shutdown_marker_dir: "%1$s/markers-%2$d"}
                storage: {trace: {backend: local, local: {path: "%1$s/blocks"}}}
                multitenancy_enabled: true
                """
                        .formatted(folder, processes.size(), moreJaegerProtocols);
        TempoProcess process =
                TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", base + yaml));
        processes.put("all-" + processes.size(), process);
        return process;
    }

    @Test
    void aSingleProcessIsClosed() throws Exception {
        TempoProcess tempo = startAll(auth);
        assertThat(walk(tempo))
                .containsAll(EnumSet.complementOf(EnumSet.of(RoutePermission.INTERNAL)));
        sendAndFind(tempo, tempo);

        String url = "--url=http://localhost:" + tempo.httpPort();
        assertThat(Outcome.of("query", "trace", TRACE, url, "--token", secret("reader")).out())
                .contains("pay");
        assertThat(Outcome.of("query", "trace", TRACE, url).err()).contains("401", "TEMPO_TOKEN");
        assertThat(Outcome.of("query", "trace", TRACE, url, "--token", "top\nsecret").err())
                .contains("line breaks")
                .doesNotContain("top");
        assertThat(Outcome.of("redact", TRACE, "--yes", url, "--token", secret("reader")).err())
                .contains("403", "token reader does not have the role admin");
        assertThat(Outcome.of("redact", TRACE, "--yes", url, "--token", secret("admin")).code())
                .isZero();
        assertThat(call(tempo.httpPort(), HttpMethod.GET, "/status", "operator", "").contentUtf8())
                .contains("internal_token")
                .doesNotContain(INTERNAL);
    }

    @Test
    @FullSuite
    void peersAreClosedAndStillWorkTogether() throws Exception {
        TempoProcess first = startAll(auth + "\npeers: {enabled: true}");
        TempoProcess second = startAll(auth + "\npeers: {enabled: true}");
        awaitAnswer(first, "/ready", "nobody");
        awaitAnswer(second, "/ready", "nobody");
        sendAndFind(first, second);
        awaitAnswer(first, "/api/traces/" + TRACE, "reader");
        Eventually.passes(
                "both replicas report",
                () ->
                        assertThat(
                                        call(
                                                        first.httpPort(),
                                                        HttpMethod.GET,
                                                        "/status/cluster",
                                                        "operator",
                                                        "")
                                                .contentUtf8())
                                .contains("\"httpPort\":" + second.httpPort()));
        for (TempoProcess peer : processes.values()) {
            assertThat(
                            call(peer.httpPort(), HttpMethod.GET, "/metrics", "grafana", "")
                                    .contentUtf8())
                    .contains("tempo_ready")
                    .doesNotContain("tempo_auth_refused_requests");
        }
        assertThat(walk(first)).contains(RoutePermission.INTERNAL);
    }

    @Test
    @ResourceLock(SharedBroker.LOCK)
    @FullSuite
    void everyComponentIsClosedAndTheyStillWorkTogether() throws Exception {
        S3TestServer s3 = S3TestServer.shared();
        DistributedConfig config =
                new DistributedConfig(folder, SharedBroker.get().address(), s3, s3.newBucket());
        config.environment().put("KAFKA_TOPIC", "access");
        for (Target target : EnumSet.complementOf(EnumSet.of(Target.ALL))) {
            if (target == Target.QUERIER) {
                config.frontend("localhost:" + processes.get("query-frontend").grpcPort());
            } else if (target == Target.BACKEND_WORKER) {
                config.scheduler("localhost:" + processes.get("backend-scheduler").grpcPort());
            }
            String yaml = auth + "\nmultitenancy_enabled: true";
            String logs = "distributor:\n  exceptions_from_logs: true";
            processes.put(
                    target.text(), TempoProcess.start(config.load(target.text(), yaml, logs)));
        }
        Set<RoutePermission> seen = EnumSet.noneOf(RoutePermission.class);
        for (TempoProcess process : processes.values()) {
            awaitAnswer(process, "/ready", "nobody");
        }
        for (TempoProcess process : processes.values()) {
            seen.addAll(walk(process));
        }
        assertThat(seen)
                .contains(
                        RoutePermission.INTERNAL,
                        RoutePermission.WRITE,
                        RoutePermission.READ,
                        RoutePermission.ADMIN);
        sendAndFind(processes.get("distributor"), processes.get("query-frontend"));
    }

    @Test
    @FullSuite
    void metricsNeedATokenAndAKeyTurnsRedactionOff() throws Exception {
        int port = startAll(auth + "\nredaction_enabled: false").httpPort();
        assertThat(call(port, HttpMethod.GET, "/metrics", "nobody", "").status().code())
                .isEqualTo(401);
        assertThat(call(port, HttpMethod.GET, "/metrics", "reader", "").status().code())
                .isEqualTo(403);
        assertThat(call(port, HttpMethod.GET, "/metrics", "grafana", "").contentUtf8())
                .contains("tempo_auth_refused_requests_total{reason=\"token\"} 1")
                .contains("tempo_auth_tokens_last_reload_successful 1");
        AggregatedHttpResponse refused =
                call(port, HttpMethod.POST, "/api/redactions", "admin", "{\"query\": \"{}\"}");
        assertThat(refused.status().code()).isEqualTo(403);
        assertThat(refused.contentUtf8()).contains("redaction_enabled");
        assertThat(call(port, HttpMethod.GET, "/api/redactions", "admin", "").contentUtf8())
                .isEqualTo("{\"redactions\":[]}");
    }

    @Test
    void withoutTokensOnlyLocalClientsRedactUnlessTheKeyIsSet() throws Exception {
        TempoProcess tempo = startAll("");
        assertThat(redactions(tempo, "x-unrelated", "1")).containsOnly("admitted");
        assertThat(redactions(tempo, "x-forwarded-for", "192.0.2.7")).containsOnly("forbidden");
        assertThat(redactions(tempo, ":authority", "tempo.example")).containsOnly("forbidden");
        RequestHeaders forwarded =
                RequestHeaders.of(HttpMethod.POST, "/api/redactions", "via", "1.1 proxy");
        assertThat(client(tempo.httpPort()).blocking().execute(forwarded).contentUtf8())
                .contains("auth.tokens_file", "redaction_enabled: true");

        assertThat(redactions(startAll("redaction_enabled: true"), "x-forwarded-for", "192.0.2.7"))
                .containsOnly("admitted");
    }

    @Test
    void administrativeRoutesRefuseUnknownParametersAndNoOthersDo() throws Exception {
        TempoProcess tempo = startAll("");
        List<String> refusing = new ArrayList<>();
        forEachHttpRoute(
                tempo,
                (client, request, route) -> {
                    String name = request.method() + " " + request.path();
                    String path = request.path();
                    AggregatedHttpResponse response =
                            client.blocking().execute(request.path(path + "?dryRun=true").build());
                    boolean refuses =
                            response.status().code() == 400
                                    && response.contentUtf8()
                                            .contains("unknown URL parameter \"dryRun\"");
                    assertThat(refuses).as(name).isEqualTo(path.matches(STRICT));
                    if (refuses) {
                        refusing.add(name);
                    } else {
                        assertThat(RoutePermission.of(route).orElseThrow())
                                .as(name)
                                .isNotIn(
                                        RoutePermission.ADMIN,
                                        RoutePermission.ADMIN_OR_READ,
                                        RoutePermission.UNPIN,
                                        RoutePermission.PERMANENT_DELETION);
                    }
                });
        assertThat(refusing)
                .contains(
                        "POST /api/redactions",
                        "DELETE /api/pins/x",
                        "DELETE /api/overrides",
                        "POST /live-store/prepare-downscale");
    }

    @Test
    void refusedParameterSaysWhereItBelongsAndTemposOwnAreAccepted() throws Exception {
        int port = startAll(auth).httpPort();
        Map.of(
                        "POST /api/redactions?dryRun=true", "belong in the JSON body",
                        "POST /api/redactions?dryRun", "belong in the JSON body",
                        "POST /api/redactions?start=1&end=2", "belong in the JSON body",
                        "POST /api/redactions?tenant=bank", "the header X-Scope-OrgID",
                        "POST /api/pins/1?note=x", "a note belongs in the JSON body",
                        "DELETE /api/pins/1?force=true&force=false", "repeated URL parameter",
                        "DELETE /api/overrides?scope=forwarders", "limits belong in the JSON body")
                .forEach((request, advice) -> {
                    String[] parts = request.split(" ", 2);
                    AggregatedHttpResponse response =
                            call(
                                    port,
                                    HttpMethod.valueOf(parts[0]),
                                    parts[1],
                                    "admin",
                                    "{\"query\": \"{ }\"}");
                    assertThat(response.status().code()).as(request).isEqualTo(400);
                    assertThat(response.contentUtf8()).as(request).contains(advice);
                });
        assertThat(call(port, HttpMethod.GET, "/api/redactions", "admin", "").contentUtf8())
                .isEqualTo("{\"redactions\":[]}");

        String patch = "/api/overrides?skip-conflicting-overrides-check=true";
        assertThat(
                        call(port, HttpMethod.PATCH, patch, "admin", "{\"forwarders\": []}")
                                .status()
                                .code())
                .isEqualTo(200);
        assertThat(
                        call(port, HttpMethod.GET, "/api/overrides?scope=merged", "reader", "")
                                .status()
                                .code())
                .isEqualTo(200);
    }

    /** Every route gets the request of a redaction and of a forced unpinning, from afar. */
    @Test
    void onlyRoutesThatDeclareItDeletePermanently() throws Exception {
        TempoProcess first = startAll("");
        RequestHeadersBuilder push = ofShop(HttpMethod.POST, "/v1/traces");
        client(first.otlpHttpPort()).blocking().execute(push.build(), SPAN);
        client(first.httpPort())
                .blocking()
                .execute(ofShop(HttpMethod.POST, "/api/pins/" + TRACE).build());
        first.close();
        FileTrees.delete(folder.resolve("blocks/shop"));
        TempoProcess tempo = startAll("");

        Set<String> refused = new HashSet<>();
        Set<String> declared = new HashSet<>();
        forEachHttpRoute(
                tempo,
                (client, request, route) -> {
                    String path = request.path().replace("/x", "/" + TRACE);
                    String name = request.method() + " " + path;
                    RoutePermission access = RoutePermission.of(route).orElseThrow();
                    if (access == RoutePermission.PERMANENT_DELETION
                            || access == RoutePermission.UNPIN) {
                        declared.add(name);
                    }
                    request.add("x-forwarded-for", "192.0.2.7");
                    for (String query : List.of("", "?force=true")) {
                        AggregatedHttpResponse response =
                                client.blocking()
                                        .execute(
                                                request.path(path + query).build(),
                                                "{\"traceIds\": [\"" + TRACE + "\"]}");
                        if (response.status().code() == 403) {
                            refused.add(name);
                        }
                    }
                });

        assertThat(refused)
                .isEqualTo(declared)
                .containsOnly("POST /api/redactions", "DELETE /api/pins/" + TRACE);
        BlockingWebClient local = client(tempo.httpPort()).blocking();
        assertThat(
                        local.execute(ofShop(HttpMethod.GET, "/api/traces/" + TRACE).build())
                                .contentUtf8())
                .contains("pay");
        assertThat(local.execute(ofShop(HttpMethod.GET, "/api/redactions").build()).contentUtf8())
                .isEqualTo("{\"redactions\":[]}");
    }

    private interface RouteCheck {
        void run(WebClient client, RequestHeadersBuilder request, ServiceConfig route);
    }

    /** Runs a check for each method of each route, other than those of gRPC. */
    private static void forEachHttpRoute(TempoProcess process, RouteCheck check) {
        for (Server server : process.servers()) {
            WebClient client = client(server.activeLocalPort());
            for (ServiceConfig route : server.serviceConfigs()) {
                String path = examplePath(route.route().patternString());
                if (!path.matches(GRPC)) {
                    methods(route, false)
                            .forEach(method -> check.run(client, ofShop(method, path), route));
                }
            }
        }
    }

    private static RequestHeadersBuilder ofShop(HttpMethod method, String path) {
        return RequestHeaders.builder(method, path)
                .add("x-scope-orgid", "shop")
                .add("content-type", "application/json");
    }

    /** The outcomes of an empty redaction over HTTP, and over gRPC on both ports. */
    private static List<String> redactions(TempoProcess tempo, String header, String value) {
        RequestHeadersBuilder request =
                RequestHeaders.builder(HttpMethod.POST, "/api/redactions")
                        .add("x-scope-orgid", "shop")
                        .add(header, value);
        RequestHeaders http = request.build();
        RequestHeaders grpc =
                request.path("/tempopb.BackendScheduler/SubmitRedaction")
                        .add("content-type", "application/grpc")
                        .build();
        return List.of(
                outcome(client(tempo.httpPort()), http),
                outcome(client(tempo.httpPort()), grpc),
                outcome(client(tempo.grpcPort()), grpc));
    }

    @Test
    void grafanaReadsNoPageAboutAllTenants() throws Exception {
        WebClient client = client(startAll("").httpPort());
        for (String path :
                List.of(
                        "/status/cluster",
                        "/status/ingest",
                        "/status/overrides",
                        "/metrics",
                        "/usage_metrics")) {
            RequestHeadersBuilder request =
                    RequestHeaders.builder(HttpMethod.GET, path).add("x-scope-orgid", "shop");
            assertThat(outcome(client, request.build())).as(path).isEqualTo("admitted");
            assertThat(outcome(client, request.add("user-agent", "Grafana/12.3.0").build()))
                    .as(path)
                    .isEqualTo("forbidden");
        }
    }

    @Test
    void anIncompleteConfigurationDoesNotStartOpen() {
        assertThatThrownBy(() -> startAll(auth, "thrift_compact: {endpoint: 'localhost:0'},"))
                .hasMessageContaining("thrift_compact.tenant is required");
        assertThatThrownBy(() -> startAll("auth: {tokens_file: ''}"))
                .hasMessageContaining("auth: expected tokens_file or oidc");
        assertThatThrownBy(() -> startAll("auth: {tokens_file: " + folder.resolve("none") + "}"))
                .hasMessageContainingAll("auth.tokens_file", "no such file");
        assertThatThrownBy(() -> startAll("auth: {oidc: {issuer: login, audience: a}}"))
                .hasMessageContaining("auth.oidc.issuer: expected an address");
        assertThatThrownBy(() ->
                        startAll(auth.replace(INTERNAL, "''") + "\ntarget: backend-scheduler"))
                .hasMessageContaining("auth.internal_token: is required");
    }

    /** No request names its tenant: each token has only one. */
    private void sendAndFind(TempoProcess receiver, TempoProcess frontend) {
        AggregatedHttpResponse logged =
                call(receiver.otlpHttpPort(), HttpMethod.POST, "/v1/logs", "writer", LOG);
        assertThat(logged.status().code()).as(logged.contentUtf8()).isEqualTo(200);
        AggregatedHttpResponse sent =
                call(receiver.otlpHttpPort(), HttpMethod.POST, "/v1/traces", "writer", SPAN);
        assertThat(sent.status().code()).as(sent.contentUtf8()).isEqualTo(200);
        String path = "/api/traces/" + TRACE;
        awaitAnswer(frontend, path, "person");
        String cause = "/api/v2/traces/" + TRACE + "/cause";
        Eventually.value(
                "the logged exception is an error of its span",
                () -> call(frontend.httpPort(), HttpMethod.GET, cause, "person", "").contentUtf8(),
                answer -> answer.contains("Declined"));
        assertThat(call(frontend.httpPort(), HttpMethod.GET, path, "stranger", "").status().code())
                .isEqualTo(404);
    }

    private void awaitAnswer(TempoProcess process, String path, String caller) {
        Eventually.passes(
                path + " answers 200",
                () -> {
                    var answer = call(process.httpPort(), HttpMethod.GET, path, caller, "");
                    assertThat(answer.status().code()).as(answer.contentUtf8()).isEqualTo(200);
                });
    }

    private AggregatedHttpResponse call(
            int port, HttpMethod method, String path, String caller, String json) {
        RequestHeadersBuilder request = request(method, path, callers.get(caller));
        return client(port)
                .blocking()
                .execute(request.add("content-type", "application/json").build(), json);
    }

    private static WebClient client(int port) {
        return WebClient.builder("h2c://127.0.0.1:" + port).responseTimeoutMillis(60_000).build();
    }

    private static RequestHeadersBuilder request(HttpMethod method, String path, Caller caller) {
        RequestHeadersBuilder request = RequestHeaders.builder(method, path);
        return caller.secret().isEmpty()
                ? request
                : request.add("authorization", "Bearer " + caller.secret());
    }

    /** Checks all routes of a process; returns the requirements that they have. */
    private Set<RoutePermission> walk(TempoProcess process) {
        Set<RoutePermission> seen = EnumSet.noneOf(RoutePermission.class);
        List<String> wrong = new ArrayList<>();
        for (Server server : process.servers()) {
            int port = server.activeLocalPort();
            boolean receiver = port != process.httpPort() && port != process.grpcPort();
            WebClient client = client(port);
            for (ServiceConfig route : server.serviceConfigs()) {
                if (receiver
                        && RoutePermission.of(route).equals(Optional.of(RoutePermission.OPEN))) {
                    assertThat(route.route().patternString()).isEqualTo("/*");
                    assertThat(call(port, HttpMethod.POST, "/x", "nobody", SPAN).status().code())
                            .isEqualTo(404);
                    continue;
                }
                String path = examplePath(route.route().patternString());
                boolean grpc = path.matches(GRPC);
                String query = grpc || path.matches(STRICT) ? "" : "?start=x";
                for (HttpMethod method : methods(route, grpc)) {
                    RoutePermission access =
                            receiver ? RoutePermission.WRITE : required(method + " " + path);
                    assertThat(RoutePermission.of(route))
                            .as("%s %s", method, path)
                            .contains(access);
                    seen.add(access);
                    for (String type : grpc ? List.of("grpc", "grpc-web") : List.of("json")) {
                        for (Caller caller : callers.values()) {
                            // The malformed parameter makes admitted queries end at once.
                            String outcome =
                                    outcome(
                                            client,
                                            request(method, path + query, caller)
                                                    .add("content-type", "application/" + type)
                                                    .add("x-scope-orgid", "shop")
                                                    .build());
                            if (!outcome.equals(caller.expected(access))) {
                                wrong.add(
                                        "%s %s (%s): %s is %s"
                                                .formatted(
                                                        method,
                                                        path,
                                                        type,
                                                        caller.name(),
                                                        outcome));
                            }
                        }
                    }
                }
            }
        }
        assertThat(wrong).isEmpty();
        return seen;
    }

    private static Set<HttpMethod> methods(ServiceConfig route, boolean grpc) {
        Set<HttpMethod> methods = route.route().methods();
        boolean any = methods.containsAll(HttpMethod.knownMethods());
        return grpc || any ? Set.of(HttpMethod.POST) : methods;
    }

    private static RoutePermission required(String route) {
        return POLICY.stream()
                .filter(rule -> route.matches(rule.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElseThrow(() -> new AssertionError(route + " is not in the policy"));
    }

    private static String examplePath(String pattern) {
        return pattern.replaceAll("\\(\\?<\\w+>[^)]*\\)|:\\w+", "x").replaceAll("[\\^$*]", "");
    }

    /** Reads only the headers, since an admitted call may be a stream. */
    private static String outcome(WebClient client, RequestHeaders request) {
        HttpResponse response = client.execute(request);
        ResponseHeaders headers = response.split().headers().join();
        response.abort();
        String grpcStatus = headers.get("grpc-status", "");
        if (headers.status().code() == 401 || grpcStatus.equals("16")) {
            return "unauthenticated";
        }
        return headers.status().code() == 403 || grpcStatus.equals("7") ? "forbidden" : "admitted";
    }

    @Test
    @FullSuite
    void aClientOfMcpFindsTheIssuer() throws Exception {
        int port = startAll(auth).httpPort();
        String path = "/.well-known/oauth-protected-resource/api/mcp";

        assertThat(
                        call(port, HttpMethod.POST, "/api/mcp", "nobody", "")
                                .headers()
                                .get("www-authenticate"))
                .contains("resource_metadata=\"http://", port + path);
        assertThat(call(port, HttpMethod.GET, path, "nobody", "").contentUtf8())
                .contains(issuer.url(), port + "/api/mcp");
    }
}
