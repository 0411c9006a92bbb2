package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.client.grpc.GrpcClients;

import io.tempo.app.process.StartException;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.QueryInstantRequest;
import io.tempo.core.tempopb.QueryInstantResponse;
import io.tempo.core.tempopb.SearchMetrics;
import io.tempo.core.tempopb.SearchRequest;
import io.tempo.core.tempopb.SearchResponse;
import io.tempo.core.tempopb.StreamingQuerierGrpc.StreamingQuerierBlockingStub;
import io.tempo.core.testing.Checkout;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.integration.Asker;
import io.tempo.integration.GoldenAnswers;
import io.tempo.integration.Load;
import io.tempo.integration.PinnedTraces;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Identical instances in this JVM, over a shared folder. */
@FullSuite
class PeersTest {
    private static final int TRACES = 12;

    @TempDir private Path folder;
    private final List<TestTempo> instances = new ArrayList<>();
    private final List<TempoClient> clients = new ArrayList<>();
    private int started;
    private String poll = "5m";

    @AfterEach
    void stop() {
        while (!instances.isEmpty()) {
            stop(0);
        }
    }

    private void start(int count, String log, String yaml) throws StartException {
        start(count, log, "", yaml);
    }

    /** Likewise, with further keys of {@code live_store}. */
    private void start(int count, String log, String liveStore, String yaml) throws StartException {
        for (int i = 0; i < count; i++) {
            TestTempo tempo =
                    TestTempo.startOn(
                            "backend: local\n    blocklist_poll: %s\n    local: {path: \"%s/blocks\"}"
                                    .formatted(poll, folder),
                            """
                            peers: {enabled: true, log: %s, heartbeat_timeout: 5m}
                            live_store: {wal: {path: "%s/live-%d", ingestion_time_range_slack: 72h}, %s}
                            %s
                            """
                                    .formatted(log, folder, started++, liveStore, yaml));
            instances.add(tempo);
            clients.add(tempo.client());
            clients.getLast().awaitReady();
        }
    }

    private void stop(int instance) {
        instances.remove(instance).close();
        clients.remove(instance).close();
    }

    private void send(int instance, byte[] json) throws IOException, InterruptedException {
        instances.get(instance % instances.size()).send("application/json", json);
    }

    /** A request with one span of each trace: the client's side of a call, or the server's. */
    private static byte[] side(boolean server) {
        return side(server, Instant.now());
    }

    private static byte[] side(boolean server, Instant end) {
        long now = end.toEpochMilli() * 1_000_000;
        List<String> spans = new ArrayList<>();
        for (int trace = 1; trace <= TRACES; trace++) {
            spans.add(
                    """
                    {"traceId": "%032x", "spanId": "%016x", "parentSpanId": "%s", "kind": %d,
                     "name": "call", "startTimeUnixNano": "%d", "endTimeUnixNano": "%d"}\
                    """
                            .formatted(
                                    trace,
                                    server ? 2 : 1,
                                    server ? "%016x".formatted(1) : "",
                                    server ? 2 : 3,
                                    now - 1_000_000,
                                    now));
        }
        return """
        {"resourceSpans": [{
          "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "%s"}}]},
          "scopeSpans": [{"spans": [%s]}]}]}\
        """
                .formatted(server ? "shop" : "web", String.join(",", spans))
                .getBytes(UTF_8);
    }

    @Test
    void threeInstancesGiveTheAnswersOfOneProcess() throws Exception {
        start(3, "local", "");
        int next = 0;
        for (byte[] request : Golden.requests()) {
            send(next++, request);
        }
        askGoldenSet();

        // The others have not polled the block list since they started.
        stop(0);
        askGoldenSet();
    }

    @Test
    void bothInstancesKnowAPin() throws Exception {
        poll = "500ms";
        start(2, "local", "");
        PinnedTraces.checkAcross(clients.getFirst(), clients.getFirst(), clients.getLast());
    }

    private void askGoldenSet() throws IOException, InterruptedException {
        int next = 0;
        for (Golden.Query query : GoldenAnswers.queries()) {
            TempoClient client = clients.get(next++ % clients.size());
            HttpResponse<String> response = client.get(GoldenAnswers.path(query));
            assertThat(response.headers().firstValue("x-tempo-partial")).isEmpty();
            GoldenAnswers.check(query, response);
        }
    }

    @Test
    void aTraceIsJudgedWholeAcrossInstancesAndBlocks() throws Exception {
        start(1, "local", "");
        send(0, side(false));
        start(1, "local", "");
        send(1, side(true));
        for (int left = 2; left > 0; left--) {
            TempoClient client = clients.getLast();
            assertThat(client.count("{ kind = client } > { kind = server }")).isEqualTo(TRACES);
            assertThat(client.search("{ } | count() = 2").path("traces")).hasSize(TRACES);
            assertThat(client.search("{ } | count() = 1").path("traces")).isEmpty();
            stop(0);
        }
    }

    @Test
    void bothSidesOfACallMeetInOneInstance() throws Exception {
        start(
                3,
                "bucket",
                """
                overrides: {defaults: {metrics_generator: {processors: [service-graphs]}}}
                metrics_generator:
                  metrics_ingestion_time_range_slack: 10m
                  processor: {service_graphs: {wait: 10m}}
                """);
        String cursor = clients.get(2).json("/api/search?cursor=0").path("cursor").asText();
        send(0, side(false));
        send(1, side(true));

        checkMetricsOfDashboardAndAlerts(clients.get(2));
        assertThat(clients.get(2).count("{ kind = client } > { kind = server }")).isEqualTo(TRACES);
        assertThat(clients.get(2).json("/api/search?limit=99&cursor=" + cursor).path("traces"))
                .hasSize(TRACES);
        Pattern edge =
                Pattern.compile(
                        "traces_service_graph_request_total\\{.*client=\"web\".*server=\"shop\".*}"
                                + " (\\d+)");
        Eventually.passes(
                "every edge is counted once, in series that differ between instances",
                () -> {
                    StringBuilder pages = new StringBuilder();
                    for (TempoClient client : clients) {
                        pages.append(client.get("/generator/metrics").body());
                    }
                    assertThat(edge.matcher(pages).results().map(m -> Integer.valueOf(m.group(1))))
                            .satisfies(counts ->
                                    assertThat(counts.stream().mapToInt(n -> n).sum())
                                            .isEqualTo(TRACES));
                    assertThat(edge.matcher(pages).results().map(m -> m.group().split("} ", -1)[0]))
                            .doesNotHaveDuplicates();
                });
    }

    private static void checkMetricsOfDashboardAndAlerts(TempoClient client) throws Exception {
        Path alerts = Checkout.find("docker/helm/monitoring/alerts.yaml").orElseThrow();
        String used =
                Files.readString(alerts)
                        + Files.readString(alerts.resolveSibling("dashboard.json"));
        String metrics = client.get("/metrics").body();
        assertThat(Pattern.compile("tempo_peers_\\w+").matcher(used).results())
                .isNotEmpty()
                .allSatisfy(name -> assertThat(metrics).containsPattern(name.group() + "[{ ]"));
    }

    /** A job names only the latest blocks, so their owner must say that it holds an older one. */
    @Test
    void lateSpansAreCountedOnceWhileTheirOwnerHoldsTheirBlock() throws Exception {
        String soon = "max_block_duration: 1s, flush_check_period: 200ms, max_trace_idle: 200ms";
        start(1, "local", soon, "");
        Instant end = Instant.now().minus(Duration.ofHours(30));
        send(0, side(false, end));
        Eventually.until(
                "the block is flushed",
                () -> clients.getFirst().get("/metrics").body().contains("blocks_flushed_total 1"));

        start(1, "local", "");

        String count =
                "/api/metrics/query?start=%d&end=%d&q=%s"
                        .formatted(
                                end.getEpochSecond() - 60,
                                end.getEpochSecond() + 60,
                                TestTempo.encode("{} | count_over_time()"));
        for (TempoClient client : clients) {
            assertThat(client.json(count).at("/series/0/value").asInt()).isEqualTo(TRACES);
        }
    }

    @Test
    void streamsCoverAllInstances() throws Exception {
        start(2, "local", "");
        send(0, side(false));
        send(1, side(true));

        for (int instance = 0; instance < 2; instance++) {
            List<SearchResponse> search = streamSearch(instance, "{ } > { kind = server }");
            assertThat(search.getLast().getTracesList()).hasSize(TRACES);
            SearchMetrics jobs = search.getLast().getMetrics();
            assertThat(jobs.getCompletedJobs()).isEqualTo(jobs.getTotalJobs());
            QueryInstantResponse count = streamCount(instance);
            assertThat(count.getStatus()).isEqualTo(PartialStatus.COMPLETE);
            assertThat(count.getSeries(0).getValue()).isEqualTo(2.0 * TRACES);
        }
    }

    private StreamingQuerierBlockingStub streams(int instance) {
        return GrpcClients.builder("gproto+http://localhost:" + instances.get(instance).grpcPort())
                .responseTimeout(Duration.ofMinutes(2))
                .build(StreamingQuerierBlockingStub.class);
    }

    private List<SearchResponse> streamSearch(int instance, String query) {
        List<SearchResponse> messages = new ArrayList<>();
        streams(instance)
                .search(SearchRequest.newBuilder().setQuery(query).setLimit(99).build())
                .forEachRemaining(messages::add);
        return messages;
    }

    /** The last message of a stream that counts all spans. */
    private QueryInstantResponse streamCount(int instance) {
        long now = System.currentTimeMillis() * 1_000_000;
        List<QueryInstantResponse> messages = new ArrayList<>();
        streams(instance)
                .metricsQueryInstant(
                        QueryInstantRequest.newBuilder()
                                .setQuery("{} | count_over_time()")
                                .setStart(now - Duration.ofMinutes(10).toNanos())
                                .setEnd(now)
                                .build())
                .forEachRemaining(messages::add);
        return messages.getLast();
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "bucket"})
    void replacingInstancesUnderLoadFailsNoRequest(String log) throws Exception {
        start(3, log, "");
        Load load = new Load(7);
        try (Asker _ = Asker.start(clients.getFirst(), load);
                Load.Senders senders = load.start(clients.getFirst(), 2, 300)) {
            for (int round = 0; round < 2; round++) {
                senders.awaitAcknowledged(Math.min(600, load.acknowledgedRequests() + 4));
                stop(1);
                start(1, log, "");
            }
        }

        long spans = load.acknowledged().values().stream().mapToLong(n -> n).sum();
        assertThat(spans).as("no request was refused").isEqualTo(load.sentSpans());
        for (TempoClient client : clients) {
            assertThat(client.count("{}")).isEqualTo(spans);
            JsonNode page = client.json("/status/peers", "Accept", "application/json");
            assertThat(page.findValuesAsText("state"))
                    .containsExactlyInAnyOrder("self", "active", "active");
        }
    }

    @Test
    void answersArePartialWhileAnInstanceIsMissing() throws Exception {
        Path members = Files.createDirectories(folder.resolve("blocks/@peers/members"));
        Files.writeString(
                members.resolve(UUID.randomUUID() + ".json"),
                """
                {"name": "crashed", "address": "127.0.0.1:%d", "log": "local"}\
                """
                        .formatted(FixedPorts.next()));
        start(1, "local", "");
        send(0, side(false));

        TempoClient client = clients.getFirst();
        HttpResponse<String> search = client.get(TempoClient.searchPath("{}"));
        assertThat(search.headers().firstValue("x-tempo-partial").orElseThrow())
                .contains("recent data of instance crashed at 127.0.0.1");
        JsonNode answer = Golden.parse(search.body());
        assertThat(answer.path("traces")).hasSize(TRACES);
        assertThat(answer.at("/metrics/completedJobs").asInt())
                .isLessThan(answer.at("/metrics/totalJobs").asInt());
        assertThat(client.trace(new TraceId(0, 1), "").getStatus())
                .isEqualTo(PartialStatus.PARTIAL);
        for (String path : List.of("1", "1/outline", "1?q=%7B%7D&keep_hierarchy=true")) {
            assertThat(client.get("/api/v2/traces/" + path).headers().firstValue("x-tempo-partial"))
                    .hasValueSatisfying(header -> assertThat(header).contains("instance crashed"));
        }
        assertThat(client.get("/metrics").body())
                .containsPattern("tempo_query_frontend_partial_answers_total [1-9]");
        JsonNode rate = client.json("/api/metrics/query_range?since=1m&q=%7B%7D%7Crate()");
        assertThat(rate.path("status").asText()).isEqualTo("PARTIAL");
        assertThat(rate.path("message").asText()).contains("instance crashed");

        SearchMetrics jobs = streamSearch(0, "{}").getLast().getMetrics();
        assertThat(jobs.getCompletedJobs()).isLessThan(jobs.getTotalJobs());
        assertThat(streamCount(0).getStatus()).isEqualTo(PartialStatus.PARTIAL);
    }

    @Test
    void aRedactionWaitsForAllInstancesAndTheirLogs() throws Exception {
        start(3, "bucket", "");
        send(0, side(false));
        send(1, side(true));

        TempoClient client = clients.get(2);
        HttpRequest request =
                client.request("/api/redactions")
                        .header("Content-Type", "application/json")
                        .POST(BodyPublishers.ofString("{\"query\": \"{ name = `call` }\"}"))
                        .build();
        String body = client.http().send(request, BodyHandlers.ofString()).body();
        String path = "/api/redactions/" + Golden.parse(body).path("id").asText();
        Eventually.value(
                "it is done: " + body,
                () -> client.json(path),
                redaction -> redaction.path("state").asText().equals("done"));

        for (TempoClient each : clients) {
            assertThat(each.count("{}")).isZero();
        }
        try (Stream<Path> logs = Files.walk(folder.resolve("blocks/@peers/log"))) {
            for (Path object : logs.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(object, ISO_8859_1)).doesNotContain("call");
            }
        }
    }

    @Test
    void aGlobalRateIsDividedAmongTheInstances() throws Exception {
        byte[] request = side(false);
        start(
                2,
                "local",
                """
                overrides:
                  defaults:
                    ingestion: {rate_strategy: global, rate_limit_bytes: 10, burst_size_bytes: %d}
                """
                        .formatted(request.length));

        assertThat(refusal(request)).contains("its 5 bytes a second", "among 2 distributors");
        stop(1);
        assertThat(refusal(request)).contains("its 10 bytes a second");
    }

    private String refusal(byte[] request) {
        return Eventually.value(
                        "the burst is used up",
                        () -> instances.getFirst().post("application/json", request),
                        response -> response.statusCode() == 429)
                .body();
    }
}
