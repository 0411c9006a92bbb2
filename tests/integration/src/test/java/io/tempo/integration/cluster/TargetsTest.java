package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import io.tempo.app.process.TempoProcess;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.S3TestServer;
import io.tempo.integration.DistributedConfig;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;

/** The targets of a distributed deployment, with a real broker and the configuration file. */
@Timeout(600)
@FullSuite
final class TargetsTest {

    @TempDir private Path folder;

    private final HttpClient http = HttpClient.newHttpClient();
    private final Map<String, TempoProcess> processes = new LinkedHashMap<>();
    private KafkaBroker broker;
    private DistributedConfig config;

    private void configure(String kafka) throws IOException {
        S3TestServer s3 = S3TestServer.shared();
        config = new DistributedConfig(folder, kafka, s3, s3.newBucket());
    }

    @AfterEach
    void stop() {
        processes.values().forEach(TempoProcess::close);
        http.close();
        if (broker != null) {
            broker.close();
        }
    }

    private void start(String target) throws Exception {
        processes.put(target, TempoProcess.start(config.load(target)));
    }

    private HttpResponse<String> get(String target, String path, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(
                        URI.create("http://localhost:" + processes.get(target).httpPort() + path));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private JsonNode json(String target, String path) throws Exception {
        HttpResponse<String> response = get(target, path, "Accept", "application/json");
        assertThat(response.statusCode()).as(path).isEqualTo(200);
        return new ObjectMapper().readTree(response.body());
    }

    /** Waits until a component's answer to {@code /ready} is as it should be. */
    private void awaitReady(String target, int status, String text) {
        Eventually.passes(
                target + " answers as it should when asked whether it is ready",
                () -> {
                    HttpResponse<String> answer = get(target, "/ready");
                    assertThat(answer.body()).contains(text);
                    assertThat(answer.statusCode()).isEqualTo(status);
                });
    }

    private void awaitReady(String target) {
        awaitReady(target, 200, "");
    }

    private void assertUnready(String target, String reason) {
        awaitReady(target, 503, reason);
    }

    @Test
    void componentsAreReadyOnceWhatTheyNeedIsThere() throws Exception {
        broker = KafkaBroker.away(Files.createDirectory(folder.resolve("kafka")));
        configure(broker.address());
        for (String target :
                List.of(
                        "distributor",
                        "live-store",
                        "block-builder",
                        "metrics-generator",
                        "query-frontend")) {
            start(target);
        }
        config.frontend("localhost:" + processes.get("query-frontend").grpcPort());
        assertUnready("distributor", "cannot write to the span log");
        assertUnready("live-store", "cannot read the span log");
        assertUnready("block-builder", "cannot read the span log");
        assertUnready("metrics-generator", "cannot read the span log");
        assertUnready("query-frontend", "no querier is connected");
        checkPagesWithoutKafka();

        broker.start();
        for (String target :
                List.of("distributor", "live-store", "block-builder", "metrics-generator")) {
            awaitReady(target);
        }
        assertUnready("query-frontend", "no querier is connected");
        start("querier");
        awaitReady("querier");
        awaitReady("query-frontend");
        checkPages();
        checkPartitions();
        checkLiveStores();

        processes.remove("querier").close();
        assertUnready("query-frontend", "no querier is connected");
    }

    @Test
    void aWorkerAsksTheSchedulerForJobs() throws Exception {
        configure("localhost:" + FixedPorts.next());
        start("backend-scheduler");
        awaitReady("backend-scheduler");
        config.scheduler("localhost:" + processes.get("backend-scheduler").grpcPort());
        start("backend-worker");
        awaitReady("backend-worker");

        Eventually.until(
                "the worker has been told that there is nothing to do",
                () ->
                        get("backend-scheduler", "/metrics")
                                .body()
                                .contains("tempo_backend_scheduler_jobs_not_found_total{"));
        assertThat(get("backend-scheduler", "/status/backendscheduler").body()).contains("TENANT");
    }

    /** All at once, since each waits for Kafka. */
    private void checkPagesWithoutKafka() throws Exception {
        Map<String, Future<JsonNode>> pages = new LinkedHashMap<>();
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (String target : processes.keySet()) {
                pages.put(target, clients.submit(() -> json(target, "/partition-ring")));
            }
        }
        for (Map.Entry<String, Future<JsonNode>> page : pages.entrySet()) {
            assertThat(page.getValue().get().path("problem").asText())
                    .as(page.getKey())
                    .contains("tempo at");
        }
    }

    private void checkPages() throws Exception {
        for (Map.Entry<String, TempoProcess> process : processes.entrySet()) {
            String target = process.getKey();
            assertThat(get(target, "/status/services").body())
                    .as(target)
                    .containsPattern("server +Running")
                    .doesNotContain("Starting")
                    .doesNotContain("Failed");
            assertThat(get(target, "/status/endpoints").body())
                    .contains("/ready")
                    .contains("/partition-ring");
            assertThat(get(target, "/status/config").body()).contains("target: " + target);
            assertThat(get(target, "/status/config?mode=diff").body()).contains("kafka:");
            assertThat(get(target, "/status/runtime_config").body()).contains("defaults:");
            assertThat(get(target, "/status/version").body()).contains("tempo, version");
            assertThat(get(target, "/status").body())
                    .contains("GET /status/version", "GET /status/config");
            assertThat(get(target, "/status/config").body())
                    .doesNotContain(S3TestServer.SECRET_KEY);
            assertThat(get(target, "/metrics").body()).contains("tempo_build_info");
            boolean asksAndAnswers = target.equals("query-frontend");
            assertThat(get(target, "/api/echo").statusCode())
                    .as(target)
                    .isEqualTo(asksAndAnswers ? 200 : 404);
        }
    }

    private void checkPartitions() throws Exception {
        for (String target : processes.keySet()) {
            JsonNode partitions =
                    awaitPage(target, "/partition-ring", TargetsTest::isComplete)
                            .path("partitions");
            assertThat(partitions).as(target).hasSize(6);
            for (int p = 0; p < partitions.size(); p++) {
                JsonNode partition = partitions.get(p);
                assertThat(partition.path("id").intValue()).as(target).isEqualTo(p);
                assertThat(partition.path("state").intValue()).as(target).isEqualTo(2);
                assertThat(partition.path("owner_ids"))
                        .as(target)
                        .extracting(JsonNode::textValue)
                        .containsExactly("live-store-zone-a-0");
                assertThat(partition.path("owners").path(0).path("address").textValue())
                        .endsWith(":" + processes.get("live-store").grpcPort());
                assertThat(partition.path("end_offset").isIntegralNumber()).isTrue();
                assertThat(partition.path("groups"))
                        .as(target)
                        .extracting(group -> group.path("group").textValue())
                        .containsExactly("block-builder", "live-store-zone-a", "metrics-generator");
                assertThat(partition.path("groups"))
                        .allMatch(group -> group.path("lag_records").isIntegralNumber());
            }
            assertThat(get(target, "/partition-ring").body()).contains("<table>");
        }
        for (String target : List.of("live-store", "block-builder")) {
            awaitPage(target, "/partition-ring", page -> page.path("own_partitions").size() == 6);
        }
    }

    /**
     * Whether Kafka has answered everything in the time that the page has for it, and who asks it
     * now and then knows the live-store.
     */
    private static boolean isComplete(JsonNode page) {
        JsonNode partitions = page.path("partitions");
        return partitions.findValues("lag_records").size() == 18
                && partitions.findValues("owner_ids").stream().noneMatch(JsonNode::isEmpty);
    }

    /** Asks for a page until it is as it should be. */
    private JsonNode awaitPage(String target, String path, Predicate<JsonNode> expected) {
        return Eventually.value(target + path + " is complete", () -> json(target, path), expected);
    }

    private void checkLiveStores() throws Exception {
        for (String target : List.of("live-store", "querier", "query-frontend")) {
            JsonNode ring =
                    awaitPage(
                            target,
                            "/live-store/ring",
                            page -> page.at("/shards/0/partitions").size() == 6);
            assertThat(Instant.parse(ring.path("now").textValue()))
                    .isCloseTo(Instant.now(), within(5, ChronoUnit.MINUTES));
            assertThat(ring.path("shards")).as(target).hasSize(1);
            JsonNode shard = ring.path("shards").path(0);
            assertThat(shard.path("id").textValue()).isEqualTo("live-store-zone-a-0");
            assertThat(shard.path("state").textValue()).isEqualTo("ACTIVE");
            assertThat(shard.path("address").textValue())
                    .endsWith(":" + processes.get("live-store").grpcPort());
            assertThat(shard.path("zone").textValue())
                    .isEqualTo(json("live-store", "/partition-ring").path("zone").textValue());
            assertThat(shard.path("partitions")).as(target).hasSize(6);
            assertThat(get(target, "/live-store/ring").body()).contains("<table>");
        }
    }
}
