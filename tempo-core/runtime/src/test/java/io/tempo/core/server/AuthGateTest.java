package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpRequestWriter;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.auth.AuthToken;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.tempo.core.auth.Authenticator;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.auth.TokenSecrets;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.TestConfigLoader;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.testing.TestIssuer;
import io.tempo.core.testing.TestServers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** One route for each {@link RoutePermission}, which answers with its caller and tenants. */
class AuthGateTest {

    private static final String OTHER_SITE = "origin: https://other.example";

    private static final HttpService ECHO =
            (ctx, request) -> {
                Requester requester = Requester.of(ctx);
                try {
                    String named = ctx.queryParam("tenant");
                    return HttpResponse.of(
                            "%s %s",
                            requester.caller(),
                            named == null ? requester.tenants() : requester.tenantOr(named));
                } catch (RequestException e) {
                    return ErrorResponses.answer(request.headers(), e);
                }
            };

    @TempDir private Path folder;
    @AutoClose private Authenticator tokens;
    private Server server;
    private AuthGate gate;
    private volatile Channel lastConnection;

    /** Starts on localhost; the secret of each token is its name. */
    private void start(String yaml) throws IOException {
        StringBuilder list = new StringBuilder("tokens:\n");
        for (String token : List.of("shop [shop]", "both [shop,bank]", "all ['*']")) {
            String[] parts = token.split(" ", 2);
            list.append(
                    "- {name: %s, sha256: %s, tenants: %s, roles: [read, write]}\n"
                            .formatted(parts[0], TokenSecrets.sha256(parts[0]), parts[1]));
        }
        list.append(
                "- {name: ops, sha256: %s, tenants: [single-tenant], roles: [admin]}\n"
                        .formatted(TokenSecrets.sha256("ops")));
        Path file = Files.writeString(folder.resolve("tokens.yaml"), list);
        Config config =
                TestConfigLoader.loadYaml("test.yaml", yaml.replace("FILE", file.toString()))
                        .config();
        tokens =
                config.auth()
                        .map(a ->
                                // As an issuer may, the file names any tenants.
                                Authenticator.start(
                                        a, true, Clock.systemUTC(), new SimpleMeterRegistry()))
                        .orElse(null);
        gate =
                new AuthGate(
                        new AuthGate.Rules(
                                config.multitenancyEnabled(),
                                config.server().allowedHosts(),
                                Optional.ofNullable(tokens),
                                config.auth().isPresent()
                                        ? InternalToken.of(config.auth().get())
                                        : InternalToken.NONE,
                                config.auth().map(AuthConfig::protectMetrics).orElse(false),
                                config.redactionEnabled()),
                        new SimpleMeterRegistry());
        ServerBuilder builder =
                ServerDefaults.builder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        ListenerTls.NONE,
                        gate,
                        Duration.ZERO);
        for (RoutePermission access : RoutePermission.values()) {
            builder.service("/" + access, access.apply(ECHO));
        }
        builder.gracefulShutdownTimeout(Duration.ZERO, Duration.ZERO)
                .connectionDrainDuration(Duration.ZERO);
        builder.childChannelPipelineCustomizer(pipeline -> lastConnection = pipeline.channel());
        server = builder.decorator(CorsDecorator.forQueries(config.queryFrontend().cors())).build();
        ServerDefaults.start(server);
    }

    @Test
    void onlyACallOfAComponentEnforcesTheKeepalive() throws IOException {
        start("");
        BlockingWebClient client =
                BlockingWebClient.of("h2c://127.0.0.1:" + server.activeLocalPort());
        client.get("/READ");
        assertThat(Keepalive.isEnforced(lastConnection)).isFalse();
        client.get("/INTERNAL");
        assertThat(Keepalive.isEnforced(lastConnection)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void theHeadersOfAUserInManyGroupsAreAccepted(String protocol) throws IOException {
        startWithTokens();
        String large = "x".repeat(64 << 10);
        AggregatedHttpResponse answer =
                BlockingWebClient.of(protocol + "://127.0.0.1:" + server.activeLocalPort())
                        .prepare()
                        .get("/" + RoutePermission.WRITE)
                        .header("authorization", "Bearer shop")
                        .header("x-id-token", large)
                        .header("cookie", "_oauth2_proxy=" + large)
                        .execute();
        assertThat(answer.contentUtf8()).isEqualTo("shop [shop]");
    }

    private void startWithTokens() throws IOException {
        start("{multitenancy_enabled: true, auth: {tokens_file: FILE}}");
    }

    @AfterEach
    void stop() {
        server.stop().join();
    }

    private WebClient client() {
        return WebClient.of("h1c://127.0.0.1:" + server.activeLocalPort());
    }

    private AggregatedHttpResponse send(HttpMethod method, String path, String... headers) {
        RequestHeadersBuilder request = RequestHeaders.builder(method, "/" + path);
        for (String header : headers) {
            String[] parts = header.split(": ", 2);
            request.add(parts[0].equals("host") ? ":authority" : parts[0], parts[1]);
        }
        return client().blocking().execute(request.build());
    }

    /** Status and body. */
    private String post(Object path, String... headers) {
        AggregatedHttpResponse response = send(HttpMethod.POST, path.toString(), headers);
        return response.status().code() + " " + response.contentUtf8().strip();
    }

    private static String bearer(String secret) {
        return "authorization: Bearer " + secret;
    }

    @Test
    void aRouteWithoutAccessDoesNotStart() {
        server = TestServers.builder().service("/forgotten", ECHO).build();
        assertThatThrownBy(() -> ServerDefaults.start(server))
                .hasMessage("route /forgotten declares no access");
    }

    @Test
    void aTokenComesAsBearerAsPasswordOrAsCookieOfTheSameOrigin() throws IOException {
        startWithTokens();
        String basic = "authorization: " + AuthToken.ofBasic("anyone", "shop").asHeaderValue();
        String cookie = "cookie: a=b; tempo_token=shop";
        for (String header :
                List.of(bearer("shop"), "authorization: bearer  shop", basic, cookie)) {
            assertThat(post(RoutePermission.READ, header)).isEqualTo("200 shop [shop]");
        }
        assertThat(post(RoutePermission.READ, cookie, "sec-fetch-site: same-site"))
                .startsWith("401");
        assertThat(post(RoutePermission.READ, cookie, "origin: http://proxy.example"))
                .startsWith("401")
                .contains("server.allowed_hosts");
        assertThat(post(RoutePermission.READ, cookie, bearer("wrong")))
                .isEqualTo("401 invalid token");
        for (String header :
                List.of(
                        "authorization: Basic !",
                        "authorization: Bearer",
                        "cookie: tempo_token=%")) {
            assertThat(post("READ?access_token=shop", header))
                    .startsWith("401 a token is required");
        }
    }

    @Test
    void everyNamedTenantMustBeTheTokensOwn() throws IOException {
        startWithTokens();
        assertThat(post(RoutePermission.READ, bearer("both"), "x-scope-orgid: shop|bank"))
                .isEqualTo("200 both [bank, shop]");
        for (String other : List.of("bank", "shop|bank", "bank:a=b", "*", "Shop")) {
            assertThat(post(RoutePermission.READ, bearer("shop"), "x-scope-orgid: " + other))
                    .startsWith("403 token shop is not valid for tenant");
        }
        assertThat(
                        post(
                                RoutePermission.WRITE,
                                bearer("shop"),
                                "x-scope-orgid: shop",
                                "x-scope-orgid: bank"))
                .startsWith("403");
        assertThat(post("READ?tenant=bank", bearer("shop"))).startsWith("403");
        assertThat(post("READ?tenant=bank", bearer("all"))).isEqualTo("200 all bank");
        assertThat(post(RoutePermission.READ, bearer("shop"), "x-scope-orgid: a/b"))
                .startsWith("400");
        assertThat(post(RoutePermission.READ, bearer("all"))).isEqualTo("401 no org id");
        assertThat(post(RoutePermission.WRITE, bearer("both"))).isEqualTo("503 no org id");
    }

    @Test
    void withoutMultitenancyATokenMustBeValidForTheSingleTenant() throws IOException {
        start("auth: {tokens_file: FILE}");
        assertThat(post(RoutePermission.READ, bearer("all"), "x-scope-orgid: shop"))
                .isEqualTo("200 all [single-tenant]");
        assertThat(post(RoutePermission.WRITE, bearer("shop")))
                .startsWith("403")
                .contains("multitenancy");
        assertThat(post(RoutePermission.INTERNAL, bearer("all"))).startsWith("401");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTenantsAdminOperatesTheProcessOnlyWithoutMultitenancy(boolean multitenancy)
            throws IOException {
        start("{multitenancy_enabled: %s, auth: {tokens_file: FILE}}".formatted(multitenancy));
        assertThat(post(RoutePermission.OPERATOR, bearer("ops")))
                .startsWith(multitenancy ? "403" : "200");
    }

    @Test
    void onlyTheInternalTokenAdmitsACallOfAComponent() throws IOException {
        start("auth: {internal_token: '0123456789abcdef'}");

        assertThat(post(RoutePermission.INTERNAL)).startsWith("401");
        assertThat(post(RoutePermission.INTERNAL, bearer("fedcba9876543210"))).startsWith("401");
        assertThat(post(RoutePermission.INTERNAL, bearer("0123456789abcdef"))).startsWith("200");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void metricsNeedATokenOnlyIfTheyAreProtected(boolean isProtected) throws IOException {
        start("auth: {tokens_file: FILE, protect_metrics: %s}".formatted(isProtected));

        assertThat(post(RoutePermission.METRICS))
                .matches(isProtected ? "(?s)401 .*role read.*auth.protect_metrics.*" : "200.*");
    }

    /** A sender drops its spans after a 401, and retries after a 503. */
    @Test
    void aTokenThatCannotBeCheckedIsATemporaryFailure() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.setDown(true);
            start("auth: {oidc: {issuer: '%s', audience: tempo}}".formatted(issuer.url()));

            assertThat(post(RoutePermission.WRITE, bearer(issuer.sign(issuer.claims()))))
                    .startsWith("503");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void grafanaReadsPagesAboutTheProcessOnlyWithoutMultitenancy(boolean multitenancy)
            throws IOException {
        start("multitenancy_enabled: " + multitenancy);

        String tenant = "x-scope-orgid: shop";
        for (String page : List.of("OPERATOR", "METRICS")) {
            assertThat(
                            send(HttpMethod.GET, page, tenant, "user-agent: Grafana/12.3.0")
                                    .status()
                                    .code())
                    .isEqualTo(multitenancy ? 403 : 200);
            for (String scraper : List.of("Prometheus/3.1.0", "GrafanaAgent/v0.44.2")) {
                assertThat(
                                send(HttpMethod.GET, page, tenant, "user-agent: " + scraper)
                                        .status()
                                        .code())
                        .isEqualTo(200);
            }
        }
        assertThat(
                        send(HttpMethod.GET, "READ", tenant, "user-agent: Grafana/12.3.0")
                                .status()
                                .code())
                .isEqualTo(200);
    }

    @Test
    void grafanaMayNotReadAnAdminRoute() throws IOException {
        start("{}");

        assertThat(send(HttpMethod.GET, "ADMIN", "x-grafana-org-id: 1").status().code())
                .isEqualTo(403);
    }

    @Test
    void refusedSendersAreCountedButBrowsersAreNot() throws IOException {
        startWithTokens();
        assertThat(post(RoutePermission.READ)).startsWith("401");
        assertThat(gate.refusedSenders()).isEmpty();
        assertThat(client().blocking().post("/WRITE", "spans").status().code()).isEqualTo(401);
        assertThat(post(RoutePermission.WRITE, "authorization: Bearer wrong")).startsWith("401");
        assertThat(gate.refusedSenders().orElseThrow().requests()).isEqualTo(2);
        assertThat(OutcomeCounter.ofPushes(gate.metrics()).counts().failed())
                .as("a request without a body is a health check")
                .isOne();
    }

    @Test
    void aRefusalDoesNotWaitForTheBody() throws IOException {
        startWithTokens();
        HttpRequestWriter endless = HttpRequest.streaming(HttpMethod.POST, "/WRITE");
        assertThat(client().execute(endless).aggregate().join().status().code()).isEqualTo(401);
        endless.abort();
    }

    @Test
    void grafanasForwardedIdentityIsAccepted() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            start(
                    "{multitenancy_enabled: true, auth: {oidc: {issuer: '%s', audience: tempo}}}"
                            .formatted(issuer.url()));
            String jwt = issuer.sign(issuer.claims());
            assertThat(post(RoutePermission.READ, bearer("opaque"), "x-id-token: " + jwt))
                    .isEqualTo("200 ada [shop]");
            assertThat(post(RoutePermission.WRITE, bearer(jwt))).startsWith("403");
        }
    }

    @Test
    void theRolesOfAMappingApplyToItsTenantsOnly() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            start(
                    """
                    multitenancy_enabled: true
                    auth:
                      oidc:
                        issuer: '%s'
                        audience: tempo
                        mappings:
                          - {claim: sub, values: [ada], tenants: ['*'], roles: [read]}
                          - {claim: sub, values: [ada], tenants: [bank], roles: [admin]}
                    """
                            .formatted(issuer.url()));
            String ada = bearer(issuer.sign(issuer.claims()));
            assertThat(post(RoutePermission.READ, ada, "x-scope-orgid: zoo"))
                    .isEqualTo("200 ada [zoo]");
            assertThat(post(RoutePermission.ADMIN, ada)).isEqualTo("200 ada [bank]");
            assertThat(post(RoutePermission.OPERATOR, ada)).startsWith("403");
            assertThat(post(RoutePermission.ADMIN, ada, "x-scope-orgid: shop"))
                    .startsWith("403 token ada is not valid for tenant shop: it has")
                    .contains("roles [admin] for tenants [bank]", "tenants is [shop]");

            // After a 503 for a missing tenant, a collector would retry for ever.
            String nowhere =
                    issuer.sign(issuer.claims().claim("tenants", "a/b").claim("roles", "write"));
            assertThat(post(RoutePermission.WRITE, bearer(nowhere)))
                    .startsWith("403 token ada is not valid for any tenant");
        }
    }

    @Test
    void pagesOfOtherOriginsChangeNothing() throws IOException {
        start("server: {allowed_hosts: [tempo.example]}");
        String own = "origin: http://127.0.0.1:" + server.activeLocalPort();
        for (RoutePermission access :
                List.of(
                        RoutePermission.WRITE,
                        RoutePermission.MCP,
                        RoutePermission.ADMIN,
                        RoutePermission.PERMANENT_DELETION,
                        RoutePermission.UNPIN,
                        RoutePermission.OPERATOR,
                        RoutePermission.INTERNAL)) {
            for (String header :
                    List.of(
                            OTHER_SITE,
                            "origin: null",
                            "origin: http://127.0.0.1:1",
                            "origin: http://tempo.example:1",
                            "sec-fetch-site: cross-site",
                            "sec-fetch-site: same-site")) {
                assertThat(post(access, header)).as("%s with %s", access, header).startsWith("403");
            }
            assertThat(post(access)).startsWith("200");
            assertThat(post(access, own)).startsWith("200");
            // Behind a proxy that replaces Host.
            assertThat(post(access, "origin: http://tempo.example")).startsWith("200");
            assertThat(post(access, "origin: https://a.example", "sec-fetch-site: same-origin"))
                    .startsWith("200");
        }
        assertThat(send(HttpMethod.GET, "OPERATOR", "sec-fetch-site: cross-site").status().code())
                .as("a link to a status page")
                .isEqualTo(200);
    }

    @Test
    void aConfiguredOriginMayUseMcpButNeverRedact() throws IOException {
        start("query_frontend: {cors: {allowed_origins: ['https://other.example']}}");
        assertThat(post(RoutePermission.MCP, OTHER_SITE)).startsWith("200");
        assertThat(post(RoutePermission.MCP, "origin: https://third.example")).startsWith("403");
        assertThat(post(RoutePermission.ADMIN, OTHER_SITE)).startsWith("403");
    }

    @Test
    void grafanaMayReadButNotRedact() throws IOException {
        start("{}");
        for (String header : List.of("user-agent: Grafana/12.3.0", "x-grafana-org-id: 1")) {
            assertThat(post(RoutePermission.ADMIN, header)).startsWith("403").contains("Grafana");
            assertThat(post(RoutePermission.OPERATOR, header)).startsWith("403");
            assertThat(post(RoutePermission.MCP, header)).startsWith("200");
        }
    }

    @Test
    void anAbsoluteUrlIsServedLikeItsPathIfItsHostIsAllowed() throws IOException {
        start("server: {allowed_hosts: [tempo.example]}");
        assertThat(statusLine("http://tempo.example:80/READ?a=http://b/", "other.example"))
                .contains(" 200 ");
        assertThat(statusLine("HTTPS://localhost/READ", "localhost")).contains(" 200 ");
        assertThat(statusLine("http://other.example/READ", "localhost")).contains(" 403 ");
        assertThat(statusLine("http://localhost@other.example/READ", "localhost"))
                .containsPattern(" 40[03] ");
    }

    private String statusLine(String target, String host) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), server.activeLocalPort())) {
            String request = "GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8))
                    .readLine();
        }
    }

    @Test
    void aServerOnLocalhostAnswersOnlyToLocalNames() throws IOException {
        start("server: {allowed_hosts: [Tempo.example]}");
        for (String host :
                List.of(
                        "localhost:1",
                        "LOCALHOST.",
                        "a.localhost",
                        "[::1]:1",
                        "[::1]",
                        "host.docker.internal",
                        "tempo.example:443")) {
            assertThat(post(RoutePermission.READ, "host: " + host)).as(host).startsWith("200");
        }
        for (String host :
                List.of("other.example", "localhost.other.example", "127.0.0.1.example")) {
            assertThat(post(RoutePermission.OPEN, "host: " + host))
                    .as(host)
                    .contains("403", "allowed_hosts");
        }
    }
}
