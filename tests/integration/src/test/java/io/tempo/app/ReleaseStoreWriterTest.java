package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.logs.v1.LogsData;
import io.opentelemetry.proto.logs.v1.SeverityNumber;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.core.testing.Checkout;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.TempoClient;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;

/**
 * Lets the jar of a release write each stored format, and archives the files for {@link
 * ReleaseStoresTest}. A step of {@code RELEASING.md}. For a new format, add a tenant or a
 * deployment.
 */
@EnabledIfSystemProperty(named = "release.jar", matches = ".+")
@ResourceLock(SharedBroker.LOCK)
final class ReleaseStoreWriterTest {

    private static final String MAIN = "io.tempo.app.Main";
    private static final String QUICK_BLOCKS =
            "  max_block_duration: 1s\n  max_trace_idle: 100ms\n";

    /** With these, 0.5 carries a trace on to the next segment. */
    private static final String LONG_TRACES = "  max_block_duration: 5s\n  max_trace_idle: 25s\n";

    private static final String FOLDER =
            """
            storage:
              trace:
                backend: local
                local: {path: "HOME/store"}
                blocklist_poll: 1s
                block: {version: %s, parquet_row_group_size_bytes: 1000}
            backend_worker:
              backoff: {max_period: 500ms}
              compaction: {block_retention: 0, compacted_block_retention: %s, bulk_delete_delay: 0}
            """;
    private static final String KEEPS_INPUTS = FOLDER.formatted("vParquet5", "240h");

    private final String jar = System.getProperty("release.jar");
    @TempDir private Path scratch;
    private ReleaseStore store;

    /** JVM options of the servers that start next. */
    private List<String> options = List.of();

    @Test
    void write() throws Exception {
        Instant day = Instant.now().truncatedTo(ChronoUnit.DAYS).minus(Duration.ofDays(3));
        store = new ReleaseStore(scratch.resolve("release"), day.getEpochSecond() + 7200);
        Files.createDirectories(store.folder().resolve("single"));
        deletedBlocks();
        blocksAndIndexes();
        groups();
        stateOfACrash();
        peers();
        kafka();
        bucket();
        String name = System.getProperty("release.version") + ReleaseStore.SUFFIX;
        store.pack(Checkout.find(ReleaseStore.ARCHIVES).orElseThrow().resolve(name));
    }

    private void deletedBlocks() throws Exception {
        try (var tempo = new Server("single", QUICK_BLOCKS + FOLDER.formatted("vParquet4", "1s"))) {
            tempo.merge("version4");
            await("single/store/version4", "data.parquet", 1);
            tempo.process.terminate();
        }
    }

    private void blocksAndIndexes() throws Exception {
        Path limits = store.folder().resolve("single/limits.yaml");
        Files.writeString(
                limits,
"""
overrides:
  expired:
    ingestion: {rate_limit_bytes: 1000000, burst_size_bytes: 1000000}
    compaction: {block_retention: 1h}
""");
        String more = "overrides: {per_tenant_override_config: HOME/limits.yaml}";
        try (var tempo = new Server("single", QUICK_BLOCKS + KEEPS_INPUTS + more)) {
            tempo.send("expired", 1, 4);
            tempo.send("redacted", 1, 4);
            tempo.send("pending", 1, 4);
            tempo.send("day", 1, 9);
            tempo.call("day", "POST", "/api/pins/" + ReleaseStore.traceId(1), "");
            await("single/store/@pins/day", "\\.commit", 1);
            TracesData.Builder cut = store.trace(1).toBuilder();
            root(cut).addAttributes(ReleaseStore.attribute("statement", "x".repeat(3000)));
            tempo.send("truncated", cut.build());
            tempo.merge("merged");
            tempo.sendWithLog("exception");
            tempo.send("day", 10, 19);
            large(tempo);
            tempo.redact("redacted");
            Eventually.until(
                    "the trace is hidden",
                    () ->
                            tempo.call("redacted", "GET", "/api/redactions", "")
                                    .contains("deleting"));
            await("single/store/expired", "expired.json", 1);
            await("single/store/@index/day", "\\.idx", 1);
            await("single/store/exception", "/meta.json", 1);
            tempo.process.terminate();
        }
    }

    /** With lowered thresholds, small blocks get the day files of large ones, which have sums. */
    private void groups() throws Exception {
        Files.createDirectories(store.folder().resolve("groups"));
        options = List.of("-Dtempo.size.indexedBlockBytes=1", "-Dtempo.size.largeBlockBytes=1");
        try (var tempo = new Server("groups", QUICK_BLOCKS + KEEPS_INPUTS)) {
            tempo.send("day", 1, 9);
            tempo.send("mixed", mixedTraffic(1));
            tempo.send("protocols", protocolTraffic(1));
            await("groups/store", "/meta.json", 3);
            tempo.send("day", 10, 19);
            tempo.send("mixed", mixedTraffic(11));
            tempo.send("protocols", protocolTraffic(11));
            await("groups/store", "/meta.json", 6);
            await("groups/store/@index", "\\.idx", 3);
            tempo.process.terminate();
        }
        options = List.of();
    }

    /** A health check, a trace with the weight 4, and a call with Zipkin's shared span ID. */
    private TracesData mixedTraffic(int first) {
        TracesData.Builder probe = store.trace(first + 1).toBuilder().removeResourceSpans(1);
        root(probe)
                .setName("GET /healthz")
                .addAttributes(ReleaseStore.attribute("user_agent.original", "kube-probe/1.31"));

        TracesData.Builder sampled = store.trace(first + 3).toBuilder();
        root(sampled).setTraceState("ot=th:c");
        call(sampled).setTraceState("ot=th:c");

        TracesData.Builder shared = store.trace(first + 5).toBuilder();
        Span client = call(shared).clone().setKind(Span.SpanKind.SPAN_KIND_CLIENT).build();
        shared.getResourceSpansBuilder(0).getScopeSpansBuilder(0).addSpans(client);
        call(shared).setFlags(SpanFieldReader.SHARED_ID_FLAG);
        return probe.mergeFrom(sampled.build()).mergeFrom(shared.build()).build();
    }

    /**
     * A GraphQL operation that fails, a WebSocket, a stream that ends at its deadline, and a span
     * with the weight 1 below a root with the weight 4.
     */
    private TracesData protocolTraffic(int first) {
        TracesData.Builder graphQl = store.trace(first).toBuilder();
        root(graphQl).setName("POST /graphql");
        Span.Builder operation =
                call(graphQl)
                        .setName("mutation Pay")
                        .setKind(Span.SpanKind.SPAN_KIND_INTERNAL)
                        .addAttributes(
                                ReleaseStore.attribute("graphql.operation.type", "mutation"));
        graphQl.getResourceSpansBuilder(0).getScopeSpansBuilder(0).addSpans(operation.build());
        graphQl.removeResourceSpans(1);

        TracesData.Builder socket = store.trace(first + 1).toBuilder().removeResourceSpans(1);
        root(socket)
                .setName("GET /chat")
                .addAttributes(ReleaseStore.attribute("http.response.status_code", "101"));

        TracesData.Builder stream = store.trace(first + 2).toBuilder().removeResourceSpans(1);
        root(stream)
                .setName("shop.Flags/Watch")
                .setEndTimeUnixNano(
                        root(stream).getStartTimeUnixNano() + Duration.ofMinutes(3).toNanos())
                .addAttributes(ReleaseStore.attribute("rpc.system", "grpc"))
                .getStatusBuilder()
                .setMessage("deadline exceeded");

        TracesData.Builder sampled = store.trace(first + 3).toBuilder();
        root(sampled).addAttributes(ReleaseStore.attribute("SampleRate", "4"));
        call(sampled).addAttributes(ReleaseStore.attribute("SampleRate", "1"));
        return graphQl.mergeFrom(socket.build())
                .mergeFrom(stream.build())
                .mergeFrom(sampled.build())
                .build();
    }

    private static Span.Builder call(TracesData.Builder trace) {
        return trace.getResourceSpansBuilder(1).getScopeSpansBuilder(0).getSpansBuilder(0);
    }

    /** A block of over 8 MiB whose bytes repeat. Its traces are in one hour. */
    private void large(Server tempo) throws Exception {
        byte[] noise = new byte[1000];
        Random random = new Random(1);
        List<KeyValue> padding = new ArrayList<>();
        for (int i = 0; i < 90; i++) {
            random.nextBytes(noise);
            padding.add(ReleaseStore.attribute("pad" + i, HexFormat.of().formatHex(noise)));
        }
        for (int half = 0; half < 2; half++) {
            TracesData.Builder request = TracesData.newBuilder();
            for (int i = 1; i <= ReleaseStore.LARGE_TRACES / 2; i++) {
                int number = half * ReleaseStore.LARGE_TRACES / 2 + i;
                long shift = store.startSeconds() - number / 10 * 3600L;
                var trace = new ReleaseStore(store.folder(), shift).trace(number).toBuilder();
                if (number % 2 == 0) {
                    Span.Builder root = root(trace);
                    root.addEventsBuilder().addAllAttributes(padding);
                    root.addLinksBuilder().addAllAttributes(padding);
                    ResourceSpans.Builder shop = trace.getResourceSpansBuilder(0);
                    shop.getScopeSpansBuilder(0).getScopeBuilder().addAllAttributes(padding);
                }
                // Only a row group with so many spans gets a copy file, here of trace 1.
                for (int id = 1; number == 2 && id <= 20_000; id++) {
                    Span.Builder root = root(trace);
                    trace.getResourceSpansBuilder(1)
                            .getScopeSpansBuilder(0)
                            .addSpansBuilder()
                            .setTraceId(root.getTraceId())
                            .setSpanId(ByteString.copyFrom(Longs.toByteArray(id)))
                            .setParentSpanId(root.getSpanId())
                            .setStartTimeUnixNano(root.getStartTimeUnixNano())
                            .setEndTimeUnixNano(root.getEndTimeUnixNano());
                }
                request.mergeFrom(trace.build());
            }
            tempo.send("large", request.build());
            await("single/store/large", "/meta.json", 1);
        }
        await("single/store/large", "meta.compacted.json", 2);
    }

    private static Span.Builder root(TracesData.Builder trace) {
        return trace.getResourceSpansBuilder(0).getScopeSpansBuilder(0).getSpansBuilder(0);
    }

    /** Write-ahead logs, unsent samples, overrides, tokens, and a redaction that has just begun. */
    private void stateOfACrash() throws Exception {
        ChildJvm create =
                ChildJvm.of(
                                MAIN,
                                "token create --name all --tenant * --role write,read,admin"
                                        .split(" "))
                        .classPath(jar)
                        .start(scratch.resolve("token.log"));
        assertThat(create.awaitEnd()).isZero();
        List<String> lines = create.output().lines().toList();
        String secret = lines.stream().filter(l -> l.startsWith("tempo_")).findAny().orElseThrow();
        String entry = lines.stream().filter(l -> l.contains("- {")).findAny().orElseThrow();
        Files.writeString(store.folder().resolve("single/secret"), secret);
        Files.writeString(store.folder().resolve("single/tokens.yaml"), "tokens:\n" + entry);

        CountDownLatch refused = new CountDownLatch(4);
        HttpServer prometheus =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        prometheus.createContext(
                "/",
                exchange -> {
                    exchange.sendResponseHeaders(503, -1);
                    exchange.close();
                    refused.countDown();
                });
        prometheus.start();
        String more =
                """
                auth: {tokens_file: "HOME/tokens.yaml"}
                overrides:
                  per_tenant_override_config: "HOME/limits.yaml"
                  user_configurable_overrides: {enabled: true}
                metrics_generator:
                  instance_id: generator
                  metrics_ingestion_time_range_slack: 240h
                  registry: {collection_interval: 1s}
                  storage:
                    path: "HOME/generator"
                    remote_write: [{name: prometheus, url: "http://127.0.0.1:%d/write"}]
                """
                        .formatted(prometheus.getAddress().getPort());
        try (var tempo = new Server("single", LONG_TRACES + KEEPS_INPUTS + more)) {
            tempo.token = secret;
            tempo.call(
                    "recent",
                    "PATCH",
                    "/api/overrides",
                    "{\"metrics_generator\": {\"processors\": [\"span-metrics\"]}}");
            tempo.sendAcrossACut("recent");
            refused.await();
            tempo.redact("pending");
        } finally {
            prometheus.stop(0);
        }
    }

    /** One instance has left, one has crashed and was taken over, and the last one crashes. */
    private void peers() throws Exception {
        String yaml =
                LONG_TRACES
                        + KEEPS_INPUTS
                        + "peers: {enabled: true, log: bucket, heartbeat_timeout: 10s}";
        try (var leaving =
                new Server("peers", "leaving", yaml.replace(LONG_TRACES, QUICK_BLOCKS))) {
            leaving.send("left", 1, 4);
            // Kept apart, because the next instance would delete it.
            Path handover = store.folder().resolve("peers/handover.json");
            Eventually.passes(
                    "the handover names the block",
                    () -> {
                        Path file = store.files("peers", "@peers/blocks/.*").getFirst();
                        Files.write(handover, Files.readAllBytes(file));
                        assertThat(handover).content().contains("left");
                    });
            leaving.process.terminate();
        }
        try (var first = new Server("peers", "first", yaml)) {
            first.send("taken", 1, 4);
        }
        try (var second = new Server("peers", "second", yaml)) {
            await("peers/store/taken", "/meta.json", 1);
            second.sendAcrossACut("recent");
        }
    }

    /** A block-builder has consumed one request, and stopped before the next one. */
    private void kafka() throws Exception {
        String address = SharedBroker.get().address();
        String yaml =
                KEEPS_INPUTS
                        + """
                        ingest: {kafka: {address: "%s", topic: released, auto_create_topic_default_partitions: 1}}
                        block_builder: {instance_id: old, assigned_partitions: {old: [0]}, consume_cycle_duration: 1s}
                        """
                                .formatted(address);
        try (var distributor = new Server("kafka", yaml + "target: distributor")) {
            distributor.send("built", 1, 4);
            try (var _ = new Server("kafka", yaml + "target: block-builder")) {
                await("kafka/store", "span-log.released.0.json", 1);
                await("kafka/store/built", "/meta.json", 1);
                Eventually.until(
                        "the offset is recorded",
                        () ->
                                Files.readString(store.files("kafka", "0.json").getFirst())
                                        .contains("\"offset\":1"));
            }
            distributor.send("logged", 1, 4);
        }
        try (var consumer =
                new KafkaConsumer<>(
                        Map.<String, Object>of("bootstrap.servers", address),
                        new StringDeserializer(),
                        new ByteArrayDeserializer())) {
            TopicPartition partition = new TopicPartition("released", 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            var record =
                    Streams.stream(consumer.poll(Duration.ofMinutes(1)))
                            .filter(candidate -> "logged".equals(candidate.key()))
                            .findFirst()
                            .orElseThrow();
            Files.write(store.folder().resolve("kafka/record"), record.value());
            for (Header header : record.headers()) {
                Files.write(store.folder().resolve("kafka/header." + header.key()), header.value());
            }
        }
    }

    /** The live-store's folder of a process with a bucket. */
    private void bucket() throws Exception {
        S3TestServer s3 = S3TestServer.shared();
        String bucket = s3.newBucket();
        String yaml =
                "storage: {trace: {backend: s3, s3: %s}}"
                        .formatted(S3TestServer.yaml(s3.port(), bucket));
        try (var _ = new Server("bucket", yaml)) {
            Files.createDirectories(store.folder().resolve("bucket"));
            Files.writeString(store.folder().resolve("bucket/name"), bucket);
        }
    }

    private void await(String folder, String pattern, int count) {
        Eventually.passes(
                folder + " has " + pattern,
                () -> assertThat(store.files(folder, pattern)).hasSize(count));
    }

    /** A ready process of the release. Closing kills it. */
    private final class Server implements AutoCloseable {
        private final String deployment;
        private final ChildJvm process;
        private final TempoClient client;
        private String token = "none";

        Server(String deployment, String more) throws Exception {
            this(deployment, "live", more);
        }

        Server(String deployment, String disk, String more) throws Exception {
            this.deployment = deployment;
            int api = FixedPorts.next();
            int otlp = FixedPorts.next();
            Path file = scratch.resolve(api + ".yaml");
            Files.writeString(file, store.yaml(deployment, disk, api, otlp, more));
            process =
                    ChildJvm.of(MAIN, "-config.file=" + file)
                            .classPath(jar)
                            .options("-Xmx1g")
                            .options(options.toArray(String[]::new))
                            .start(scratch.resolve(api + ".log"));
            client = new TempoClient(api, otlp);
            client.awaitReady(process);
        }

        private String[] headers(String tenant) {
            return new String[] {"X-Scope-OrgID", tenant, "Authorization", "Bearer " + token};
        }

        void send(String tenant, TracesData request) throws Exception {
            assertThat(client.send(request.toByteArray(), headers(tenant))).isEqualTo(200);
        }

        void send(String tenant, int first, int last) throws Exception {
            TracesData.Builder request = TracesData.newBuilder();
            for (int number = first; number <= last; number++) {
                request.mergeFrom(store.trace(number));
            }
            send(tenant, request.build());
        }

        /** Sends traces 1 to 4, and an exception that the failed call of trace 1 has logged. */
        void sendWithLog(String tenant) throws Exception {
            ResourceSpans stock = store.trace(1).getResourceSpans(1);
            Span call = stock.getScopeSpans(0).getSpans(0);
            LogsData.Builder logs = LogsData.newBuilder();
            logs.addResourceLogsBuilder()
                    .setResource(stock.getResource())
                    .addScopeLogsBuilder()
                    .addLogRecordsBuilder()
                    .setTraceId(call.getTraceId())
                    .setSpanId(call.getSpanId())
                    .setTimeUnixNano(call.getEndTimeUnixNano())
                    .setSeverityNumber(SeverityNumber.SEVERITY_NUMBER_ERROR)
                    .addAttributes(ReleaseStore.attribute("exception.type", "OutOfStock"));
            byte[] body = logs.build().toByteArray();
            var response = client.post("/v1/logs", TempoClient.OTLP, body, headers(tenant));
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
            send(tenant, 1, 4);
        }

        /** Stores traces 1 to 4 in two blocks, and waits for their merge. */
        void merge(String tenant) throws Exception {
            send(tenant, 1, 2);
            await(deployment + "/store/" + tenant, "/meta.json", 1);
            send(tenant, 3, 4);
            Eventually.passes(
                    "the blocks are merged",
                    () -> {
                        var metas = store.files(deployment + "/store/" + tenant, "/meta.json");
                        assertThat(metas).hasSize(1);
                        assertThat(metas.getFirst()).content().contains("replaces");
                    });
        }

        /** Sends traces 1 to 4, the last two after a segment has been cut. */
        void sendAcrossACut(String tenant) throws Exception {
            send(tenant, 1, 2);
            Eventually.until(
                    "the traces are carried on or in a block",
                    () ->
                            client.get("/metrics").body().contains("traces_carried_total 2")
                                    || !store.files(deployment, tenant + "/.*/meta.json")
                                            .isEmpty());
            send(tenant, 3, 4);
        }

        void redact(String tenant) throws Exception {
            String ids =
                    "{\"traceIds\": [\"%s\"], \"keepLaterSpans\": true}"
                            .formatted(ReleaseStore.traceId(4));
            call(tenant, "POST", "/api/redactions", ids);
        }

        String call(String tenant, String method, String path, String body) throws Exception {
            HttpRequest request =
                    client.request(path)
                            .headers(headers(tenant))
                            .method(method, HttpRequest.BodyPublishers.ofString(body))
                            .build();
            var response = client.http().send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isLessThan(300);
            return response.body();
        }

        @Override
        public void close() {
            process.close();
            client.close();
        }
    }
}
