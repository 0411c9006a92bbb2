package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.SplitOrders;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;
import io.tempo.integration.diagnosis.AlertmanagerProcess;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Object;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Replaces the processes of the previous release one at a time, over a bucket and while 1,000 spans
 * a second arrive, an alert fires, traces are pinned, redactions are in progress, and retention
 * rules drop traces. The tenant has its own entry in the overrides, which inherits the rules. With
 * {@code -Dupgrade.back=true} it then goes back. A step of {@code RELEASING.md}.
 */
@EnabledIfSystemProperty(named = "upgrade.from", matches = ".+")
@Timeout(3600)
final class UpgradeTest {

    private static final int PAUSE_MILLIS = 90;
    private static final int CONNECTIONS = 16;

    private static final Duration DELETION_DELAY = Duration.ofMinutes(1);

    /** Lets redactions finish, and the retention rule apply, within the test. */
    private static final String SHORT_RETENTION =
            "compaction: {compacted_block_retention: 1m, bulk_delete_delay: %ds}"
                    .formatted(DELETION_DELAY.toSeconds());

    private static final String OVERRIDES =
            """
            overrides:
              single-tenant: {ingestion: {rate_limit_bytes: 50000000, burst_size_bytes: 50000000}}
              "*": {compaction: {block_retention: 720h}}
            """;

    private final String previousJar = System.getProperty("upgrade.from");
    private final String newJar =
            Objects.requireNonNull(System.getProperty("upgrade.to"), "-Dupgrade.to");
    private final List<Member> members = new ArrayList<>();
    private final AtomicInteger turn = new AtomicInteger();
    private final long firstSecond = Instant.now().getEpochSecond() - 4 * 3600;

    /** Those whose spans are all acknowledged. */
    private final List<SplitOrders> sent = new CopyOnWriteArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private S3TestServer s3;
    private String bucket;
    private FiringAlert alert;
    private OpenRedactions redactions;
    private RetentionRule rule;
    private ChangedRules changedRules;
    private volatile boolean sending;

    @BeforeEach
    void start() throws IOException {
        assertThat(AlertmanagerProcess.isInstalled()).as("needs .ci/install-alertmanager").isTrue();
        alert = new FiringAlert(folder.resolve("alertmanager"));
        s3 = S3TestServer.shared();
        bucket = s3.newBucket();
    }

    @AfterEach
    void stop() {
        sending = false;
        members.forEach(Member::close);
        if (alert != null) {
            alert.close();
        }
    }

    @Test
    void oneProcess() throws Exception {
        members.add(new Member("all", "single"));
        upgrade("backend_worker: {%s}".formatted(SHORT_RETENTION), members, members.getFirst());
    }

    @Test
    void identicalInstances() throws Exception {
        for (String name : List.of("first", "second", "third")) {
            members.add(new Member("all", name));
        }
        String yaml =
                "peers: {enabled: true, log: bucket}\nbackend_worker: {" + SHORT_RETENTION + "}";
        upgrade(yaml, members, members.getFirst());
    }

    /** In the order of {@code docs/kafka.md}. */
    @Test
    @ResourceLock(SharedBroker.LOCK)
    void separateComponents() throws Exception {
        Member frontend = new Member("query-frontend", "query-frontend");
        Member distributor = new Member("distributor", "distributor");
        Member scheduler = new Member("backend-scheduler", "backend-scheduler");
        members.addAll(
                List.of(
                        new Member("querier", "querier"),
                        new Member("block-builder", "block-builder-0"),
                        new Member("live-store", "live-store-zone-a-0"),
                        new Member("live-store", "live-store-zone-b-0"),
                        scheduler,
                        frontend,
                        distributor,
                        new Member("backend-worker", "backend-worker")));
        String yaml =
                """
                ingest: {kafka: {address: "%s", topic: upgrade, auto_create_topic_default_partitions: 2}}
                block_builder: {instance_id: NAME, consume_cycle_duration: 20s, wal: {path: HOME/builder}}
                querier: {frontend_worker: {frontend_address: "localhost:%d"}}
                backend_worker: {backend_scheduler_addr: "localhost:%d", backoff: {max_period: 2s}, %s}
                """
                        .formatted(
                                SharedBroker.get().address(),
                                frontend.grpc,
                                scheduler.grpc,
                                SHORT_RETENTION);
        upgrade(yaml, List.of(distributor), frontend);
    }

    private void upgrade(String yaml, List<Member> receivers, Member frontend) throws Exception {
        for (Member member : members) {
            member.configure(yaml);
        }
        // The pages of the first minute must be exact, so one replica stores it alone. With
        // several, a busy owner's spans are stored by another one too.
        boolean hasReplicas = receivers.size() > 1;
        List<Member> early = hasReplicas ? List.of(frontend) : members;
        startPrevious(early);
        sendMinute(hasReplicas ? early : receivers, 0);
        startPrevious(members.stream().filter(member -> !early.contains(member)).toList());
        Eventually.passes(
                "all spans have arrived", () -> sent.getFirst().checkSpans(frontend.client));
        Eventually.value("there is an index", this::areIndexesCurrent, all -> !all.isEmpty());

        List<S3Object> unaffected =
                indexes().stream().filter(index -> isCurrent(index.key())).toList();

        // These spans come after the first blocks, so that no redaction rewrites those.
        Consumer<byte[]> sender = request -> push(receivers, request);
        redactions = new OpenRedactions(2 * members.size(), frontend.client, sender);
        rule = new RetentionRule(frontend.client, sender);
        rule.pinAfterArrival();
        changedRules = new ChangedRules(frontend.client, sender, DELETION_DELAY);
        changedRules.sendNext();
        alert.raise(sender);
        rule.awaitFirstExpired();

        FutureTask<Void> load = startLoad(receivers);
        for (Member member : members) {
            changedRules.sendNext();
            if (List.of("all", "backend-scheduler").contains(member.target)) {
                changedRules.startDelay();
            }
            replace(member, newJar, frontend);
        }
        sending = false;
        Eventually.passes(
                "all instances report their status",
                () ->
                        assertThat(frontend.client.json("/status/cluster").path("instances"))
                                .filteredOn(one -> one.path("state").asText().equals("ready"))
                                .hasSameSizeAs(members));
        // On a busy machine this takes longer than Eventually waits.
        List<Boolean> current;
        do {
            Thread.sleep(2_000);
            current = areIndexesCurrent();
            sent.getFirst().checkSpans(frontend.client);
            sent.getFirst().checkPages(frontend.client);
            changedRules.check();
            System.out.println("the pages are right; indexes are current: " + current);
        } while (current.isEmpty() || current.contains(false));
        changedRules.awaitExpired();
        rule.awaitAllExpired();
        int exactFrom = hasReplicas ? Integer.MAX_VALUE : 0;
        finish(load, frontend, exactFrom);
        // The diagnosis counts the duplicates of replicas until compaction has removed them.
        for (SplitOrders orders : hasReplicas ? List.of(sent.getFirst()) : sent) {
            orders.checkPages(frontend.client);
        }
        // The files of a block that was compacted meanwhile may be deleted.
        List<String> keys = objects().map(S3Object::key).toList();
        List<S3Object> live =
                unaffected.stream().filter(index -> isLive(index.key(), keys)).toList();
        assertThat(indexes()).as("indexes that need no rebuild").containsAll(live);
        System.out.printf(
                "%d indexes needed no rebuild, and the %d that are live had none%n",
                unaffected.size(), live.size());

        if (hasReplicas) {
            // Requests now also reach replicas that are stopping, and are retried at others.
            int firstOfNewVersion = sent.size();
            load = startLoad(receivers);
            for (Member member : members) {
                member.replace(newJar);
            }
            finish(load, frontend, firstOfNewVersion);
        }

        if (Boolean.getBoolean("upgrade.back")) {
            load = startLoad(receivers);
            // In the same order, so that each pair of versions meets the other way round.
            for (Member member : members) {
                replace(member, previousJar, frontend);
            }
            finish(load, frontend, exactFrom);
            System.out.println("went back; indexes are of the new version: " + areIndexesCurrent());
        }
    }

    private void startPrevious(List<Member> some) {
        some.forEach(member -> member.start(previousJar));
        some.forEach(Member::awaitReady);
    }

    /** Checks the pages afterwards, and meanwhile too unless the member is their only server. */
    private void replace(Member member, String jar, Member frontend) throws Exception {
        redactions.submitNext();
        FutureTask<Void> replacement = new FutureTask<>(() -> member.replace(jar), null);
        Thread.ofPlatform().daemon().start(replacement);
        int checks = 0;
        try {
            while (member != frontend
                    && !member.target.equals("querier")
                    && !replacement.isDone()) {
                sent.getFirst().checkPages(frontend.client);
                checkStatus(jar, frontend);
                checks++;
                Thread.sleep(1_000);
            }
        } finally {
            replacement.get();
        }
        sent.getFirst().checkSpans(frontend.client);
        sent.getFirst().checkPages(frontend.client);
        alert.checkContinued();
        System.out.printf(
                "the pages are right after %s, and %d times meanwhile; the redactions are %s;"
                    + " expired are %s; %d traces of changed rules are left; the cluster is %s%n",
                member.home.getFileName(),
                checks,
                redactions.check(),
                rule.check(),
                changedRules.check(),
                checkStatus(jar, frontend));
    }

    /**
     * Checks that an upgrade shows no instance as lost, and returns the verdict. After a downgrade
     * to 0.11, which sends no reports, a component is missing; see {@code docs/status.md}.
     */
    private String checkStatus(String jar, Member frontend)
            throws IOException, InterruptedException {
        if (!jar.equals(newJar) || !frontend.jar.equals(newJar)) {
            return "not checked";
        }
        JsonNode status = frontend.client.json("/status/cluster");
        assertThat(status.path("problems").findValuesAsText("kind"))
                .as("%s", status)
                .doesNotContain("lost", "missing", "crashing");
        assertThat(status.path("instances").findValuesAsText("state"))
                .as("%s", status)
                .doesNotContain("lost");
        return status.path("verdict").asText()
                + " "
                + status.path("problems").findValuesAsText("kind");
    }

    private FutureTask<Void> startLoad(List<Member> receivers) throws InterruptedException {
        sending = true;
        FutureTask<Void> load =
                new FutureTask<>(() -> {
                    while (sending) {
                        sendMinute(receivers, PAUSE_MILLIS);
                    }
                    return null;
                });
        Thread.ofPlatform().daemon().start(load);
        // So that traces are under way, and some of them in a block.
        Thread.sleep(20_000);
        return load;
    }

    /**
     * Ends the load, and checks that nothing is lost.
     *
     * @param exactFrom the first minute in which no span may count twice. Replicas of 0.13 neither
     *     mark the spans that they store twice, nor heed the marks of later versions
     */
    private void finish(FutureTask<Void> load, Member frontend, int exactFrom) throws Exception {
        sending = false;
        load.get();
        redactions.awaitDone();
        Eventually.passes("all spans have arrived", () -> checkSpans(frontend, exactFrom));
        rule.check();
        changedRules.check();
        alert.checkContinued();
    }

    private void checkSpans(Member frontend, int exactFrom)
            throws IOException, InterruptedException {
        sent.getFirst().checkSpans(frontend.client);
        int spansPerMinute = distinctSpans(frontend, 0);
        assertThat(spansPerMinute).isPositive();
        for (int minute = 1; minute < sent.size(); minute++) {
            if (minute >= exactFrom) {
                sent.get(minute).checkSpans(frontend.client);
            } else {
                assertThat(distinctSpans(frontend, minute))
                        .as("distinct spans of minute %d", minute)
                        .isEqualTo(spansPerMinute);
            }
        }
    }

    /** The aggregate makes every version join the fragments of traces, which drops duplicates. */
    private int distinctSpans(Member frontend, int minute)
            throws IOException, InterruptedException {
        String query = TestTempo.encode("{ } | count() > 0 | count_over_time()");
        String path =
                "/api/metrics/query?start=%d&end=%d&q=%s"
                        .formatted(startOf(minute), startOf(minute) + 60, query);
        return frontend.client.json(path).at("/series/0/value").asInt();
    }

    private long startOf(int minute) {
        return firstSecond + 180L * minute;
    }

    private void sendMinute(List<Member> receivers, int pauseMillis)
            throws InterruptedException, ExecutionException {
        SplitOrders orders = new SplitOrders(startOf(sent.size()), sent.size());
        List<Future<?>> pushes = new ArrayList<>();
        try (ExecutorService connections = Executors.newFixedThreadPool(CONNECTIONS)) {
            for (byte[] request : orders.requests()) {
                pushes.add(connections.submit(() -> push(receivers, request)));
                Thread.sleep(pauseMillis);
            }
        }
        for (Future<?> push : pushes) {
            push.get();
        }
        sent.add(orders);
    }

    /**
     * Repeats a request until it is acknowledged, as an exporter behind a load balancer does. While
     * a process of the previous version runs, the balancer avoids those that are not ready: that
     * version counts spans twice if one process stores them as it stops, and another their retry.
     */
    private void push(List<Member> receivers, byte[] request) {
        Eventually.passes(
                "a request is acknowledged",
                () -> {
                    Member next = receivers.get(turn.getAndIncrement() % receivers.size());
                    if (receivers.stream().anyMatch(member -> !member.jar.equals(newJar))) {
                        assertThat(next.client.get("/ready").statusCode()).isEqualTo(200);
                    }
                    try {
                        assertThat(next.client.send(request)).isEqualTo(200);
                    } catch (IOException | AssertionError e) {
                        System.out.println(
                                "a request to " + next.home.getFileName() + " failed: " + e);
                        throw e;
                    }
                });
    }

    /** For the index of each live block, whether it has the parts that this version writes. */
    private List<Boolean> areIndexesCurrent() {
        List<String> keys = objects().map(S3Object::key).toList();
        return keys.stream()
                .filter(key -> key.endsWith("/spans.idx"))
                .filter(key -> isLive(key, keys))
                .map(this::isCurrent)
                .toList();
    }

    private static boolean isLive(String indexKey, List<String> keys) {
        return keys.contains(indexKey.replace("spans.idx", "meta.json"));
    }

    /** Objects are equal only if they have the same time of modification. */
    private List<S3Object> indexes() {
        return objects().filter(object -> object.key().endsWith("/spans.idx")).toList();
    }

    private Stream<S3Object> objects() {
        return s3.client().listObjectsV2Paginator(list -> list.bucket(bucket)).contents().stream();
    }

    private boolean isCurrent(String key) {
        try (MemoryObjectStore copy = new MemoryObjectStore()) {
            byte[] bytes =
                    s3.client().getObjectAsBytes(get -> get.bucket(bucket).key(key)).asByteArray();
            copy.put(key, bytes);
            // Only the store applies the rules that decide whether a file is made again.
            IndexFile file =
                    new IndexStore(
                                    new BlockStore(copy, 0, 0, new ColumnCache(0)),
                                    0,
                                    List.of(new FactsPart()))
                            .open(
                                    new IndexEntry(
                                            key,
                                            bytes.length,
                                            List.of(BlockStore.blockOf(key).orElseThrow())));
            return FactsPart.isIn(file) && !file.isOutdated();
        } catch (IOException | NoSuchKeyException e) {
            // The file has an earlier version, or was just deleted to be made again.
            return false;
        }
    }

    /** A process that keeps its ports, its folder and its configuration. */
    private final class Member {
        private final String target;
        private final Path home;
        private final int http = FixedPorts.next();
        private final int grpc = FixedPorts.next();
        private final int otlp = FixedPorts.next();
        private final TempoClient client = new TempoClient(http, otlp);
        private volatile ChildJvm process;
        private volatile String jar;

        Member(String target, String name) throws IOException {
            this.target = target;
            this.home = Files.createDirectories(folder.resolve(name));
        }

        void configure(String more) throws IOException {
            String yaml =
                    """
                    shutdown_delay: 5s
                    server: {http_listen_address: localhost, http_listen_port: %d, http_server_write_timeout: 5m,
                      grpc_listen_address: localhost, grpc_listen_port: %d}
                    distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:%d"}}}}}
                    live_store:
                      ring: {instance_id: NAME, instance_addr: localhost}
                      wal: {path: HOME/live}
                      shutdown_marker_dir: HOME/markers
                      readiness_target_lag: 10s
                      complete_block_timeout: 1m
                    backend_scheduler: {maintenance_interval: 10s, provider: {retention: {interval: 10s}}}
                    alertmanager: {url: "%s"}
                    storage: {trace: {backend: s3, blocklist_poll: 10s, s3: %s}}
                    overrides:
                      per_tenant_override_config: HOME/overrides.yaml
                      defaults: {ingestion: {max_traces_per_user: 0}, compaction: {trace_retention: [%s, %s]}}
                    %s
                    """
                            .formatted(
                                    http,
                                    grpc,
                                    otlp,
                                    alert.alertmanagerUrl(),
                                    S3TestServer.yaml(s3.port(), bucket),
                                    RetentionRule.YAML,
                                    ChangedRules.YAML,
                                    more);
            Files.writeString(home.resolve("overrides.yaml"), OVERRIDES);
            Files.writeString(
                    home.resolve("tempo.yaml"),
                    yaml.replace("NAME", home.getFileName().toString())
                            .replace("HOME", home.toString()));
        }

        void start(String jar) {
            this.jar = jar;
            process =
                    ChildJvm.of(
                                    Main.class,
                                    "-target=" + target,
                                    "-config.file=" + home.resolve("tempo.yaml"))
                            .classPath(jar)
                            .options("-Xmx640m", "-Dtempo.alertmanager.intervalMillis=10000")
                            .start(home.resolve("output.log"));
        }

        void awaitReady() {
            client.awaitReady(process);
        }

        void replace(String jar) {
            assertThat(process.terminate()).as("exit code of %s", process).isZero();
            start(jar);
            awaitReady();
        }

        void close() {
            if (process != null) {
                process.close();
            }
            client.close();
        }
    }
}
