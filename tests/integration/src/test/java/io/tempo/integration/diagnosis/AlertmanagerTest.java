package io.tempo.integration.diagnosis;

import static io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_UNSET;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;

import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.integration.RootSpans;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Incidents reach a real Alertmanager, and its receiver. */
@FullSuite
class AlertmanagerTest {

    private static final String INTERVAL = "tempo.alertmanager.intervalMillis";
    private static final String SERVICE = "cart \"ü\" {{ .x }} <b>&";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final long now = Instant.now().getEpochSecond() / 10 * 10;
    private final List<JsonNode> received = new CopyOnWriteArrayList<>();

    @TempDir private Path folder;

    private HttpServer receiver;

    @BeforeEach
    void start() throws IOException {
        System.setProperty(INTERVAL, "500");
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.start();
    }

    @AfterEach
    void stop() {
        System.clearProperty(INTERVAL);
        receiver.stop(0);
    }

    @Test
    void twoSendersMakeOneAlertWhoseEndOutlastsAnOutageOfAlertmanager() throws Exception {
        receive(
                "/hook",
                request ->
                        JSON.readTree(request.getRequestBody())
                                .path("alerts")
                                .forEach(received::add));
        try (AlertmanagerProcess alertmanager =
                        new AlertmanagerProcess(
                                folder.resolve("am"), "http://" + address() + "/hook");
                TestTempo one = sender("one", alertmanager.url());
                TestTempo two = sender("two", alertmanager.url() + "/")) {
            List<TestTempo> senders = List.of(one, two);
            for (TestTempo sender : senders) {
                send(sender, "healthy", -2400, 120);
                send(sender, "shop(eu)", -2400, -1440);
            }
            awaitMore("failure", senders);

            alertmanager.start();
            for (TestTempo sender : senders) {
                Eventually.until(
                        "each sender has the alert",
                        () -> status(sender).path("firing").asInt() == 1);
            }
            awaitMore("success", senders);
            Eventually.passes(
                    "they make one alert", () -> assertThat(alertmanager.firing()).hasSize(1));
            JsonNode alert = alertmanager.firing().getFirst();
            JsonNode incident =
                    JSON.readTree(
                                    one.get("/api/incidents?since=15m", "X-Scope-OrgID", "shop(eu)")
                                            .body())
                            .at("/incidents/0");
            String id = incident.path("id").asText();
            assertThat(alert.path("labels"))
                    .isEqualTo(
                            JSON.createObjectNode()
                                    .put("alertname", "TempoIncident")
                                    .put("tenant", "shop(eu)")
                                    .put("service", SERVICE)
                                    .put("cause", alert.at("/labels/cause").asText())
                                    .put("kind", "fewer_calls")
                                    .put("severity", "warning"));
            assertThat(alert.at("/annotations/description").asText())
                    .contains("cart \"ü\" {{ .x }} ‹b›&");
            assertThat(alert.at("/annotations/link").asText())
                    .isEqualTo("https://example.com/t/ui/?incident=" + id + "&tenant=shop%28eu%29")
                    .isEqualTo(alert.path("generatorURL").asText());
            assertThat(Instant.parse(alert.path("endsAt").asText()))
                    .as("it expires if the senders die")
                    .isBefore(Instant.now().plusSeconds(901));
            Eventually.until("the receiver is told", () -> !received.isEmpty());

            alertmanager.stop();
            for (TestTempo sender : senders) {
                // It recovered 19 minutes ago, so its alert has been held long enough.
                send(sender, "shop(eu)", -1140, 120);
            }
            // The second failure follows a look that began after the spans had arrived.
            awaitMore("failure", senders);
            awaitMore("failure", senders);
            alertmanager.start();
            Eventually.until(
                    "the receiver is told of the end",
                    () -> received.getLast().path("status").asText().equals("resolved"));
            assertThat(received.getLast().path("labels")).isEqualTo(alert.path("labels"));
            assertThat(Instant.parse(received.getLast().path("endsAt").asText()))
                    .isEqualTo(Instant.ofEpochSecond(now - 120));
            assertThat(received.getLast().at("/annotations/description").asText())
                    .contains("Recovered at");
            assertThat(alertmanager.firing()).isEmpty();
        }
    }

    @Test
    void aSingleTenantIsSentWithThePasswordAndPathOfTheAddress() throws Exception {
        List<String> logins = new CopyOnWriteArrayList<>();
        receive(
                "/am/api/v2/alerts",
                request -> {
                    logins.add(request.getRequestHeaders().getFirst("Authorization"));
                    JSON.readTree(request.getRequestBody()).forEach(received::add);
                });
        try (TestTempo tempo =
                TestTempo.start(
                        folder,
                        "http_api_prefix: /tempo",
                        "alertmanager: {url: 'http://me:p%40ss@" + address() + "/am'}")) {
            send(tempo, "ignored", -1200, -240);
            Eventually.until("an alert is sent", () -> !received.isEmpty());
            assertThat(logins).containsOnly("Basic bWU6cEBzcw==");
            assertThat(received.getFirst().at("/labels/tenant").asText())
                    .isEqualTo("single-tenant");
            assertThat(received.getFirst().path("generatorURL").asText())
                    .matches("http://.+:" + tempo.httpPort() + "/tempo/ui/\\?incident=[-0-9a-f]+");
            assertThat(tempo.get("/status/config").body())
                    .contains("alertmanager")
                    .doesNotContain("p%40ss");
        }
    }

    @Test
    void eachInstanceGetsTheAlertAndTheStatusNamesOneThatIsDown() throws Exception {
        receive("/hook", request -> request.getRequestBody().readAllBytes());
        String hook = "http://" + address() + "/hook";
        try (AlertmanagerProcess first = new AlertmanagerProcess(folder.resolve("first"), hook);
                AlertmanagerProcess second =
                        new AlertmanagerProcess(folder.resolve("second"), hook);
                TestTempo tempo =
                        TestTempo.start(
                                folder.resolve("tempo"),
                                "alertmanager: {url: ['"
                                        + first.url()
                                        + "', '"
                                        + second.url()
                                        + "']}")) {
            second.start();
            send(tempo, "ignored", -1200, -240);
            Eventually.passes(
                    "the second has the alert", () -> assertThat(second.firing()).hasSize(1));
            assertThat(tempo.get("/status/services").body()).contains(first.url());

            first.start();
            Eventually.passes("the first has it too", () -> assertThat(first.firing()).hasSize(1));
            Eventually.passes(
                    "both count as delivered",
                    () ->
                            assertThat(status(tempo).findValuesAsText("problem"))
                                    .containsExactly("", ""));
        }
    }

    @Test
    void withoutTheKeyNothingRuns() throws Exception {
        try (TestTempo tempo = TestTempo.start(folder)) {
            assertThat(tempo.get("/metrics").body())
                    .contains("tempo_periodic_task_failures_total")
                    .doesNotContain("incident-search", "tempo_alertmanager");
        }
    }

    @Test
    void aWrongAddressFailsTheStart() {
        assertThatThrownBy(() -> TestTempo.start(folder, "alertmanager: {url: 'localhost:9093'}"))
                .hasMessageContaining(
                        "alertmanager.url: expected a URL such as http://alertmanager:9093");
        assertThatThrownBy(() ->
                        TestTempo.start(
                                folder,
                                "alertmanager: {url: 'http://" + address() + "/api/v2/alerts'}"))
                .hasMessageContaining(
                        "alertmanager.url: expected the base URL without /api/v2/alerts");
        assertThatThrownBy(() -> TestTempo.start(folder, "ui: {external_url: example.com}"))
                .hasMessageContaining("ui.external_url: expected what precedes /ui/");
    }

    private static JsonNode status(TestTempo tempo) throws Exception {
        return JSON.readTree(tempo.get("/status/alerts", "Accept", "application/json").body());
    }

    private String address() {
        return "127.0.0.1:" + receiver.getAddress().getPort();
    }

    private void receive(String path, HttpHandler reader) {
        receiver.createContext(
                path,
                request -> {
                    reader.handle(request);
                    request.sendResponseHeaders(200, -1);
                    request.close();
                });
    }

    private TestTempo sender(String name, String alertmanager) throws Exception {
        Path data = folder.resolve(name);
        return TestTempo.start(
                data,
                "multitenancy_enabled: true",
                "live_store: {max_block_duration: 1s, max_trace_idle: 100ms, wal: {path: '"
                        + data
                        + "/live'}}",
                "ui: {external_url: 'https://example.com/t/'}",
                "alertmanager: {url: '" + alertmanager + "'}");
    }

    /** Waits until each sender has made another request with this result. */
    private static void awaitMore(String result, List<TestTempo> senders) throws Exception {
        for (TestTempo sender : senders) {
            double before = requests(sender, result);
            Eventually.until(
                    "a " + result + " is counted", () -> requests(sender, result) > before);
        }
    }

    private static double requests(TestTempo sender, String result) throws Exception {
        String series = "tempo_alertmanager_requests_total{result=\"" + result + "\"} ";
        return sender.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .sum();
    }

    /** Sends a request for each second between two that are counted from now. */
    private void send(TestTempo tempo, String tenant, int from, int to) throws Exception {
        byte[] request =
                RootSpans.request(SERVICE, "GET /cart", now + from, now + to, STATUS_CODE_UNSET);
        assertThat(tempo.post(TempoClient.OTLP, request, "X-Scope-OrgID", tenant).statusCode())
                .isEqualTo(200);
    }
}
