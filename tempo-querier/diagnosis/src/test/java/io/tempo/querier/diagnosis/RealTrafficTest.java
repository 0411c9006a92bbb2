package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.RealTraffic.checkout;
import static io.tempo.querier.diagnosis.RealTraffic.graphQl;
import static io.tempo.querier.diagnosis.RealTraffic.ingress;
import static io.tempo.querier.diagnosis.RealTraffic.istio;
import static io.tempo.querier.diagnosis.RealTraffic.linkerd;
import static io.tempo.querier.diagnosis.RealTraffic.linkerdProxy;
import static io.tempo.querier.diagnosis.RealTraffic.probe;
import static io.tempo.querier.diagnosis.RealTraffic.query;
import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.Severity;
import io.tempo.querier.diagnosis.map.ServiceMap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** The conclusions on traffic with health checks, proxies, pools and sampling. */
class RealTrafficTest {

    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", 1000, 1100);
    private static final String AGENT = "user_agent.original";
    private static final int MINUTES = 30;
    private static final Call BASKET = server("shop", 5).named("GET /basket");

    private final SpanSource source = new SpanSource().inBlocks(_ -> 0);

    static Stream<Call> probes() {
        return Stream.of(
                probe("shop"),
                probe("shop").named("GET /"),
                probe("shop", client("shop", 1, server("stock", 1).failing("not ready"))),
                server("shop", 1).named("GET /actuator/health/readiness"),
                server("shop", 1).named("GET").with("url.path", "/metrics"),
                server("shop", 1).named("GET /shop/health").with(AGENT, "Wget/1.21.4"),
                server("shop", 1).named("http get /a/b/health"),
                server("shop", 1).named("GET /ready").with(AGENT, "curl/8.5.0"),
                server("shop", 1).named("/").with("url.path", "/healthz"),
                server("shop", 1).named("grpc.health.v1.Health/Check").with(AGENT, "grpc-go/1.72"),
                server("shop", 1).named("grpc.health.v1.Health/Check"),
                server("shop", 1).named("/grpc.health.v1.Health/Check").with("http.method", "POST"),
                server("shop", 1).named("POST /grpc.health.v1.Health/Check"),
                ingress(server("shop", 1).named("GET /ready").failing("not ready")));
    }

    @ParameterizedTest
    @MethodSource("probes")
    void failingProbesAreMinorWhileUsersSucceed(Call probe) throws Exception {
        add(_ -> 20, BASKET);
        add(minute -> minute >= 20 && minute < 24 ? 20 : 0, probe.failing("not ready"));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.MINOR);
    }

    static Stream<Call> lookAlikes() {
        return Stream.of(
                server("shop", 1, client("shop", 1, probe("stock").failing("down")))
                        .named("GET /cart"),
                server("shop", 1).named("GET /patients/{id}/health"),
                server("shop", 1).named("POST /metrics"),
                server("shop", 1).named("http post /metrics"),
                server("shop", 1).named("/metrics").with("http.method", "put"),
                server("shop", 1).named("GET /metrics").with(AGENT, "okhttp/4.12.0"),
                server("shop", 1).named("GET /health").with(AGENT, "Dart/3.4 (dart:io)"),
                server("shop", 1).named("GET /steps").with(AGENT, "HealthCheck/2 CFNetwork/1490"),
                server("shop", 1).named("GET /cart").with(AGENT, "curl/8.5.0"),
                server("shop", 1).named("GET /topics/*").with("url.path", "/topics/health"),
                ingress(server("shop", 1).named("GET /live").failing("down"))
                        .with(AGENT, "okhttp/4.12.0"),
                server("shop", 1).named("/metrics").with("http.method", "POST"),
                server("shop", 1)
                        .named("logs.Pusher/Push")
                        .with("rpc.system", "grpc")
                        .with("user_agent.original", "Alloy/v1.9.0 grpc-go/1.72.0"),
                server("shop", 1).named("GET /live").with("user_agent.original", "Mozilla/5.0"));
    }

    @ParameterizedTest
    @MethodSource("lookAlikes")
    void failingRequestsThatResembleProbesAreCritical(Call request) throws Exception {
        add(_ -> 20, BASKET);
        add(minute -> minute >= 20 && minute < 24 ? 20 : 0, request.failing("down"));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.CRITICAL);
    }

    @Test
    void failingProbesAreCriticalIfUsersStop() throws Exception {
        add(minute -> minute < 20 ? 20 : 0, BASKET);
        add(minute -> minute < 20 ? 12 : 0, probe("shop"));
        add(minute -> minute < 20 ? 0 : 12, probe("shop").failing("not ready"));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.CRITICAL);
    }

    @Test
    void failuresOfUsersNameAnOutageThatProbesShare() throws Exception {
        Call refused = query("shop").failing("connection refused");
        add(minute -> minute < 20 ? 10 : 0, server("shop", 1, query("shop")).named("GET /basket"));
        add(
                minute -> minute < 20 ? 0 : 10,
                server("shop", 1, refused).named("GET /basket").failing("500"));
        add(minute -> minute < 20 ? 30 : 0, probe("shop", query("shop").named("PING")));
        add(minute -> minute < 20 ? 0 : 30, probe("shop", refused.named("PING")).failing("503"));

        assertThat(incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.severity()).isEqualTo(Severity.CRITICAL);
                    assertThat(one.description().figure()).contains("GET /basket");
                });
    }

    @Test
    void probesDoNotHideASilence() throws Exception {
        add(minute -> minute < 20 ? 20 : 0, BASKET);
        add(_ -> 30, probe("shop"));

        assertThat(incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.severity()).isEqualTo(Severity.WARNING);
                    assertThat(one.description().title())
                            .startsWith("shop has sent nothing but health checks");
                });
    }

    @Test
    void probesShowThatAServiceWithFewUsersIsDown() throws Exception {
        add(minute -> minute < 20 ? 1 : 0, BASKET);
        add(minute -> minute < 20 ? 12 : 0, probe("shop"));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.WARNING);
    }

    @Test
    void probesThatStopAloneAreMinor() throws Exception {
        add(_ -> 3, BASKET);
        add(minute -> minute < 20 ? 60 : 0, probe("shop"));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.MINOR);
    }

    @Test
    void anOutageWithoutLaterRequestsHasNotRecovered() throws Exception {
        add(minute -> minute < 12 ? 20 : 0, BASKET);
        add(minute -> minute >= 12 && minute < 15 ? 20 : 0, BASKET.failing("down"));

        assertThat(incidents())
                .filteredOn(one -> one.cause() != null)
                .singleElement()
                .matches(one -> one.time().withoutTraffic());
    }

    @ParameterizedTest
    @CsvSource({"20, 1", "5, 10"})
    void aSteadyErrorRateIsNoIncidentBehindATailSampler(int requestsPerError, String weight)
            throws Exception {
        // Without weights, most stored requests must succeed. With them, errors may outnumber
        // these.
        Call success = BASKET.with("SampleRate", weight);
        Random random = new Random(1);
        for (int minute = 0; minute < MINUTES; minute++) {
            for (int request = 0; request < 100; request++) {
                boolean fails = random.nextInt(requestsPerError) == 0;
                if (fails || random.nextInt(10) == 0) {
                    source.add(
                            1200 + 60L * minute + random.nextInt(60),
                            1,
                            fails ? BASKET.failing("no") : success);
                }
            }
        }

        assertThat(incidents()).isEmpty();
    }

    @Test
    void twoStoredFailuresAreNoIncidentWhateverTheirWeight() throws Exception {
        add(
                minute -> minute == 0 ? 2 : 0,
                server("job", 1000).failing("no").with("SampleRate", "1000"));

        assertThat(incidents()).isEmpty();
    }

    static Stream<Arguments> maps() {
        Call orders = server("orders", 1, linkerd("orders", server("stock", 1).failing("no")));
        Call lookUp = client("web", 1).named("dns.lookup").with("peer.hostname", "db");
        return Stream.of(
                map(linkerd("web", orders), "orders > stock: 4 of 4", "web > orders: 0 of 4"),
                map(
                        client("web", 1, istio("web", "orders", server("orders", 1))),
                        "web > orders: 0 of 4"),
                // Only its sidecar has spans of orders.
                map(
                        client(
                                "web",
                                1,
                                istio(
                                        "web",
                                        "orders",
                                        istio("orders", "stock", server("stock", 1)))),
                        "orders.shop > stock: 0 of 4",
                        "web > orders.shop: 0 of 4"),
                map(
                        client("web", 1, linkerdProxy("outbound")).with("server.address", "bank"),
                        "web > external:bank: 0 of 4"),
                map(
                        client("web", 1, server("linkerd-proxy", 1).failing("no endpoints")),
                        "web > linkerd-proxy: 4 of 4"),
                map(
                        client("web", 1, ingress(server("orders", 1))),
                        "nginx > orders: 0 of 4",
                        "web > nginx: 0 of 4"),
                Arguments.of(
                        server("web", 1, checkout("web"), lookUp, query("web").failing("no")),
                        List.of("web > database:postgresql: 4 of 4")),
                map(
                        client("web", 1, lookUp.failing("ENOTFOUND"))
                                .with("server.address", "bank")
                                .failing("no"),
                        "web > external:bank: 4 of 4"),
                map(
                        client("web", 1)
                                .named("stripe.connect")
                                .with("server.address", "bank")
                                .with("http.status_code", "200"),
                        "web > external:bank: 0 of 4"),
                map(
                        client("web", 1)
                                .named("dns.Resolver/Lookup")
                                .with("server.address", "names")
                                .with("rpc.system", "grpc"),
                        "web > external:names: 0 of 4"),
                map(client("web", 1, server("thanos-sidecar", 1)), "web > thanos-sidecar: 0 of 4"),
                map(
                        client("web", 1, server("sidecar-injector", 1, server("orders", 1))),
                        "sidecar-injector > orders: 0 of 4",
                        "web > sidecar-injector: 0 of 4"),
                map(
                        client("web", 1, server("orders-sidecar", 1, server("orders", 1))),
                        "web > orders: 0 of 4"),
                map(
                        client(
                                        "web",
                                        1,
                                        client("web.shop", 1)
                                                .with("node_id", "sidecar~10.0.0.1~web")
                                                .with("upstream_cluster", "PassthroughCluster"))
                                .with("server.address", "bank"),
                        "web > external:bank: 0 of 4"),
                map(to("prices", "ws.connect"), "web > external:prices: 0 of 4"),
                map(to("prices", "dial"), "web > external:prices: 0 of 4"),
                map(to("printer", "tcp.connect"), "web > external:printer: 0 of 4"),
                map(to("mail", "http.send"), "web > external:mail: 0 of 4"),
                map(
                        client("web", 1, to("prices", "ws.connect")).named("subscribe"),
                        "web > external:prices: 0 of 4"),
                map(
                        client("web", 1, to("bank", "tcp.connect")).with("server.address", "bank"),
                        "web > external:bank: 0 of 4"),
                Arguments.of(
                        server("web", 1, query("web").named("connect"), query("web")),
                        List.of("web > database:postgresql: 0 of 4")),
                Arguments.of(
                        server("web", 1, client("web", 1, server("orders", 1, query("orders"))))
                                .with("SampleRate", "10"),
                        List.of("orders > database:postgresql: 0 of 40", "web > orders: 0 of 40")),
                Arguments.of(
                        server("web", 1, query("web").with("SampleRate", "1"))
                                .with("SampleRate", "10"),
                        List.of("web > database:postgresql: 0 of 4")),
                Arguments.of(
                        server("web", 1, query("web").with("SampleRate", "2"))
                                .with("SampleRate", "10"),
                        List.of("web > database:postgresql: 0 of 8")),
                // Only the root's rate is that of the trace.
                map(
                        client("web", 1, query("web")).with("SampleRate", "10"),
                        "web > database:postgresql: 0 of 4"),
                map(checkout("web").failing("timeout"), "web > database:postgresql: 4 of 4"),
                map(
                        client("web", 1)
                                .with("server.address", "api")
                                .with("http.status_code", "0"),
                        "web > external:api: 4 of 4"),
                map(query("web").with("SampleRate", "2.5"), "web > database:postgresql: 0 of 10"),
                map(
                        query("web").with("SampleRate", "10").sampled(),
                        "web > database:postgresql: 0 of 32"),
                Arguments.of(
                        jaeger(
                                server(
                                        "web",
                                        1,
                                        client("web", 1, server("orders", 1, query("orders"))))),
                        List.of("orders > database:postgresql: 0 of 40", "web > orders: 0 of 40")));
    }

    private static Arguments map(Call call, String... edges) {
        return Arguments.of(server("web", 1, call), List.of(edges));
    }

    private static Call to(String host, String name) {
        return client("web", 1).named(name).with("server.address", host);
    }

    private static Call jaeger(Call root) {
        return root.with("sampler.type", "probabilistic").with("sampler.param", "0.1");
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("maps")
    void eachCallCountsOnceHoweverItsTraceIsSplit(Call root, List<String> edges) throws Exception {
        for (ToLongFunction<ResourceSpans> blocks : splits()) {
            ServiceMap map = new SpanSource().add(1000, 4, root).inBlocks(blocks).map(ALL);

            assertThat(map.edges())
                    .extracting(one ->
                            "%s > %s: %d of %d"
                                    .formatted(one.from(), one.to(), one.failed(), one.calls())
                                    .replace("service:", ""))
                    .containsExactlyInAnyOrderElementsOf(edges);
            assertThat(map.nodes()).allMatch(node -> edges.toString().contains(node.name()));
        }
    }

    static Stream<Arguments> proxies() {
        Call failed = BASKET.failing("no");
        Call auth = client("nginx", 1, server("auth", 1).named("GET /verify"));
        return Stream.of(
                Arguments.of(ingress(failed), "shop in GET /basket"),
                Arguments.of(
                        ingress(auth, client("nginx", 1, failed).failing("500")),
                        "shop in GET /basket"),
                Arguments.of(at("edge", "GET /*", "/api/basket", failed), "shop in GET /basket"),
                Arguments.of(
                        at("nginx", "/", "/shop/basket", get("nginx", "/v2/basket", failed)),
                        "shop in GET /basket"),
                Arguments.of(
                        at(
                                "nginx",
                                "/",
                                "/basket",
                                get("nginx", "/basket", failed),
                                get("nginx", "/audit", server("audit", 1).named("GET /audit"))),
                        "shop in GET /basket"),
                Arguments.of(
                        at(
                                "nginx",
                                "/",
                                "/orders/17",
                                at("shop", "GET /orders/*", "/orders/17", session("shop"))
                                        .failing("no")),
                        "shop in GET /orders/*"),
                Arguments.of(
                        at("nginx", "/", "/basket", failed.with("url.path", "/index.php")),
                        "shop in GET /basket"),
                Arguments.of(
                        at("nginx", "/", "/shop", get("nginx", "/", failed.named("GET /"))),
                        "shop in GET /"),
                Arguments.of(ingress(graphQl("mutation", "Pay", "no")), "nginx in mutation Pay"),
                Arguments.of(graphQl("mutation", "Pay", "no"), "api in mutation Pay"),
                // These call a service, but handle their requests themselves.
                Arguments.of(
                        at("web", "GET /orders/*", "/orders/17", session("web")),
                        "web in GET /orders/*"),
                Arguments.of(
                        server("web", 1, session("web")).named("GET /orders/*"),
                        "web in GET /orders/*"),
                Arguments.of(
                        at(
                                "web",
                                "GET /orders/*",
                                "/orders/17",
                                get(
                                        "web",
                                        "/stock/17",
                                        server("stock", 1).named("GET /stock/{id}"))),
                        "web in GET /orders/*"),
                Arguments.of(at("web", "GET /*", "/orders/17", session("web")), "web in GET /*"),
                Arguments.of(server("web", 1, session("web")).named("/"), "web in /"),
                Arguments.of(at("web", "GET", "/orders/17", session("web")), "web in GET"),
                Arguments.of(at("nginx", "/", "/basket", session("nginx")), "nginx in /"),
                Arguments.of(
                        server("envoy-orders", 1, session("envoy-orders"))
                                .named("shop.Orders/Push"),
                        "envoy-orders in shop.Orders/Push"),
                Arguments.of(
                        server("nginx-logs", 1, session("nginx-logs"))
                                .named("process lines")
                                .with(span -> span.setKind(SpanKind.SPAN_KIND_CONSUMER)),
                        "nginx-logs in process lines"),
                Arguments.of(
                        server("envoy-control", 1, session("envoy-control"))
                                .named("reload")
                                .with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL)),
                        "envoy-control in reload"),
                Arguments.of(
                        server("kong-sync", 1, session("kong-sync")).named("copy users"),
                        "kong-sync in copy users"),
                Arguments.of(
                        ingress(linkerdProxy("outbound", linkerdProxy("inbound", failed))),
                        "nginx in GET /basket"),
                Arguments.of(ingress(), "nginx in /"),
                Arguments.of(ingress(failed).named("POST /orders"), "shop in POST /orders"),
                Arguments.of(
                        server("web", 1, failed).named("/cart/").with("url.path", "/cart/"),
                        "shop in /cart/"),
                Arguments.of(server("web", 1, failed).named("/cart/{id}/"), "shop in /cart/{id}/"),
                Arguments.of(
                        server("edge", 1, failed).named("/").with("url.path", "/basket"),
                        "shop in GET /basket"),
                Arguments.of(server("web", 1, failed).named("GET /"), "shop in GET /"));
    }

    private static Call at(String service, String name, String path, Call... calls) {
        return server(service, 1, calls).named(name).with("url.path", path);
    }

    private static Call get(String service, String path, Call callee) {
        return client(service, 1, callee.with("url.path", path))
                .with("url.full", "http://callee" + path);
    }

    private static Call session(String caller) {
        return get(caller, "/session", server("accounts", 1).named("GET /session"));
    }

    @Test
    void aRequestThatIsPassedOnWithoutItsPrefixIsNamedByItsCallee() throws Exception {
        Call root = at("edge", "GET /api/*", "/api/basket", BASKET.failing("no")).failing("502");

        assertThat(errors(root, _ -> 0))
                .flatMap(ErrorReport.Group::roots)
                .extracting(ErrorReport.Root::operation)
                .containsExactly("GET /basket");
    }

    @Test
    void aKnownProxyThatIsAloneInItsBlockMayStripItsLocation() throws Exception {
        Call root = at("nginx", "/shop/", "/shop/basket", BASKET.failing("no")).failing("502");

        assertThat(errors(root, one -> one.getScopeSpans(0).getSpans(0).getParentSpanId().size()))
                .flatMap(ErrorReport.Group::roots)
                .extracting(ErrorReport.Root::operation)
                .containsOnly("GET /basket");
    }

    @Test
    void aRootThatIsAloneInItsBlockKeepsItsRoute() throws Exception {
        Call root = at("web", "GET /orders/*", "/orders/17", session("web")).failing("no");

        assertThat(errors(root, one -> one.getScopeSpans(0).getSpans(0).getParentSpanId().size()))
                .flatMap(ErrorReport.Group::roots)
                .extracting(ErrorReport.Root::operation)
                .containsExactly("GET /orders/*");
    }

    @Test
    void simultaneousIncidentsDoNotShareTheErrorsOfProbes() throws Exception {
        Random random = new Random(1);
        for (int second = 0; second < 60 * MINUTES; second++) {
            String route = List.of("GET /cart", "GET /item", "GET /health").get(random.nextInt(3));
            String error = second >= 1200 && second < 1500 ? "pool is empty" : "";
            Call load = server(random.nextBoolean() ? "cart" : "stock", 1).failing(error);
            source.add(1200 + second, 1, server("web", 1, load).named(route).failing(error));
        }
        source.inBlocks(one ->
                one.getScopeSpans(0).getSpans(0).getParentSpanId().isEmpty()
                                || random.nextInt(10) > 0
                        ? 0
                        : 1);

        assertThat(incidents().stream().mapToLong(one -> one.impact().requests()).sum())
                .isBetween(290L, 300L);
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("proxies")
    void aRequestIsNamedByItsApplication(Call root, String expected) throws Exception {
        for (ToLongFunction<ResourceSpans> blocks : splits().subList(0, 2)) {
            assertThat(errors(root.failing("502"), blocks))
                    .flatMap(group ->
                            group.roots().stream()
                                    .map(one -> group.service() + " in " + one.operation())
                                    .toList())
                    .contains(expected);
        }
    }

    @Test
    void theErrorsOfAJaegerTraceHaveTheWeightOfItsRoot() throws Exception {
        Call root = jaeger(server("web", 1, BASKET.failing("no")).failing("500"));
        for (ToLongFunction<ResourceSpans> blocks : splits()) {
            assertThat(errors(root, blocks))
                    .extracting(ErrorReport.Group::requests)
                    .containsExactly(40L);
        }
    }

    private static List<ErrorReport.Group> errors(Call root, ToLongFunction<ResourceSpans> blocks)
            throws Exception {
        return new SpanSource()
                .add(1000, 4, root)
                .inBlocks(blocks)
                .ask(traces -> ErrorReportBuilder.report(traces, ALL, 10))
                .groups();
    }

    private static List<ToLongFunction<ResourceSpans>> splits() {
        Random random = new Random(1);
        return List.of(
                _ -> 0,
                one -> one.getResource().getAttributes(0).getValue().getStringValue().hashCode(),
                _ -> random.nextInt(3));
    }

    private void add(IntUnaryOperator perMinute, Call root) {
        for (int minute = 0; minute < MINUTES; minute++) {
            source.add(1200 + 60L * minute, perMinute.applyAsInt(minute), root);
        }
    }

    private List<Incident> incidents() throws Exception {
        long end = 1200 + 60 * MINUTES;
        return source.ask(
                        Instant.ofEpochSecond(end),
                        traces ->
                                IncidentFinder.find(
                                        traces, DiagnosisFilter.of("", 1200, end - 1), Set.of()))
                .incidents();
    }
}
