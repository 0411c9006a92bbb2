package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.files.FileTrees;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.peers.BlockHandover;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.DeletedBlocks;
import io.tempo.core.testing.Checkout;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.xerial.snappy.Snappy;

import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Opens what the jars of releases have stored, as {@link ReleaseStoreWriterTest} made them do. It
 * checks answers, so an index of an old version may be used or ignored.
 */
@Timeout(300)
final class ReleaseStoresTest {

    private static final String ADDRESS = "(127\\.0\\.0\\.1|localhost):\\d+";
    private static final String FOLDER =
            """
            storage: {trace: {backend: local, local: {path: "HOME/store"}, blocklist_poll: 1s}}
            backend_worker:
              backoff: {max_period: 500ms}
              compaction: {block_retention: 0, compacted_block_retention: 1000000h}
            """;

    @TempDir private Path folder;
    private ReleaseStore store;
    private String token = "none";

    static List<String> releases() throws IOException {
        try (Stream<Path> files = Files.list(Checkout.find(ReleaseStore.ARCHIVES).orElseThrow())) {
            return files.map(file -> file.getFileName().toString().replace(ReleaseStore.SUFFIX, ""))
                    .sorted()
                    .toList();
        }
    }

    /** Leaves out the tenant {@code large}, whose block each server would index again. */
    private void unpack(String release) throws IOException {
        unpack(release, name -> !name.contains("/large/"));
    }

    private void unpack(String release, Predicate<String> wanted) throws IOException {
        Path archives = Checkout.find(ReleaseStore.ARCHIVES).orElseThrow();
        store =
                ReleaseStore.unpack(
                        archives.resolve(release + ReleaseStore.SUFFIX), folder, wanted);
    }

    @ParameterizedTest
    @MethodSource("releases")
    @FullSuite
    void aSingleProcessGoesOnAfterACrash(String release) throws Exception {
        unpack(release, _ -> true);
        token = Files.readString(folder.resolve("single/secret"));
        List<String> samples = new CopyOnWriteArrayList<>();
        HttpServer prometheus =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        prometheus.createContext(
                "/",
                exchange -> {
                    byte[] request = Snappy.uncompress(exchange.getRequestBody().readAllBytes());
                    samples.add(new String(request, StandardCharsets.ISO_8859_1));
                    exchange.sendResponseHeaders(204, -1);
                    exchange.close();
                });
        prometheus.start();
        String more =
                """
                auth: {tokens_file: "HOME/tokens.yaml"}
                overrides: {user_configurable_overrides: {enabled: true}}
                metrics_generator:
                  storage:
                    path: "HOME/generator"
                    remote_write: [{name: prometheus, url: "http://127.0.0.1:%d/write"}]
                """
                        .formatted(prometheus.getAddress().getPort());
        try (var tempo = new Server("single", "live", FOLDER + more)) {
            tempo.has("version4", 4);
            tempo.has("merged", 4);
            tempo.has("day", 19);
            if (releasesSince("0.13").anyMatch(release::equals)) {
                assertThat(tempo.get("day", "/api/pins").at("/pins/0/pinnedUnixMs").asLong())
                        .isPositive();
                assertThat(
                                tempo.get("day", "/api/v2/traces/" + ReleaseStore.traceId(1))
                                        .has("message"))
                        .isFalse();
            }
            tempo.has("recent", 4);
            tempo.has("redacted", 3);
            tempo.finds("large", "{ status = error } > { }", odd(ReleaseStore.LARGE_TRACES));
            tempo.counts("large", "{ name = \"GET /cart\" }", ReleaseStore.LARGE_TRACES);
            tempo.finds("truncated", "{ span.tempo.truncated_attributes = \"statement\" }", odd(1));
            assertThat(
                            tempo.get("truncated", "/api/v2/traces/" + ReleaseStore.traceId(1))
                                    .path("message")
                                    .asText())
                    .contains("statement");
            assertThat(tempo.get("recent", "/api/overrides").toString()).contains("span-metrics");
            assertThat(tempo.client.get("/api/overrides").statusCode()).isEqualTo(401);
            assertThat(tempo.get("redacted", "/api/redactions").findValuesAsText("state"))
                    .containsExactly("deleting");

            Eventually.passes("the redaction goes on", () -> tempo.has("pending", 3));
            Eventually.passes("a longer retention restores a block", () -> tempo.has("expired", 4));
            Eventually.until(
                    "the queued samples are sent",
                    () -> samples.stream().anyMatch(request -> request.contains("GET /stock")));
        } finally {
            prometheus.stop(0);
        }
    }

    /** The live-store's copies would otherwise answer for the blocks. */
    @ParameterizedTest
    @MethodSource("releases")
    void theStoreAloneAnswers(String release) throws Exception {
        unpack(release);
        // Inputs name their successor since 0.6, and become live again if it is lost.
        if (!release.equals("0.5")) {
            FileTrees.delete(
                    store.files("single/store/merged", "/meta.json").getFirst().getParent());
        }
        try (var tempo = new Server("single", "empty", FOLDER)) {
            tempo.has("version4", 4);
            tempo.has("day", 19);
            tempo.has("redacted", 3);
            Eventually.passes("the inputs are live again", () -> tempo.has("merged", 4));
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    @FullSuite
    void aPeerTakesOverTheLogs(String release) throws Exception {
        unpack(release);
        store.replace("@peers/members/.*", ADDRESS, "127.0.0.1:" + FixedPorts.next());
        // A merge would hide spans that were recovered twice.
        String peers =
                """
                peers: {enabled: true, log: bucket, heartbeat_timeout: 5s}
                overrides: {defaults: {compaction: {compaction_disabled: true}}}
                """;
        try (var tempo = new Server("peers", "second", FOLDER + peers)) {
            for (String tenant : List.of("left", "taken", "recent")) {
                Eventually.passes("all logs are blocks", () -> tempo.has(tenant, 4));
            }
        }
        try (var objects = new LocalObjectStore(folder.resolve("peers/store"))) {
            UUID member = new UUID(0, 1);
            objects.put(BlockHandover.key(member), folder.resolve("peers/handover.json"));
            assertThat(BlockHandover.read(objects, member).orElseThrow().blocks().values())
                    .containsExactly(new TenantId("left"));
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    @ResourceLock(SharedBroker.LOCK)
    @FullSuite
    void aBlockBuilderReadsTheSpanLog(String release) throws Exception {
        unpack(release);
        try (var objects = new LocalObjectStore(folder.resolve("kafka/store"))) {
            assertThat(PartitionCheckpoint.read(objects, "released", 0).orElseThrow().offset())
                    .isEqualTo(1);
        }
        // All tests share the broker.
        String topic = "released-" + UUID.randomUUID();
        Path claims = folder.resolve("kafka/store/span-log." + topic + ".block-builders.json");
        Files.move(claims.resolveSibling("span-log.released.block-builders.json"), claims);
        String address = SharedBroker.get().address();
        String builder =
                """
                target: block-builder
                ingest: {kafka: {address: "%s", topic: %s, consumer_group: %2$s, auto_create_topic_default_partitions: 1}}
                block_builder: {instance_id: new, assigned_partitions: {new: [0]}, consume_cycle_duration: 1s}
                """
                        .formatted(address, topic);
        try (var _ = new Server("kafka", "live", FOLDER + builder);
                var producer =
                        new KafkaProducer<>(
                                Map.<String, Object>of("bootstrap.servers", address),
                                new StringSerializer(),
                                new ByteArraySerializer())) {
            byte[] record = Files.readAllBytes(folder.resolve("kafka/record"));
            var sent = new ProducerRecord<>(topic, 0, "logged", record);
            for (Path header : store.files("kafka", "/header\\.\\w+")) {
                String name = header.getFileName().toString().replace("header.", "");
                sent.headers().add(name, Files.readAllBytes(header));
            }
            producer.send(sent).get();
            Eventually.passes(
                    "the record is in a block",
                    () -> assertThat(store.files("kafka/store/logged", "/meta.json")).hasSize(1));
            assertThat(Golden.parse(Files.readString(claims)).fieldNames())
                    .toIterable()
                    .containsExactlyInAnyOrder("old", "new");
        }
        try (var tempo = new Server("kafka", "live", FOLDER)) {
            tempo.has("built", 4);
            tempo.has("logged", 4);
        }
    }

    static Stream<String> releasesSince06() throws IOException {
        return releasesSince("0.6");
    }

    static Stream<String> releasesSince09() throws IOException {
        return releasesSince("0.9");
    }

    static Stream<String> releasesSince010() throws IOException {
        return releasesSince("0.10");
    }

    static Stream<String> releasesSince011() throws IOException {
        return releasesSince("0.11");
    }

    static Stream<String> releasesSince012() throws IOException {
        return releasesSince("0.12");
    }

    private static Stream<String> releasesSince(String first) throws IOException {
        return releases().stream()
                .filter(release -> Version.parse(release).compareTo(Version.parse(first)) >= 0);
    }

    @ParameterizedTest
    @MethodSource("releasesSince09")
    void aLoggedExceptionIsFoundButIsNoSpan(String release) throws Exception {
        unpack(release);
        try (var tempo = new Server("single", "empty", FOLDER)) {
            tempo.finds("exception", "{ event.exception.type = \"OutOfStock\" }", 1);
            tempo.counts("exception", "{ }", 8);
        }
    }

    @ParameterizedTest
    @MethodSource("releasesSince010")
    void groupsKeepWeightsProbesAndSharedIds(String release) throws Exception {
        unpack(release);
        try (var tempo = new Server("groups", "empty", FOLDER)) {
            tempo.has("day", 19);
            tempo.counts("mixed", "{ }", 2 * (1 + 2 + 3));
            String weighted = "{ } | count_over_time() with (extrapolate=true)";
            assertThat(
                            tempo.get("mixed", "/api/metrics/query?" + tempo.parameters(weighted))
                                    .at("/series/0/value")
                                    .asLong())
                    .isEqualTo(2 * (1 + 2 * 4 + 3));
            assertThat(tempo.get("mixed", "/api/map?" + tempo.parameters("{ }")).path("edges"))
                    .extracting(edge -> edge.path("calls").asLong())
                    .containsExactly(2L * (4 + 1));
        }
    }

    @ParameterizedTest
    @MethodSource("releasesSince011")
    void groupsKeepGraphQlOperationsStreamsAndOwnWeights(String release) throws Exception {
        unpack(release);
        try (var tempo = new Server("groups", "empty", FOLDER)) {
            tempo.counts("protocols", "{ }", 2 * (2 + 1 + 1 + 2));
            String weighted = "{ } | count_over_time() with (extrapolate=true)";
            assertThat(
                            tempo.get(
                                            "protocols",
                                            "/api/metrics/query?" + tempo.parameters(weighted))
                                    .at("/series/0/value")
                                    .asLong())
                    .isEqualTo(2 * (2 + 1 + 1 + 4 + 1));
            assertThat(
                            tempo.get("protocols", "/api/errors?" + tempo.parameters("{ }"))
                                    .findValues("roots"))
                    .flatMap(roots -> roots.findValuesAsText("operation"))
                    .containsExactlyInAnyOrder("mutation Pay", "shop.Flags/Watch");
        }
    }

    /** Without the epoch, a block-builder would not notice that Kafka has lost records. */
    @ParameterizedTest
    @MethodSource("releasesSince012")
    void aCheckpointKeepsItsLeaderEpoch(String release) throws Exception {
        unpack(release);
        try (var objects = new LocalObjectStore(folder.resolve("kafka/store"))) {
            assertThat(PartitionCheckpoint.read(objects, "released", 0).orElseThrow().leaderEpoch())
                    .contains(0);
        }
    }

    /** Otherwise a retry that reaches an upgraded distributor would count twice. */
    @ParameterizedTest
    @MethodSource("releasesSince09")
    void aRecordKeepsItsFingerprint(String release) throws Exception {
        unpack(release);
        Header header =
                DuplicateRecordDetector.header(
                        "logged".getBytes(StandardCharsets.UTF_8),
                        Files.readAllBytes(folder.resolve("kafka/record")));
        assertThat(folder.resolve("kafka/header." + header.key())).hasBinaryContent(header.value());
    }

    @ParameterizedTest
    @MethodSource("releasesSince06")
    void deletedBlocksAreRemembered(String release) throws Exception {
        unpack(release);
        List<Path> copies = store.files("single/live/blocks/version4", "/meta.json");
        assertThat(copies).hasSize(2);
        try (var objects = new LocalObjectStore(folder.resolve("single/store"))) {
            for (Path copy : copies) {
                UUID block = UUID.fromString(copy.getParent().getFileName().toString());
                assertThat(
                                new DeletedBlocks(objects)
                                        .contains(new TenantId("version4"), block, Instant.EPOCH))
                        .isTrue();
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releasesSince06")
    void aBucketThatHasWorkedMayBeAway(String release) throws Exception {
        unpack(release);
        int closed = FixedPorts.next();
        store.replace("/last-bucket", ADDRESS, "localhost:" + closed);
        String s3 =
                S3TestServer.yaml(
                        closed,
                        Files.readString(folder.resolve("bucket/name")),
                        "retry_max_attempts: 1");
        String yaml =
                store.yaml(
                        "bucket",
                        "live",
                        0,
                        0,
                        "storage: {trace: {backend: s3, s3: %s}}".formatted(s3));
        try (var tempo = TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", yaml))) {
            assertThat(tempo.otlpHttpPort()).isPositive();
        }
    }

    private static int[] odd(int last) {
        return IntStream.rangeClosed(1, last).filter(number -> number % 2 == 1).toArray();
    }

    private static List<Span> spans(List<ResourceSpans> resources) {
        return resources.stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .toList();
    }

    /** Today's server on the files of a deployment. */
    private final class Server implements AutoCloseable {
        private final TempoProcess process;
        private final TempoClient client;

        Server(String deployment, String disk, String more) throws Exception {
            String yaml = store.yaml(deployment, disk, 0, 0, more);
            process = TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", yaml));
            client = new TempoClient(process.httpPort(), 0);
            client.awaitReady();
        }

        private String[] headers(String tenant) {
            return new String[] {"X-Scope-OrgID", tenant, "Authorization", "Bearer " + token};
        }

        JsonNode get(String tenant, String path) throws Exception {
            HttpResponse<String> response = client.get(path, headers(tenant));
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
            assertThat(response.headers().firstValue("x-tempo-partial")).isEmpty();
            return Golden.parse(response.body());
        }

        /** Checks that a tenant has exactly the traces from 1 to {@code last}. */
        void has(String tenant, int last) throws Exception {
            finds(tenant, "{ }", IntStream.rangeClosed(1, last).toArray());
            finds(tenant, "{ span.item = \"item-3\" }", 3);
            finds(tenant, "{ status = error } > { span.shelf = \"shelf-1\" }", odd(last));
            counts(tenant, "{ }", 2 * last);
            counts(
                    tenant,
                    "{ resource.service.name = \"shop\" && status = error }",
                    odd(last).length);
            counts(tenant, "{ span.shelf = \"shelf-0\" }", last / 2);
            for (int number = 1; number <= last; number++) {
                TraceId id = TraceId.fromHex(ReleaseStore.traceId(number));
                var trace = client.trace(id, "", headers(tenant)).getTrace();
                assertThat(spans(trace.getResourceSpansList()))
                        .containsExactlyInAnyOrderElementsOf(
                                spans(store.trace(number).getResourceSpansList()));
            }
        }

        void finds(String tenant, String query, int... traces) throws Exception {
            List<String> found = new ArrayList<>();
            get(tenant, "/api/search?limit=100" + parameters(query))
                    .path("traces")
                    .forEach(trace -> found.add(trace.path("traceID").asText()));
            assertThat(found)
                    .as("%s of %s", query, tenant)
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.of(traces).mapToObj(ReleaseStore::traceId).toList());
        }

        void counts(String tenant, String filter, int spans) throws Exception {
            String path = "/api/metrics/query?" + parameters(filter + " | count_over_time()");
            assertThat(get(tenant, path).at("/series/0/value").asLong())
                    .as("%s of %s", filter, tenant)
                    .isEqualTo(spans);
        }

        private String parameters(String query) {
            long start = store.startSeconds() - 3600;
            return "&start=%d&end=%d&q=%s"
                    .formatted(start, start + 86_400, TestTempo.encode(query));
        }

        @Override
        public void close() {
            client.close();
            process.close();
        }
    }
}
