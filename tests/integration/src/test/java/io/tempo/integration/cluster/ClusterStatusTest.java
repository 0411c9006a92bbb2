package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ObjectArrays;
import com.google.common.util.concurrent.RateLimiter;

import io.opentelemetry.proto.trace.v1.Status.StatusCode;
import io.tempo.app.Outcome;
import io.tempo.core.json.Json;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.S3Faults;
import io.tempo.core.testing.S3TestServer;
import io.tempo.integration.MainProcess;
import io.tempo.integration.RootSpans;
import io.tempo.integration.TempoClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** {@code tempo status} on one process of each required component, a broker and a bucket. */
@FullSuite
class ClusterStatusTest {

    private static final String FRONTEND = "query-frontend";
    private static final List<String> OTHERS =
            List.of(
                    "querier",
                    "distributor",
                    "live-store",
                    "block-builder",
                    "backend-scheduler",
                    "backend-worker");

    @TempDir private Path folder;
    private final Map<String, ChildJvm> processes = new HashMap<>();
    private final Map<String, Integer> ports = new HashMap<>();
    private KafkaBroker broker;
    private S3Faults bucket;
    private String s3;

    @BeforeEach
    void startFrontend() throws IOException {
        broker = KafkaBroker.start(Files.createDirectory(folder.resolve("kafka")));
        bucket = new S3Faults(S3TestServer.shared().port());
        s3 = S3TestServer.yaml(bucket.port(), S3TestServer.shared().newBucket());
        start(FRONTEND);
    }

    @AfterEach
    void stop() throws IOException {
        processes.values().forEach(ChildJvm::close);
        bucket.close();
        broker.close();
    }

    @Test
    void eachOutageIsOneProblemUntilItEnds() throws Exception {
        Outcome first =
                Eventually.value(
                        "a new frontend knows nothing",
                        () -> tempo("status"),
                        said -> said.out().contains("No report has arrived"));
        // On a slow machine, it has been without a querier for 30 s by now.
        assertThat(first.code()).isEqualTo(first.out().startsWith("Degraded") ? 3 : 4);
        startOthers();
        try (TempoClient client = new TempoClient(port(FRONTEND), port("otlp"))) {
            long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
            Eventually.until(
                    "the sender is listed",
                    () -> {
                        client.send(
                                RootSpans.request(
                                        "shop", "/", now, now + 1, StatusCode.STATUS_CODE_OK));
                        return status().at("/services/0/bytesPerSecond").asDouble() > 0;
                    });
        }
        assertThat(tempo("status").out()).contains("shop", "live-store-0", "retention 14d");

        broker.pause();
        try {
            awaitOnly("kafka", "Spans are refused, and results end at");
            Eventually.value(
                    "a query names Kafka",
                    () -> tempo("query", "search", "{ }").err(),
                    text -> text.contains("gets no response from Kafka"));
        } finally {
            broker.resume();
        }
        awaitHealthy();

        processes.get("querier").kill();
        awaitOnly("lost|missing", "querier");
        Eventually.value(
                "a query says why it waits",
                () -> tempo("query", "search", "{ }", "--timeout=2s").err(),
                text -> text.contains("waiting for a querier"));
        start("querier");
        awaitHealthy();

        processes.get(FRONTEND).terminate();
        Outcome unreachable = tempo("status");
        assertThat(unreachable.code()).isEqualTo(1);
        assertThat(unreachable.err()).contains("kubectl port-forward");
        try (TempoClient distributor = new TempoClient(port("distributor"), 0)) {
            distributor.awaitReady();
        }
    }

    @Test
    @Timeout(value = 40, unit = TimeUnit.MINUTES)
    @EnabledIfSystemProperty(
            named = "status.walk",
            matches = "true",
            disabledReason = "takes 15 minutes; -Dstatus.walk=true runs it")
    void theBucketAndEachComponentAreNamedHoweverTheyStop() throws Exception {
        startOthers();
        bucket.when(_ -> S3Faults.Fate.ANSWER_IS_HELD);
        awaitOnly("bucket", "backend-scheduler");
        bucket.when(_ -> S3Faults.Fate.PASSES);
        awaitHealthy();
        for (String target : OTHERS) {
            processes.get(target).terminate();
            awaitOnly("missing", "No " + target);
            start(target);
            awaitHealthy();

            processes.get(target).kill();
            awaitOnly("lost", target);
            start(target);
            awaitHealthy();
        }
    }

    private void startOthers() throws IOException {
        for (String target : OTHERS) {
            start(target);
        }
        awaitHealthy();
    }

    private void awaitHealthy() {
        await(
                "a healthy cluster",
                status ->
                        status.path("verdict").asText().equals("healthy")
                                && status.path("instances")
                                        .valueStream()
                                        .allMatch(
                                                one -> one.path("state").asText().equals("ready")));
    }

    private void awaitOnly(String kinds, String text) {
        await(
                "one problem, " + kinds + ": " + text,
                status ->
                        status.path("problems").size() == 1
                                && status.at("/problems/0/kind").asText().matches(kinds)
                                && status.path("problems").toString().contains(text));
        assertThat(tempo("status").code()).isEqualTo(3);
    }

    private void await(String what, Predicate<JsonNode> test) {
        RateLimiter polls = RateLimiter.create(1);
        JsonNode status =
                Eventually.value(
                        what,
                        () -> {
                            polls.acquire();
                            return status();
                        },
                        test);
        System.out.println(Instant.now() + " " + what + " " + status.path("problems"));
    }

    private JsonNode status() throws IOException {
        return Json.MAPPER.readTree(tempo("status", "--json").out());
    }

    private Outcome tempo(String... arguments) {
        return Outcome.of(ObjectArrays.concat(arguments, "--url=127.0.0.1:" + port(FRONTEND)));
    }

    private int port(String use) {
        return ports.computeIfAbsent(use, _ -> FixedPorts.next());
    }

    private void start(String target) throws IOException {
        String yaml =
                """
                auth: {internal_token: the-secret-of-the-components}
                server: {http_listen_address: 127.0.0.1, http_listen_port: %d, grpc_listen_address: 127.0.0.1, grpc_listen_port: %d}
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "127.0.0.1:%d"}}}}}
                ingest: {kafka: {address: "%s", topic: tempo, auto_create_topic_default_partitions: 2}}
                live_store: {ring: {instance_id: live-store-0}, wal: {path: "HOME/live"}, shutdown_marker_dir: "HOME/markers"}
                block_builder: {wal: {path: "HOME/builder"}}
                query_frontend: {query_end_cutoff: 0s}
                querier: {frontend_worker: {frontend_address: "127.0.0.1:%d"}}
                backend_worker: {backend_scheduler_addr: "127.0.0.1:%d"}
                storage: {trace: {backend: s3, s3: %s}}
                """
                        .formatted(
                                port(target),
                                port(target + " gRPC"),
                                port("otlp"),
                                broker.address(),
                                port(FRONTEND + " gRPC"),
                                port("backend-scheduler gRPC"),
                                s3)
                        .replace("HOME", folder.resolve(target).toString());
        Path file = Files.writeString(folder.resolve(target + ".yaml"), yaml);
        processes.put(
                target,
                MainProcess.command("-target=" + target, "-config.file=" + file)
                        .start(folder.resolve(target + ".log")));
    }
}
