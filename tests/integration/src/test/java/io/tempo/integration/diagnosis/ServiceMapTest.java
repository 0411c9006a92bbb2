package io.tempo.integration.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** {@code /api/map}. Each test has two hours of its own on one server. */
class ServiceMapTest {
    private static final AtomicInteger TESTS = new AtomicInteger();
    private static final AtomicInteger IDS = new AtomicInteger();
    private static final String DATABASE = "db.system=postgresql";

    private static TestTempo tempo;
    private static TempoClient client;

    private final ExportTraceServiceRequest.Builder request =
            ExportTraceServiceRequest.newBuilder();
    private long second = Instant.now().getEpochSecond() - 7200L * TESTS.incrementAndGet();

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        tempo = TestTempo.start(data);
        client = tempo.client();
    }

    @AfterAll
    static void stop() {
        client.close();
        tempo.close();
    }

    @Test
    void aCallFailsIfEitherEndDoes() throws Exception {
        root("web").calls().answeredBy("cart");
        root("web").calls().fails().answeredBy("cart");
        root("web").calls().answeredBy("cart").fails();
        root("web").calls().fails().answeredBy("cart").fails();
        root("web").calls("http.status_code=404").fails().answeredBy("cart");
        assertThat(edges("")).containsExactly("web > cart: 3 of 5");
    }

    @Test
    void aDeadServiceIsKnownByItsAddressOrItsRpcInterface() throws Exception {
        root("web").calls("http.url=http://10.0.0.1:80/a").answeredBy("cart");
        root("web").calls("server.address=b", "rpc.method=shop.Stock/Get").answeredBy("stock");
        root("mobile").calls("server.address=localhost").answeredBy("cart");
        second += 1800;
        root("web").calls("http.url=http://10.0.0.1:80/b").fails();
        root("web").calls("rpc.method=shop.Stock/Reserve").fails();
        root("web").calls("server.address=localhost").fails();
        assertThat(edges(""))
                .containsExactlyInAnyOrder(
                        "web > cart: 1 of 1",
                        "web > stock: 1 of 1",
                        "web > external:localhost: 1 of 1");
    }

    @Test
    void callsThatCeaseWhenTheirCallerBeginsToFailHaveStopped() throws Exception {
        for (int i = 0; i < 120; i++) {
            boolean isDown = i >= 80;
            second += i % 20 == 0 ? 1 : 0;
            Sent shop = root("shop");
            Sent cron = root("cron");
            Sent mailer = root("mailer");
            shop.calls(DATABASE);
            if (isDown) {
                shop.fails();
                mailer.fails().calls("server.address=smtp").fails();
            } else {
                shop.calls("db.system=redis");
                cron.calls("db.system=redis");
                mailer.calls(DATABASE);
            }
        }
        assertThat(edges(""))
                .filteredOn(edge -> edge.endsWith("stopped"))
                .containsExactly("shop > database:redis: 0 of 80, stopped");
    }

    @Test
    void everyFailedCallIsOnOneEdge() throws Exception {
        root("nested")
                .calls(DATABASE)
                .fails()
                .calls(DATABASE)
                .fails()
                .child("nested", Span.SpanKind.SPAN_KIND_INTERNAL)
                .fails();
        root("outer").calls(DATABASE).fails().calls("server.address=vault");
        root("nameless").calls().fails();
        root("sender")
                .child("sender", Span.SpanKind.SPAN_KIND_PRODUCER, "messaging.system=kafka")
                .fails();
        root("web").child("proxy", Span.SpanKind.SPAN_KIND_CLIENT, "server.address=bank").fails();
        assertThat(edges(""))
                .containsExactlyInAnyOrder(
                        "nested > database:postgresql: 1 of 1",
                        "outer > database:postgresql: 1 of 1",
                        "outer > external:vault: 0 of 1",
                        "nameless > external:unknown: 1 of 1 or more",
                        "sender > external:kafka: 1 of 1 or more",
                        "web > proxy: 1 of 1",
                        "proxy > external:bank: 1 of 1");
    }

    @Test
    void failuresAtAGatewayLackTheSuccessesOfTheServicesBehindIt() throws Exception {
        root("web").calls("server.address=gateway").answeredBy("cart");
        root("web").calls("server.address=gateway").answeredBy("stock");
        root("web").calls("server.address=gateway").fails();
        root("web").calls("server.address=bank").fails();

        assertThat(edges(""))
                .containsExactlyInAnyOrder(
                        "web > cart: 0 of 1",
                        "web > stock: 0 of 1",
                        "web > external:gateway: 1 of 1 or more",
                        "web > external:bank: 1 of 1");
    }

    @Test
    void sidecarsAndPoolsAreNoCalls() throws Exception {
        Sent cart =
                root("nginx")
                        .answeredBy("web")
                        .calls("server.address=cart")
                        .answeredBy("linkerd-proxy")
                        .calls()
                        .answeredBy("linkerd-proxy")
                        .calls()
                        .answeredBy("cart");
        cart.calls(DATABASE).span.setName("pg-pool.connect");
        cart.calls(DATABASE).fails();

        assertThat(edges(""))
                .containsExactlyInAnyOrder(
                        "nginx > web: 0 of 1",
                        "web > cart: 0 of 1",
                        "cart > database:postgresql: 1 of 1");
    }

    @Test
    void tagValuesWithoutARangeCoverADay() throws Exception {
        second = Instant.now().getEpochSecond() - 3 * 1800;
        root("hourly-report");
        tempo.send(TempoClient.OTLP, request.build().toByteArray());

        assertThat(client.json("/api/search/tag/service.name/values").toString())
                .contains("hourly-report");
    }

    @Test
    void partsOfTracesInventNoServers() throws Exception {
        // A clock that is ahead keeps these spans among the newest, however long the test takes.
        second = Instant.now().getEpochSecond() + 600;
        root("web").calls("server.address=cart").answeredBy("cart");
        root("web").calls("server.address=gateway").answeredBy("cart");
        root("web").calls("server.address=gateway").answeredBy("stock");
        for (String host : List.of("cart", "gateway", "search")) {
            root("web").calls("server.address=" + host);
        }
        assertThat(edges("")).containsExactly("web > cart: 0 of 3", "web > stock: 0 of 1");
        assertThat(ask("map", "").at("/warnings/0").asText()).contains("left out").endsWith(": 2");
    }

    @Test
    void aQuerySelectsWholeTraces() throws Exception {
        root("web").fails().calls().answeredBy("cart").calls(DATABASE);
        root("web").calls().answeredBy("stock");
        for (String query :
                List.of("{ status = error }", "{ status = error } >> { }", "{ } | count() > 3")) {
            assertThat(edges(query))
                    .containsExactly("cart > database:postgresql: 0 of 1", "web > cart: 0 of 1");
        }
    }

    @Test
    void linksAreEdgesAndSampledCallsAreWeighted() throws Exception {
        Span.Builder sent = root("web").calls().answeredBy("cart").span.setTraceState("ot=th:c");
        root("billing")
                .span
                .addLinksBuilder()
                .setTraceId(sent.getTraceId())
                .setSpanId(sent.getSpanId());
        tempo.send(TempoClient.OTLP, request.build().toByteArray());
        assertThat(ask("map", "").path("edges"))
                .extracting(ServiceMapTest::text)
                .containsExactly("web > cart: 0 of 4", "cart > billing: 0 of 0");
    }

    @Test
    void eachLinkOfABatchIsAnEdge() throws Exception {
        Span.Builder batch = root("audit").span;
        for (String service : List.of("orders", "refunds", "stock")) {
            Span.Builder sent = root(service).span;
            batch.addLinksBuilder().setTraceId(sent.getTraceId()).setSpanId(sent.getSpanId());
        }
        tempo.send(TempoClient.OTLP, request.build().toByteArray());
        assertThat(ask("map", "").path("edges"))
                .extracting(ServiceMapTest::text)
                .containsExactly(
                        "orders > audit: 0 of 0",
                        "refunds > audit: 0 of 0",
                        "stock > audit: 0 of 0");
    }

    @Test
    void aServiceHasItsNamespaceOnlyIfAnotherSharesItsName() throws Exception {
        root("shop/api").calls().answeredBy("billing/api").fails();
        root("shop/api").calls().answeredBy("shop/cart");
        root("shop/cart").calls().answeredBy("api");
        assertThat(edges(""))
                .containsExactlyInAnyOrder(
                        "shop/api > billing/api: 1 of 1",
                        "cart > api: 0 of 1",
                        "shop/api > cart: 0 of 1");
    }

    @Test
    void aDatabaseIsNamedWithItsServer() throws Exception {
        String redis = "db.system=redis";
        root("cart").calls(redis, "db.namespace=0", "server.address=a", "server.port=6379");
        root("prices").calls(redis, "db.namespace=0", "server.address=a");
        root("login")
                .calls(redis, "db.namespace=0", "server.address=a", "server.port=6380")
                .fails();
        root("cart").calls(DATABASE, "server.address=b");
        root("cart").calls("db.statement=INSERT INTO carts VALUES (?)").fails();
        assertThat(edges(""))
                .containsExactlyInAnyOrder(
                        "cart > database:redis a: 0 of 1",
                        "prices > database:redis a: 0 of 1",
                        "login > database:redis a:6380: 1 of 1",
                        "cart > database:postgresql b: 1 of 2");
    }

    @Test
    void aDatabaseWhoseClientNamesNoSystemIsKnownByItsStatements() throws Exception {
        String query = "db.statement=SELECT * FROM policies";
        root("cart").calls(query, "server.address=localhost", "server.port=5432");
        root("cart").calls(query, "server.address=localhost", "server.port=5432").fails();
        root("cart").calls(query, "server.address=stock", "server.port=15432");
        root("cart").calls("server.address=prices", "server.port=3306");
        assertThat(edges(""))
                .containsExactlyInAnyOrder(
                        "cart > database:localhost:5432: 1 of 2",
                        "cart > database:stock:15432: 0 of 1",
                        "cart > external:prices:3306: 0 of 1");
    }

    /** Sends the spans, and checks that each edge's condition selects as many as it counts. */
    private List<String> edges(String query) throws Exception {
        tempo.send(TempoClient.OTLP, request.build().toByteArray());
        request.clear();
        List<String> edges = new ArrayList<>();
        for (JsonNode edge : ask("map", query).path("edges")) {
            String count = "{ " + edge.path("condition").asText() + " } | count_over_time()";
            assertThat(ask("metrics/query", count).at("/series/0/value").asLong())
                    .as(count)
                    .isEqualTo(edge.path("calls").asLong());
            edges.add(text(edge));
        }
        return edges;
    }

    private static String text(JsonNode edge) {
        return "%s > %s: %s of %s%s%s"
                .formatted(
                        edge.path("from").asText(),
                        edge.path("to").asText(),
                        edge.path("failed"),
                        edge.path("calls"),
                        edge.path("lacksSuccesses").asBoolean() ? " or more" : "",
                        edge.path("stopped").asBoolean() ? ", stopped" : "")
                .replace("service:", "");
    }

    private JsonNode ask(String route, String query) throws Exception {
        return client.json(
                "/api/%s?start=%d&end=%d&q=%s"
                        .formatted(
                                route,
                                second - 10,
                                second + 10,
                                URLEncoder.encode(query, StandardCharsets.UTF_8)));
    }

    private Sent root(String service) {
        Sent root = new Sent(service);
        root.span.setTraceId(root.span.getSpanId().concat(root.span.getSpanId()));
        return root;
    }

    private static KeyValue attribute(String keyAndValue) {
        String[] parts = keyAndValue.split("=", 2);
        return KeyValue.newBuilder()
                .setKey(parts[0])
                .setValue(AnyValue.newBuilder().setStringValue(parts[1]))
                .build();
    }

    private final class Sent {
        final String service;
        final Span.Builder span;

        Sent(String service) {
            this.service = service;
            ResourceSpans.Builder resource = request.addResourceSpansBuilder();
            int slash = service.indexOf('/');
            resource.getResourceBuilder()
                    .addAttributes(attribute("service.name=" + service.substring(slash + 1)));
            if (slash > 0) {
                resource.getResourceBuilder()
                        .addAttributes(
                                attribute("service.namespace=" + service.substring(0, slash)));
            }
            span =
                    resource.addScopeSpansBuilder()
                            .addSpansBuilder()
                            .setName("work")
                            .setSpanId(
                                    ByteString.copyFromUtf8(
                                            "%08d".formatted(IDS.incrementAndGet())));
            // Calls without a duration count too.
            span.setStartTimeUnixNano(second * 1_000_000_000)
                    .setEndTimeUnixNano(second * 1_000_000_000);
        }

        Sent child(String itsService, Span.SpanKind kind, String... attributes) {
            Sent child = new Sent(itsService);
            child.span
                    .setTraceId(span.getTraceId())
                    .setParentSpanId(span.getSpanId())
                    .setKind(kind);
            for (String attribute : attributes) {
                child.span.addAttributes(attribute(attribute));
            }
            return child;
        }

        Sent calls(String... attributes) {
            return child(service, Span.SpanKind.SPAN_KIND_CLIENT, attributes);
        }

        Sent answeredBy(String callee) {
            return child(callee, Span.SpanKind.SPAN_KIND_SERVER);
        }

        Sent fails() {
            span.getStatusBuilder().setCode(Status.StatusCode.STATUS_CODE_ERROR);
            return this;
        }
    }
}
