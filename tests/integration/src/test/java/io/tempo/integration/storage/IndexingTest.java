package io.tempo.integration.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.app.Outcome;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.ObjectStores;
import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.azure.Azurite;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.gcs.GcsTestServer;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.core.testing.TestSpans;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Blocks that were there before get indexes and a day file, in every mode and store. */
@Timeout(300)
@FullSuite
class IndexingTest {

    private static final TenantId TENANT = TenantId.SINGLE_TENANT;
    private static final Instant DAY =
            Instant.now().truncatedTo(ChronoUnit.DAYS).minus(Duration.ofDays(3));

    @TempDir private Path folder;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private String storage;
    private BlockStore store;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void inOneProcessWithS3() throws Exception {
        S3TestServer s3 = S3TestServer.shared();
        writeBlocks("backend: s3, s3: " + S3TestServer.yaml(s3.port(), s3.newBucket()));

        answersFromIndexes(start("all", ""));
    }

    @Test
    void inOneProcessWithAzure() throws Exception {
        Azurite azure = Azurite.shared();
        String keys = Azurite.yaml(azure.port(), azure.newContainer());
        writeBlocks("backend: azure, azure: {" + keys + "}");

        answersFromIndexes(start("all", ""));
    }

    @Test
    void amongPeersWithAFolderAndAfterARedaction() throws Exception {
        writeBlocks("backend: local, local: {path: '" + folder.resolve("blocks") + "'}");
        String peers = "peers: {enabled: true, heartbeat_timeout: 5m}";
        start("all", peers);
        TempoProcess standby = start("all", peers);
        answersFromIndexes(standby);
        IndexEntry before = dayFiles().getFirst();

        String url = "--url=http://localhost:" + standby.httpPort();
        assertThat(Outcome.of("redact", "{ name = \"secret\" }", "--yes", url).code()).isZero();

        Eventually.passes(
                "the redaction is done",
                () -> assertThat(Outcome.of("redact", url).out()).contains("gone"));
        assertThat(dayFiles()).doesNotContain(before);
        Eventually.passes("the day has a file again", () -> assertThat(dayFiles()).hasSize(1));
    }

    @Test
    void bySeparateComponentsWithGoogleCloudStorage() throws Exception {
        GcsTestServer gcs = GcsTestServer.shared();
        writeBlocks("backend: gcs, gcs: {" + GcsTestServer.yaml(gcs.port(), gcs.newBucket()) + "}");
        TempoProcess scheduler = start("backend-scheduler", "ingest: {kafka: {address: ''}}");
        start("backend-worker", "", scheduler.grpcPort());

        awaitDayFile();
    }

    @Test
    void noCacheHasAnythingOnceARedactionIsDone() throws Exception {
        writeBlocks("backend: local, local: {path: '" + folder.resolve("blocks") + "'}");
        TempoProcess process = start("all", "");
        answersFromIndexes(process);
        scan(process);
        assertThat(filledCaches(process))
                .contains("index", "frontend-search", "parquet-columns", "parquet-footer", "bloom");

        redact(process, "{ }");

        assertThat(filledCaches(process)).isEmpty();
    }

    @Test
    void theCachedRowsOfOneCustomerGoWithARedaction() throws Exception {
        openStore("backend: local, local: {path: '" + folder.resolve("blocks") + "'}");
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= 8000; trace++) {
            spans.begin(trace, 1, 0).name("GET").attribute("customer", "c" + trace % 2000);
            spans.attribute("order", "o" + trace);
            spans.time(DAY.plusSeconds(trace).toEpochMilli() * 1_000_000, 1000).end();
        }
        write(spans.columns(), BlockVersion.VPARQUET5);
        TempoProcess process = start("all", "");
        Eventually.passes(
                "the block has an index",
                () ->
                        assertThat(
                                        new IndexStore(store, 1 << 20, List.of(new FactsPart()))
                                                .catalog(TENANT)
                                                .entries())
                                .isNotEmpty());
        try (TempoClient client = new TempoClient(process.httpPort(), 0)) {
            AtomicInteger shift = new AtomicInteger();
            Eventually.passes(
                    "a query finds the customer's rows in the cache",
                    () -> {
                        assertThat(orders(client, shift.incrementAndGet()))
                                .containsOnly("o7", "o2007", "o4007", "o6007");
                        assertThat(client.get("/metrics").body())
                                .containsPattern("\"hit\",role=\"parquet-selected-rows\"} [1-9]");
                    });

            redact(process, "{ span.order = `o2007` }");

            assertThat(filledCaches(process)).doesNotContain("parquet-columns");
            assertThat(orders(client, 0)).containsOnly("o7", "o4007", "o6007");
        }
    }

    /** The orders of one customer. Another {@code shift} avoids the cache of results. */
    private static List<String> orders(TempoClient client, int shift) throws Exception {
        String query =
                "{ span.customer = `c7` && duration < %dms } | count_over_time() by (span.order)"
                        .formatted(1 + shift);
        return client.json(
                        "/api/metrics/query?start=%d&end=%d&q=%s"
                                .formatted(
                                        DAY.getEpochSecond(),
                                        DAY.getEpochSecond() + 10_000,
                                        TestTempo.encode(query)))
                .findValuesAsText("stringValue");
    }

    @ParameterizedTest
    @ValueSource(strings = {"redaction", "retention"})
    @ResourceLock(SharedBroker.LOCK)
    void separateComponentsDropWhatTheyHaveCachedOfRemovedBlocks(String cause) throws Exception {
        writeBlocks("backend: local, local: {path: '" + folder.resolve("blocks") + "'}");
        String kafka =
                "ingest: {kafka: {address: '%s', topic: %s, auto_create_topic_default_partitions: 1}}\n"
                        .formatted(SharedBroker.get().address(), "caches-" + cause);
        start("distributor", kafka); // creates the topic
        TempoProcess scheduler = start("backend-scheduler", kafka);
        TempoProcess worker = start("backend-worker", kafka, scheduler.grpcPort());
        TempoProcess frontend = start("query-frontend", kafka);
        String pull =
                "querier: {frontend_worker: {frontend_address: 'localhost:%d'}}"
                        .formatted(frontend.grpcPort());
        TempoProcess querier = start("querier", kafka + pull);
        awaitDayFile();
        long catalog = cachedBytesOfCatalog();
        Eventually.passes(
                "the caches are filled",
                () -> {
                    scan(frontend);
                    readIndex(frontend);
                    assertThat(filledCaches(frontend)).contains("index", "frontend-search");
                    assertThat(filledCaches(querier)).contains("parquet-columns", "parquet-footer");
                    assertThat(cachedBytes(querier).get("index")).isGreaterThan(catalog);
                });

        if (cause.equals("redaction")) {
            redact(scheduler, "{ }");
        } else {
            opened.remove(scheduler);
            scheduler.close();
            start(
                    "backend-scheduler",
                    kafka + "overrides: {defaults: {compaction: {block_retention: 1h}}}");
        }

        // The catalog names only files and blocks. It is kept in case the bucket stops responding.
        for (TempoProcess process : List.of(frontend, querier, worker)) {
            Eventually.passes(
                    "at most the catalog is left",
                    () -> {
                        assertThat(filledCaches(process)).isSubsetOf("index");
                        assertThat(cachedBytes(process).get("index")).isLessThanOrEqualTo(catalog);
                    });
        }
    }

    private long cachedBytesOfCatalog() {
        SimpleMeterRegistry metrics = new SimpleMeterRegistry();
        IndexStore indexes = new IndexStore(store, 1 << 20, List.of(new FactsPart()));
        indexes.bindMetrics(metrics);
        assertThat(indexes.catalog(TENANT).entries()).hasSize(4);
        return (long) metrics.get("tempodb_cache_bytes").gauge().value();
    }

    private static void readIndex(TempoProcess process) throws Exception {
        try (TempoClient client = new TempoClient(process.httpPort(), 0)) {
            client.json(
                    "/api/v2/search/tag/name/values?start=%d&end=%d"
                            .formatted(DAY.getEpochSecond(), DAY.getEpochSecond() + 86_400));
        }
    }

    /** Asks what no index answers. */
    private static void scan(TempoProcess process) throws Exception {
        try (TempoClient client = new TempoClient(process.httpPort(), 0)) {
            client.json(
                    "/api/search?start=%d&end=%d&q=%s"
                            .formatted(
                                    DAY.getEpochSecond(),
                                    DAY.getEpochSecond() + 86_400,
                                    TestTempo.encode("{ name =~ \"secret|GET\" }")));
        }
    }

    private static void redact(TempoProcess process, String query) {
        String url = "--url=http://localhost:" + process.httpPort();
        assertThat(Outcome.of("redact", query, "--yes", url).code()).isZero();
        Eventually.passes(
                "the redaction is done",
                () -> assertThat(Outcome.of("redact", url).out()).contains("gone"));
    }

    /** The roles of the caches that are not empty. */
    private static List<String> filledCaches(TempoProcess process) throws Exception {
        return List.copyOf(Maps.filterValues(cachedBytes(process), bytes -> bytes > 0).keySet());
    }

    private static Map<String, Long> cachedBytes(TempoProcess process) throws Exception {
        try (TempoClient client = new TempoClient(process.httpPort(), 0)) {
            return Pattern.compile("tempodb_cache_bytes\\{role=\"(.+)\"} (.+)")
                    .matcher(client.get("/metrics").body())
                    .results()
                    .collect(
                            Collectors.toMap(
                                    match -> match.group(1),
                                    match -> (long) Double.parseDouble(match.group(2))));
        }
    }

    private LoadedConfig config(String target, String more, int schedulerPort) {
        String yaml =
                """
                target: %s
                server:
                  http_listen_address: localhost
                  http_listen_port: 0
                  grpc_listen_address: localhost
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:0"}}}}}
                live_store: {wal: {path: '%s'}, complete_block_timeout: 1s, block_reclaim_grace: 0s}
                backend_worker:
                  backend_scheduler_addr: localhost:%d
                  backoff: {max_period: 200ms}
                  compaction: {compacted_block_retention: 1s}
                storage: {trace: {blocklist_poll: 1s, %s}}
                %s
                """
                        .formatted(
                                target,
                                folder.resolve("live-" + opened.size()),
                                schedulerPort,
                                storage,
                                more);
        return ServerConfigLoader.loadYaml("test.yaml", yaml);
    }

    private TempoProcess start(String target, String more) throws StartException {
        return start(target, more, 1);
    }

    private TempoProcess start(String target, String more, int schedulerPort)
            throws StartException {
        TempoProcess process = TempoProcess.start(config(target, more, schedulerPort));
        opened.push(process);
        return process;
    }

    private void openStore(String keys) throws IOException {
        storage = keys;
        store =
                new BlockStore(
                        ObjectStores.open(
                                config("all", "", 1).config().storage().trace(),
                                new SimpleMeterRegistry()),
                        1 << 20,
                        1 << 20,
                        new ColumnCache(1 << 20));
        opened.push(store);
    }

    /** Three blocks of one day, each with ten traces; one has Tempo's previous format. */
    private void writeBlocks(String keys) throws IOException {
        openStore(keys);
        for (int block = 1; block <= 3; block++) {
            TestSpans spans = new TestSpans();
            long start = DAY.plus(Duration.ofHours(3L * block)).toEpochMilli() * 1_000_000;
            for (int trace = 10 * block; trace < 10 * block + 10; trace++) {
                spans.begin(trace, 1, 0).name(trace == 15 ? "secret" : "GET");
                spans.time(start + trace, 1000L * trace).end();
            }
            write(spans.columns(), block == 2 ? BlockVersion.VPARQUET4 : BlockVersion.VPARQUET5);
        }
    }

    private void write(SpanColumns columns, BlockVersion version) throws IOException {
        try (BlockWriter out =
                store.create(BlockSpec.of(UUID.randomUUID(), TENANT.value(), version))) {
            out.add(new SortedTraces(columns, TraceLayout.of(columns)));
            out.finish();
            out.publish();
        }
    }

    private List<IndexEntry> dayFiles() throws IOException {
        return new IndexStore(store, 1 << 20, List.of(new FactsPart())).survey(TENANT).dayFiles();
    }

    private void awaitDayFile() {
        Eventually.passes(
                "the catalog names three indexes and a day file",
                () ->
                        assertThat(
                                        new IndexStore(store, 1 << 20, List.of(new FactsPart()))
                                                .catalog(TENANT)
                                                .entries())
                                .hasSize(4));
    }

    private void answersFromIndexes(TempoProcess process) throws Exception {
        awaitDayFile();
        String path =
                "/api/metrics/query_range?explain=1&step=1350&start=%d&end=%d&q="
                        .formatted(DAY.getEpochSecond(), DAY.getEpochSecond() + 86_400);
        String query = "{ nestedSetParent < 0 } | quantile_over_time(duration, .9) by (name)";
        try (TempoClient client = new TempoClient(process.httpPort(), process.otlpHttpPort())) {
            client.awaitReady();
            JsonNode answer = client.json(path + TestTempo.encode(query));
            JsonNode scanned = client.json(path + TestTempo.encode(query + " with (index=false)"));

            assertThat(answer.at("/explain/index/answeredBlocks/rollup").asInt())
                    .as("%s", answer.get("explain"))
                    .isEqualTo(3);
            assertThat(answer.get("series")).hasSize(2).isEqualTo(scanned.get("series"));
            assertThat(answer.findValues("exemplars")).isNotEmpty();
            findsTracesAndTags(client);
        }
    }

    private static void findsTracesAndTags(TempoClient client) throws Exception {
        String range =
                "start=%d&end=%d".formatted(DAY.getEpochSecond(), DAY.getEpochSecond() + 86_400);
        JsonNode found =
                client.json(
                        "/api/search?explain=1&"
                                + range
                                + "&q="
                                + TestTempo.encode("{ trace:id = \"19\" }"));
        assertThat(found.get("traces")).hasSize(1);
        assertThat(found.at("/explain/index/excludedBlocks").asInt()).isEqualTo(2);

        JsonNode names = client.json("/api/v2/search/tag/name/values?" + range);
        JsonNode scanned = client.json("/api/v2/search/tag/name/values?index=false&" + range);
        assertThat(names.get("tagValues")).hasSize(2).isEqualTo(scanned.get("tagValues"));
        assertThat(names.at("/metrics/totalJobs").asInt())
                .isLessThan(scanned.at("/metrics/totalJobs").asInt());

        assertThat(client.json("/api/v2/traces/19").at("/trace/resourceSpans"))
                .hasSize(1)
                .isEqualTo(client.json("/api/v2/traces/19?index=false").at("/trace/resourceSpans"));
    }
}
