package io.tempo.querier.diagnosis.alert;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.AlertmanagerConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.MutableClock;
import io.tempo.querier.diagnosis.SpanSource;
import io.tempo.querier.diagnosis.SpanSource.Call;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;

/** The sender with a stepped clock, from stored spans to what it posts. Times are minutes. */
class IncidentAlertsTest {

    private static final long START = 36_000;
    private static final ObjectMapper JSON = new ObjectMapper();

    private record Post(String path, Headers headers, JsonNode alerts) {}

    private final MutableClock clock = new MutableClock(at(0));
    private final List<Post> posts = new CopyOnWriteArrayList<>();
    private final SpanSource spans = new SpanSource().inBlocks(_ -> 0);
    private HttpServer server;

    /** What Alertmanager lists. */
    private volatile String firing = "[]";

    @BeforeEach
    void listen() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                request -> {
                    if (request.getRequestMethod().equals("GET")) {
                        request.sendResponseHeaders(200, 0);
                        request.getResponseBody().write(firing.getBytes(StandardCharsets.UTF_8));
                        request.close();
                        return;
                    }
                    String path = request.getRequestURI().getPath();
                    posts.add(
                            new Post(
                                    path,
                                    request.getRequestHeaders(),
                                    JSON.readTree(request.getRequestBody())));
                    request.sendResponseHeaders(path.startsWith("/closed") ? 401 : 200, 0);
                    request.getResponseBody().write("no org id\n".getBytes(StandardCharsets.UTF_8));
                    request.close();
                });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void aCrashLoopIsOneAlertThatSurvivesARestart() throws Exception {
        for (String service : List.of("orders", "billing")) {
            int first = service.equals("orders") ? 20 : 26;
            traffic(
                    70,
                    minute ->
                            querying(
                                    service,
                                    minute >= first && minute < 40 && (minute - 20) % 6 < 2
                                            ? "connection refused"
                                            : ""));
        }
        List<JsonNode> sent = new ArrayList<>();
        try (IncidentAlerts sender = sender("")) {
            assertThat(step(sender, 20)).isEmpty();
            for (int minute = 22; minute < 34; minute += 2) {
                sent.add(single(step(sender, minute)));
            }
        }
        try (IncidentAlerts restarted = sender("")) {
            for (int minute : List.of(36, 39, 50)) {
                sent.add(single(step(restarted, minute)));
                assertThat(Instant.parse(sent.getLast().path("endsAt").asText()))
                        .isAfter(at(minute));
            }
            JsonNode end = single(step(restarted, 58));
            assertThat(end.path("endsAt").asText()).isEqualTo(at(57).toString());
            assertThat(end.at("/annotations/description").asText())
                    .endsWith("4 times since 10:20 UTC. Recovered at 10:40 UTC.");
            assertThat(step(restarted, 62)).as("the end is repeated").containsExactly(end);
            assertThat(step(restarted, 63)).isEmpty();
        }
        assertThat(sent)
                .extracting(alert -> alert.path("labels"))
                .containsOnly(
                        JSON.readTree(
                                """
                                {"alertname": "TempoIncident", "tenant": "single-tenant", "severity": "critical",
                                 "kind": "errors", "service": "postgresql", "dependency": "postgresql", "cause": "%s"}
                                """
                                        .formatted(sent.getFirst().at("/labels/cause").asText())));
        assertThat(sent.getFirst().at("/labels/cause").asText()).matches("[0-9a-f]{6}");
        assertThat(sent.getLast().at("/annotations/services").asText())
                .isEqualTo("billing, orders");
    }

    @Test
    void aRestartedSenderContinuesOnlyItsOwnAlertsFromAlertmanager() throws Exception {
        traffic(30, minute -> querying("shop", minute >= 20 ? "gone" : ""));
        ObjectNode lower;
        try (IncidentAlerts sender = sender("external_labels: {environment: eu}")) {
            lower = (ObjectNode) single(step(sender, 23));
        }
        lower.withObject("/labels").put("severity", "warning");
        firing = "[{\"labels\": {\"tenant\": \"a/b\"}}, 1, " + lower + "]";
        try (IncidentAlerts restarted = sender("external_labels: {environment: eu}");
                IncidentAlerts other = sender("external_labels: {environment: us}")) {
            assertThat(step(restarted, 24))
                    .extracting(alert -> alert.at("/labels/severity").asText())
                    .containsExactlyInAnyOrder("warning", "critical");
            assertThat(step(other, 24)).hasSize(1);
        }
        firing = "<html>";
        try (IncidentAlerts restarted = sender("")) {
            assertThat(step(restarted, 25)).hasSize(1);
        }
    }

    @Test
    void anAlertHasTheMaskedMessageWithoutMarkupAndTheRelease() throws Exception {
        Call broken =
                server("web", 5)
                        .failing(
                                "no user ann@example.com <!channel> \u0001[x](y)"
                                        + " /reset?token=abc&a=b")
                        .with(span ->
                                span.addEventsBuilder()
                                        .setName("exception")
                                        .addAttributesBuilder()
                                        .setKey("exception.type")
                                        .getValueBuilder()
                                        .setStringValue("TypeError"));
        traffic(
                25,
                minute -> minute < 20 ? server("web", 5).inVersion("1") : broken.inVersion("2"));
        try (IncidentAlerts sender = sender("")) {
            JsonNode annotations = single(step(sender, 23)).path("annotations");
            assertThat(annotations.path("summary").asText())
                    .isEqualTo("web throws TypeError: “no user ‹id› ‹!channel› [x] (y) /reset?…”");
            assertThat(annotations.path("description").asText())
                    .endsWith("It began with release 2.");
        }
    }

    @Test
    void minorIncidentsAreSentOnlyOnRequest() throws Exception {
        traffic(25, minute -> server("web", minute == 20 ? 2000 : 5));
        try (IncidentAlerts usual = sender("");
                IncidentAlerts eager = sender("min_severity: minor")) {
            assertThat(step(usual, 23)).isEmpty();
            assertThat(single(step(eager, 23)).at("/labels/severity").asText()).isEqualTo("minor");
        }
    }

    @Test
    void eachAddressGetsTheAlertsWithHeadersAndLabelsAlthoughOneRefuses() throws Exception {
        traffic(25, minute -> querying("web", minute >= 20 ? "gone" : ""));
        String keys =
                """
                {url: ['%1$s/closed', '%1$s/open'], headers: {X-Scope-OrgID: shop}, authorization: {credentials: secret},
                 external_labels: {cluster: eu, severity: ignored}}
                """
                        .formatted(url());
        try (IncidentAlerts sender = sender(config(keys))) {
            JsonNode labels = single(step(sender, 23)).path("labels");

            assertThat(posts)
                    .extracting(Post::path)
                    .containsExactly("/closed/api/v2/alerts", "/open/api/v2/alerts");
            assertThat(posts.getLast().headers.getFirst("X-Scope-OrgID")).isEqualTo("shop");
            assertThat(posts.getLast().headers.getFirst("Authorization"))
                    .isEqualTo("Bearer secret");
            assertThat(labels.path("cluster").asText()).isEqualTo("eu");
            assertThat(labels.path("severity").asText()).isEqualTo("critical");
            assertThat(sender.status().findValuesAsText("problem").getFirst())
                    .endsWith("/closed/api/v2/alerts answered 401 Unauthorized: no org id");
            assertThat(sender.status().findValuesAsText("lastDelivery"))
                    .containsExactly("", at(23).toString());
            assertThat(sender.status().path("firing").asInt()).isEqualTo(1);
        }
    }

    @Test
    void invalidKeysAreNamed() {
        assertThatThrownBy(() -> IncidentAlerts.check(config("{url: []}")))
                .hasMessageContaining("alertmanager.url: expected a URL");
        assertThatThrownBy(() ->
                        IncidentAlerts.check(
                                config("{url: '" + url() + "', external_labels: {a-b: c}}")))
                .hasMessageContaining("alertmanager.external_labels: expected a name");
        assertThatThrownBy(() ->
                        IncidentAlerts.check(config("{url: '" + url() + "', headers: {Host: c}}")))
                .hasMessageContaining("alertmanager.headers: Host");
    }

    @Test
    void anAlertHasTheNamespaceOfItsFailuresUnlessOneIsConfigured() throws Exception {
        String key = "k8s.namespace.name";
        traffic(30, _ -> server("cart", 1).with(key, "production"));
        traffic(
                30,
                minute -> server("cart", 1).with(key, "staging").failing(minute < 20 ? "" : "no"));

        try (IncidentAlerts sender = sender("")) {
            assertThat(single(step(sender, 24)).at("/labels/namespace").asText())
                    .isEqualTo("staging");
        }
        try (IncidentAlerts sender = sender("external_labels: {namespace: tracing}")) {
            assertThat(single(step(sender, 25)).at("/labels/namespace").asText())
                    .isEqualTo("tracing");
        }
    }

    @Test
    void oneTextMayHoldSeveralAddresses() {
        assertThat(config("{url: 'http://me:a,b@one:9093, http://two:9093'}").url())
                .extracting(url -> url.value())
                .containsExactly("http://me:a,b@one:9093", "http://two:9093");
    }

    private void traffic(int minutes, IntFunction<Call> request) {
        for (int minute = 0; minute < minutes; minute++) {
            spans.add(at(minute).getEpochSecond(), 12, request.apply(minute));
        }
    }

    private static Call querying(String service, String error) {
        return server(service, 5, client(service, 2).with("db.system", "postgresql").failing(error))
                .failing(error.isEmpty() ? "" : "500");
    }

    private String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private static AlertmanagerConfig config(String keys) {
        return ConfigLoader.fromYaml("alertmanager: " + keys).alertmanager().orElseThrow();
    }

    private IncidentAlerts sender(String moreKeys) throws IOException {
        return sender(config("{url: '" + url() + "', " + moreKeys + "}"));
    }

    private IncidentAlerts sender(AlertmanagerConfig config) throws IOException {
        IncidentAlerts.Search search =
                (_, now, severity) -> {
                    try {
                        return spans.ask(
                                now,
                                session ->
                                        IncidentSearch.poll(
                                                session, Duration.ofSeconds(1), severity));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                };
        return new IncidentAlerts(
                config,
                search,
                () -> Set.of(TenantId.SINGLE_TENANT),
                Optional::empty,
                clock,
                new SimpleMeterRegistry());
    }

    /** Runs a round at a time, and returns what the last Alertmanager has got. */
    private List<JsonNode> step(IncidentAlerts sender, int minute) {
        clock.advance(Duration.between(clock.instant(), at(minute)));
        posts.clear();
        sender.runOnce();
        return posts.getLast().alerts.valueStream().toList();
    }

    private static JsonNode single(List<JsonNode> alerts) {
        assertThat(alerts).hasSize(1);
        return alerts.getFirst();
    }

    private static Instant at(int minute) {
        return Instant.ofEpochSecond(START + 60L * minute);
    }
}
