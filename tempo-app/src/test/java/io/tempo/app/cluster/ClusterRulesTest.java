package io.tempo.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.core.config.Target;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.Readiness;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.distributor.ReceivedSpanTotals;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** From the metrics of each process to the page, in simulated time. */
class ClusterRulesTest {

    private static final String LAG = "tempo_ingest_group_partition_lag_seconds";
    private static final String KAFKA_UP = "tempo_ingest_kafka_up";
    private static final String BUCKET_FAILURES = "tempodb_backend_request_failures";

    private final Map<String, Node> nodes = new LinkedHashMap<>();
    private final List<InstanceStatus> unreported = new ArrayList<>();
    private ReceivedStatusReports received = new ReceivedStatusReports(Target.QUERY_FRONTEND);
    private long now;
    private final InstantSource clock =
            () -> Instant.parse("2026-01-01T04:30:10Z").plusSeconds(now);
    private final ProblemHistory history = new ProblemHistory(clock);
    private final RefusedSpanHistory refusals = new RefusedSpanHistory(clock);

    private final class Node {
        final MeterRegistry metrics = new SimpleMeterRegistry();
        final Map<String, Double> values = new HashMap<>();
        final Readiness readiness = new Readiness();
        final long began = now;
        final String name;
        final StatusReportBuilder check;
        final Target target;
        Optional<SharedSettings> settings = Optional.empty();
        String topicId;
        String unready;
        ReceivedSpanTotals services = ReceivedSpanTotals.NONE;
        long cpuNanos;

        Node(Target target, String name) {
            this.name = name;
            this.target = target;
            readiness
                    .service("part", () -> Optional.ofNullable(unready))
                    .set(Readiness.State.RUNNING);
            check =
                    new StatusReportBuilder(
                            target,
                            metrics,
                            new StatusReportBuilder.Sources(
                                    readiness,
                                    () -> services,
                                    () -> cpuNanos,
                                    Duration.ofMinutes(5)));
        }

        void set(String metric, double value) {
            if (values.put(metric, value) == null) {
                Gauge.builder(metric, () -> values.get(metric)).register(metrics);
            }
        }

        void configure(String yaml) {
            settings =
                    Optional.of(
                            new SharedSettings(
                                    ConfigLoader.fromYaml(
                                            "{target: %s, %s}".formatted(target.text(), yaml))));
        }

        void add(String metric, double value) {
            set(metric, values.getOrDefault(metric, 0.0) + value);
        }

        void bucketResponds(int status) {
            metrics.timer("tempodb_backend_request_duration_seconds", "status_code", "" + status)
                    .record(Duration.ZERO);
        }

        void report() {
            InstanceReport report =
                    check.report(Duration.ofSeconds(now - began))
                            .setInstance(name)
                            .addAllSettings(
                                    settings.map(own ->
                                                    own.current(
                                                            Optional.ofNullable(topicId),
                                                            now - began))
                                            .orElse(List.of()))
                            .build();
            assertThat(report.getSerializedSize()).isLessThan(StatusReportService.MAX_REPORT_BYTES);
            received.add(report, now);
            refusals.add(report);
        }
    }

    static List<Target> required() {
        return ComponentDescription.MICROSERVICES.stream()
                .filter(ComponentDescription::isRequired)
                .map(ComponentDescription::target)
                .toList();
    }

    @BeforeEach
    void startCluster() {
        required().forEach(target -> start(target, target.text()));
        pass(60);
    }

    private Node start(Target target, String name) {
        nodes.put(name, new Node(target, name));
        return nodes.get(name);
    }

    private void stop(String name) {
        nodes.get(name).readiness.stopping();
        nodes.remove(name).report();
    }

    private void pass(int seconds) {
        pass(seconds, () -> {});
    }

    private void pass(int seconds, Runnable eachStep) {
        for (long end = now + seconds; now < end; ) {
            now += 5;
            eachStep.run();
            nodes.values().forEach(Node::report);
            history.update(received, now);
        }
    }

    private void staysHealthy(int seconds) {
        pass(seconds, () -> assertThat(verdict()).as("%s", page()).isEqualTo("healthy"));
    }

    private JsonNode page() {
        return ClusterPage.of(received, _ -> unreported, () -> now, history);
    }

    private String verdict() {
        return page().path("verdict").asText();
    }

    private List<String> problems(String field) {
        return page().path("problems").findValuesAsText(field);
    }

    @Test
    void anIdleClusterWithoutMetricsGeneratorsIsHealthy() {
        start(Target.METRICS_GENERATOR, "generator");
        staysHealthy(60);
        stop("generator");
        staysHealthy(1200);
        assertThat(page().path("instances")).hasSize(7);
        assertThat(page().path("hints")).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("required")
    void aStoppedComponentIsMissingAfterAMinuteAndForAsLongAsItIsAway(Target target) {
        stop(target.text());
        pass(55, () -> assertThat(verdict()).isEqualTo("unknown"));
        assertThat(page().path("problems")).isEmpty();
        assertThat(page().path("unknown").asText()).startsWith("No " + target.text() + " runs");
        assertThat(page().path("components").findValuesAsText("state"))
                .containsOnlyOnce("waiting")
                .doesNotContain("missing");
        pass(5);
        assertThat(problems("cause"))
                .containsExactly("No " + target.text() + " has reported for 60 s.");
        pass(3600);
        assertThat(problems("kind")).containsExactly("missing");
        start(target, "next").report();
        staysHealthy(30);
    }

    @ParameterizedTest
    @MethodSource("required")
    void aKilledComponentIsFirstLostAndThenMissing(Target target) {
        nodes.remove(target.text());
        staysHealthy(20);
        pass(5);
        assertThat(problems("cause"))
                .containsExactly("Lost " + target.text() + ": silent for 25 s.");
        assertThat(problems("effect")).containsExactly(ComponentDescription.of(target).loss());
        pass(35);
        assertThat(problems("kind")).containsExactly("missing");
        start(target, "next").report();
        staysHealthy(30);
    }

    @Test
    void lostInstancesAreOneProblemUntilTheFormerCountIsBack() {
        List.of("a", "b").forEach(name -> start(Target.QUERIER, name));
        pass(10);
        nodes.remove("a");
        pass(5);
        nodes.remove("b");
        pass(30);
        assertThat(problems("cause"))
                .containsExactly("Lost querier a, querier b: silent for 30 s.");
        start(Target.QUERIER, "a").report();
        assertThat(problems("cause")).containsExactly("Lost querier b: silent for 30 s.");
        start(Target.QUERIER, "c");
        pass(5);
        stop("c");
        staysHealthy(120);
    }

    @Test
    void aLostInstanceIsForgottenAfterFifteenMinutes() {
        start(Target.QUERIER, "second").report();
        nodes.remove("second");
        pass(900);
        assertThat(problems("kind")).containsExactly("lost");
        staysHealthy(10);
    }

    @Test
    void aRollingRestartWithNewNamesAndAScaleDownAreNoProblem() {
        for (Target target : required()) {
            Node next = start(target, "new " + target);
            start(target, "surplus " + target);
            next.unready = "connecting";
            next.set(KAFKA_UP, 0);
            staysHealthy(25);
            next.unready = null;
            next.set(KAFKA_UP, 1);
            stop(target.text());
        }
        required().forEach(target -> stop("surplus " + target));
        staysHealthy(120);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLiveStoreThatCatchesUpIsNoProblem(boolean isReady) {
        Node store = start(Target.LIVE_STORE, "live-store");
        store.unready = isReady ? null : "unread records";
        store.readiness.startsWhile(() -> true);
        for (int lag = 1200; lag >= 0; lag -= 20) {
            store.set(LAG, lag);
            staysHealthy(5);
        }
    }

    @Test
    void aLiveStoreThatFailsToCatchUpLags() {
        Node store = start(Target.LIVE_STORE, "live-store");
        store.unready = "unread records";
        store.readiness.startsWhile(() -> true);
        store.set(LAG, 600);
        pass(65, () -> store.add(LAG, 5));
        assertThat(problems("kind")).containsExactly("lag");
    }

    @ParameterizedTest
    @MethodSource("required")
    void aLongStartIsAProblemOnlyIfNoOtherInstanceDoesTheWork(Target target) {
        start(target, "next").readiness.service("slow part");
        staysHealthy(300);
        stop(target.text());
        assertThat(problems("kind")).containsExactly("unready");
        assertThat(problems("effect")).containsExactly(ComponentDescription.of(target).loss());
    }

    @Test
    void aFrontendHasTimeToFindQueriersAfterASlowStart() {
        Node frontend = start(Target.QUERY_FRONTEND, "next");
        Readiness.Service listing = frontend.readiness.service("blocklist-poller");
        frontend.unready = "no querier is connected";
        staysHealthy(45);
        listing.set(Readiness.State.RUNNING);
        staysHealthy(35);
        assertThat(problems("kind")).containsExactly("unready");
    }

    @Test
    void aCrashLoopIsAProblemAlthoughEachRestartIsQuick() {
        for (int i = 0; i < 3; i++) {
            staysHealthy(10);
            nodes.remove("live-store");
            pass(10);
            start(Target.LIVE_STORE, "live-store").report();
        }
        assertThat(problems("cause")).containsExactly("Repeated crashes of live-store.");
        pass(125);
        staysHealthy(30);
    }

    @Test
    void repeatedOrderlyRestartsAreNoCrashLoop() {
        for (int i = 0; i < 5; i++) {
            stop("live-store");
            pass(10);
            start(Target.LIVE_STORE, "live-store").report();
            staysHealthy(10);
        }
    }

    @Test
    void aBucketThatNobodyHasHeardFromLatelyIsUnknown() {
        pass(5, () -> nodes.get("querier").bucketResponds(200));
        assertThat(page().at("/storage/state").asText()).isEqualTo("ok");
        pass(65);
        assertThat(page().at("/storage/state").asText()).isEqualTo("unknown");
    }

    @ParameterizedTest
    @CsvSource({
        "overrides-reload, degraded",
        "incident-alerts, healthy",
        "incident-search, healthy"
    })
    void anyWorkButAlertsIsAProblemAtItsSecondFailure(String name, String expected) {
        OutcomeCounter task = OutcomeCounter.addTask(name, nodes.get("query-frontend").metrics);
        task.failed("the first");
        staysHealthy(60);
        task.failed("the second");
        pass(5);
        assertThat(verdict()).isEqualTo(expected);
        task.succeeded();
        pass(5);
        staysHealthy(5);
    }

    @Test
    void failuresThatTheNextAttemptHealsAreNoProblem() {
        OutcomeCounter task = OutcomeCounter.addTask("poller", nodes.get("querier").metrics);
        for (int i = 0; i < 3; i++) {
            task.failed("a timeout");
            staysHealthy(300);
            task.succeeded();
        }
    }

    @Test
    void workThatFailedInABucketOutageIsNoProblemAfterIt() {
        Node scheduler = nodes.get("backend-scheduler");
        OutcomeCounter task = OutcomeCounter.addTask("block-maintenance", scheduler.metrics);
        pass(
                180,
                () -> {
                    scheduler.add(BUCKET_FAILURES, 1);
                    task.failed("a timeout");
                });
        assertThat(problems("kind")).containsExactly("bucket");
        pass(5, () -> scheduler.bucketResponds(200));
        staysHealthy(120);
    }

    @Test
    void workThatTheBucketDeniesIsAProblemWithItsResponse() {
        Node scheduler = nodes.get("backend-scheduler");
        OutcomeCounter task = OutcomeCounter.addTask("compaction", scheduler.metrics);
        for (int i = 0; i < 2; i++) {
            task.failed("DELETE got 403");
            pass(5, () -> scheduler.bucketResponds(403));
            pass(55, () -> scheduler.bucketResponds(200));
        }
        assertThat(problems("cause"))
                .containsExactly(
                        "Background work keeps failing on backend-scheduler: DELETE got 403.");
    }

    @ParameterizedTest
    @CsvSource({
        "java.io.IOException: java.net.UnknownHostException: kafka, unknown host: kafka",
        "java.lang.OutOfMemoryError: Java heap space, out of memory: Java heap space",
        "io.netty.channel.Channel$ConnectTimeoutException, connect timeout error",
        "javax.net.ssl.SSLHandshakeException: expired, ssl handshake: expired",
        "java.lang.RuntimeException, runtime error",
        "tenant shop.SyntaxErrors has none, tenant shop.SyntaxErrors has none"
    })
    void aProblemHasWordsInsteadOfExceptionNames(String reason, String expected) {
        OutcomeCounter task = OutcomeCounter.addTask("poller", nodes.get("querier").metrics);
        pass(60, () -> task.failed("polling failed: " + reason));
        assertThat(problems("cause").getFirst()).endsWith(": polling failed: " + expected + ".");
    }

    private static void count(OutcomeCounter work, int failed, int succeeded) {
        for (int i = 0; i < failed + succeeded; i++) {
            work.ended(i < failed ? Optional.of("a reason") : Optional.empty());
        }
    }

    @ParameterizedTest
    @CsvSource({"queries, failing_queries", "pushes, refused_spans"})
    void aLastingShareOfFailedRequestsIsAProblem(String name, String kind) throws IOException {
        int percent =
                name.equals("queries")
                        ? (int) (100 * StatusSourcesTest.threshold("TempoQueriesFailing"))
                        : 50;
        OutcomeCounter work =
                name.equals("queries")
                        ? OutcomeCounter.ofQueries(nodes.get("query-frontend").metrics)
                        : OutcomeCounter.ofPushes(nodes.get("distributor").metrics);
        pass(300, () -> count(work, percent, 100 - percent));
        assertThat(verdict()).isEqualTo("healthy");
        pass(60, () -> count(work, percent + 1, 99 - percent));
        assertThat(problems("kind")).containsExactly(kind);
        assertThat(problems("cause").getFirst())
                .endsWith(" of 1200 " + name + "; the last reason: a reason.");
        pass(65, () -> count(work, 0, 1));
        staysHealthy(5);
    }

    @ParameterizedTest
    @CsvSource({"truncated, degraded", "deleted, healthy"})
    void aLiveStoreReportsOnlyRecordsThatTheBrokersHaveLost(String reason, String expected) {
        nodes.get("live-store")
                .metrics
                .counter("tempo_live_store_records_dropped_total", "reason", reason)
                .increment();
        pass(5);
        assertThat(verdict()).isEqualTo(expected);
    }

    @Test
    void partialResultsDuringARestartAreNoProblem() {
        OutcomeCounter queries = OutcomeCounter.ofQueries(nodes.get("query-frontend").metrics);
        for (int i = 0; i < 8; i++) {
            count(queries, 10, 0);
            staysHealthy(5);
        }
        staysHealthy(600);
        count(queries, 1, 0);
        staysHealthy(120);
    }

    @Test
    void rareQueriesThatAllFailAreAProblem() {
        OutcomeCounter queries = OutcomeCounter.ofQueries(nodes.get("query-frontend").metrics);
        count(queries, 1, 0);
        staysHealthy(120);
        count(queries, 1, 0);
        pass(5);
        assertThat(problems("kind")).containsExactly("failing_queries");
    }

    @Test
    void failedQueriesAreBlamedOnAMissingLiveStore() {
        stop("live-store");
        pass(120, () -> count(OutcomeCounter.ofQueries(nodes.get("query-frontend").metrics), 1, 0));
        assertThat(problems("kind")).containsExactly("missing");
        start(Target.LIVE_STORE, "live-store").report();
        staysHealthy(120);
    }

    @Test
    void aPendingDeletionDoesNotHideFailingQueries() {
        nodes.get("query-frontend").set("tempodb_retention_held_blocks", 1);
        pass(120, () -> count(OutcomeCounter.ofQueries(nodes.get("query-frontend").metrics), 1, 0));
        assertThat(problems("kind")).containsExactly("pending_deletion", "failing_queries");
    }

    @Test
    void anEndedProblemIsRememberedWithItsTimesAlthoughNobodyLooked() {
        stop("distributor");
        pass(180);
        start(Target.DISTRIBUTOR, "distributor");
        pass(3600);

        assertThat(verdict()).isEqualTo("healthy");
        JsonNode ended = page().path("endedProblems");
        assertThat(ended.findValuesAsText("cause"))
                .containsExactly("No distributor has reported for 3 min.");
        assertThat(ended.findValuesAsText("since")).containsExactly("2026-01-01T04:32:10Z");
        assertThat(ended.findValuesAsText("until")).containsExactly("2026-01-01T04:34:10Z");
    }

    @ParameterizedTest
    @CsvSource({"60, 1", "180, " + ProblemHistory.MAX_ENDED})
    void aFlappingProblemHasOneEntryAndOthersAreLimited(int pause, int entries) {
        for (int i = 0; i < ProblemHistory.MAX_ENDED + 2; i++) {
            nodes.get("querier").set(KAFKA_UP, 0);
            pass(15);
            nodes.get("querier").set(KAFKA_UP, 1);
            pass(pause);
        }
        assertThat(page().path("endedProblems")).hasSize(entries);
    }

    @Test
    void aWorkerIsNotBlamedWhileTheLeaseOfAKilledSchedulerExpires() {
        nodes.get("backend-scheduler").set("tempo_backend_scheduler_active", 0);
        staysHealthy(60);
        nodes.get("backend-worker").unready = "the scheduler is a standby";
        pass(35);
        assertThat(problems("cause"))
                .singleElement()
                .asString()
                .contains("lease")
                .doesNotContain("worker");
    }

    @Test
    void aNewFrontendHasNoProblemsAndKnowsOnlyWhatReportsOrResponds() {
        received = new ReceivedStatusReports(Target.QUERY_FRONTEND);
        List.of("distributor", "live-store").forEach(nodes::remove);
        unreported.add(InstanceStatus.present(Target.LIVE_STORE, "old", "", OptionalLong.of(7)));
        pass(1200, () -> assertThat(verdict()).isEqualTo("unknown"));
        assertThat(page().path("unknown").asText())
                .contains("from: distributor.", "down", "frontend_address");
        assertThat(page().path("instances").findValuesAsText("lagRecords")).containsExactly("7");
    }

    @Test
    void aQuerierThatComesBackWithoutReportsIsNotLost() {
        nodes.remove("querier");
        unreported.add(InstanceStatus.present(Target.QUERIER, "querier", "", OptionalLong.empty()));
        staysHealthy(120);
    }

    @Test
    void anInstanceThatReportsWhileItIsProbedIsListedOnce() {
        unreported.add(
                InstanceStatus.present(Target.LIVE_STORE, "live-store", "", OptionalLong.empty()));
        assertThat(page().path("instances").findValuesAsText("state")).containsOnly("ready");
    }

    @Test
    void aKafkaOutageIsOneProblem() {
        for (String name : List.of("distributor", "live-store", "block-builder")) {
            nodes.get(name).set(KAFKA_UP, 0);
            nodes.get(name).unready = "no broker";
        }
        Runnable outage =
                () -> {
                    nodes.get("distributor").add("tempo_receiver_refused_spans", 10);
                    nodes.get("live-store").add(LAG, 5);
                    nodes.get("block-builder").add(LAG, 5);
                };
        pass(60, outage);
        assertThat(problems("cause")).containsExactly("Kafka has not responded for 55 s.");
        assertThat(problems("effect"))
                .containsExactly("Spans are refused, and results end at 04:31:10 UTC.");
        pass(1800, outage);
        assertThat(problems("kind")).containsExactly("kafka");
        assertThat(page().findValuesAsText("atFault")).containsOnly("false");
        assertThat(page().path("hints")).isEmpty();

        for (Node node : nodes.values()) {
            node.set(KAFKA_UP, 1);
            node.set(LAG, 0);
            node.unready = null;
        }
        nodes.get("distributor").add("tempo_receiver_refused_spans", 10);
        pass(5);
        staysHealthy(90);
    }

    @Test
    void oneInstanceWithoutKafkaIsNamed() {
        nodes.get("querier").set(KAFKA_UP, 0);
        pass(15);
        assertThat(problems("cause"))
                .containsExactly("Kafka has not responded to querier for 10 s.");
    }

    @Test
    void aBucketOutageIsOneProblemAndEndsAlsoForAnIdleQuerier() {
        Node scheduler = nodes.get("backend-scheduler");
        nodes.get("querier").add(BUCKET_FAILURES, 1);
        scheduler.unready = "cannot use its lease";
        nodes.get("backend-worker").unready = "no scheduler";
        pass(120, () -> scheduler.bucketResponds(403));
        assertThat(problems("cause"))
                .containsExactly("Requests to the bucket fail on querier, backend-scheduler.");
        nodes.values().forEach(node -> node.unready = null);
        pass(5, () -> scheduler.bucketResponds(200));
        staysHealthy(60);
    }

    @Test
    void aFailedRequestAmongGoodOnesIsNoBucketOutage() {
        nodes.get("querier").add(BUCKET_FAILURES, 1);
        nodes.get("querier").bucketResponds(404);
        staysHealthy(60);
    }

    @Test
    void anInstanceIsAProblemOnceItIsUnreadyForThirtySeconds() {
        nodes.get("block-builder").unready = "a reason";
        staysHealthy(35);
        assertThat(problems("cause"))
                .containsExactly("Not ready for 30 s: block-builder (a reason).");
    }

    @Test
    void anUnreadyFrontendIsBlamedOnItsMissingQueriers() {
        stop("querier");
        nodes.get("query-frontend").unready = "no querier is connected";
        pass(35);
        assertThat(problems("cause")).containsExactly("No querier has reported for 35 s.");
    }

    @ParameterizedTest
    @CsvSource({
        "live-store, " + LAG + ", TempoLiveStoreLagging, 65, lag",
        "block-builder, " + LAG + ", TempoBlockBuilderLagging, 65, lag",
        "live-store, tempo_live_store_unstored_age_seconds, TempoPartitionNotStored, 305,"
                + " unstored_spans",
        "live-store, tempo_live_store_memory_bytes, TempoLiveStoreMemoryFull, 605, memory",
        "live-store, tempo_disk_used_ratio, TempoDiskNearlyFull, 905, disk",
        "backend-scheduler, tempodb_retention_held_blocks, TempoRetentionAboutToDelete, 5,"
                + " pending_deletion",
        "block-builder, tempo_block_builder_records_dropped_total, TempoRecordsLost, 5, lost_spans",
        "block-builder, tempo_block_builder_recreated_partitions_total, TempoTopicRecreated, 5,"
                + " lost_spans",
        "live-store, tempo_metrics_generator_processor_service_graphs_dropped_spans,"
                + " TempoSpansMissingFromMetrics, 5, incomplete_metrics",
        "live-store, tempo_discarded_spans_total, TempoSpansDiscarded, 20, refused_spans"
    })
    void aMetricIsAProblemOnlyAboveTheThresholdOfItsAlert(
            String name, String metric, String alert, int seconds, String kind) throws IOException {
        double threshold = StatusSourcesTest.threshold(alert);
        Node node = nodes.get(name);
        node.set("tempo_live_store_memory_limit_bytes", 1);
        node.set(metric, threshold);
        staysHealthy(seconds + 10);
        node.set(metric, threshold == 0 ? 1 : threshold * 1.01);
        staysHealthy(seconds);
        assertThat(problems("kind")).containsExactly(kind);
        node.set(metric, threshold);
        pass(900);
        staysHealthy(5);
    }

    @ParameterizedTest
    @CsvSource({"0, healthy", "1, degraded"})
    void refusalsCountAboveTheShareOfTheirAlert(int excess, String expected) throws IOException {
        double percent = 100 * StatusSourcesTest.threshold("TempoSpansRefused") + excess;
        pass(
                120,
                () -> {
                    nodes.get("distributor").add("tempo_receiver_refused_spans", percent);
                    nodes.get("distributor").add("tempo_receiver_accepted_spans", 100 - percent);
                });
        assertThat(verdict()).isEqualTo(expected);
    }

    private static final String SHARED =
            """
            ingest: {kafka: {address: 'kafka:9092', topic: spans}},
            block_builder: {consume_cycle_duration: 5m, max_consuming_bytes: 5000000000},
            storage: {trace: {blocklist_poll: 5m, backend: s3, s3: {endpoint: 'zone-a:9000', bucket: traces, prefix: one, secret_key: hidden, access_key: a}}}\
            """;

    /** Replaces a component by one whose configuration differs in one place. */
    private void restartWith(String name, String from, String to) {
        assertThat(SHARED).contains(from);
        nodes.values().forEach(node -> node.configure(SHARED));
        staysHealthy(600);
        Target target = nodes.get(name).target;
        stop(name);
        start(target, name).configure(SHARED.replace(from, to));
        nodes.get(name).report();
    }

    @ParameterizedTest
    @CsvSource({
        "distributor, 'topic: spans', 'topic: other', 60, ingest.kafka.topic is \"other\"",
        "block-builder, 'bucket: traces', 'bucket: other', 60, storage.trace.s3.bucket is"
                + " \"other\"",
        "backend-worker, 'prefix: one', 'prefix: two', 60, storage.trace.s3.prefix is \"two\"",
        "block-builder, 'duration: 5m', 'duration: 1m', 600, block_builder.consume_cycle_duration"
                + " is \"1m0s\"",
        "live-store, 5000000000, 1000000, 600, block_builder.max_consuming_bytes is \"1000000\"",
        "query-frontend, 'poll: 5m', 'poll: 6m', 600, storage.trace.blocklist_poll is \"6m0s\"",
        "live-store, 'poll: 5m', 'poll: 1m', 600, storage.trace.blocklist_poll is \"1m0s\""
    })
    void aLastingDifferenceIsOneProblemThatNamesTheInstanceAndTheKey(
            String name, String from, String to, int seconds, String text) {
        restartWith(name, from, to);
        staysHealthy(seconds);
        assertThat(problems("kind")).containsExactly("disagreement");
        assertThat(problems("cause").getFirst()).startsWith(text + " on " + name + ", but ");
        assertThat(page().toString()).doesNotContain("hidden");
    }

    @ParameterizedTest
    @CsvSource({
        "querier, zone-a, zone-b",
        "live-store, kafka:9092, proxy:9092",
        "querier, 'prefix: one', 'prefix: /one/'",
        "live-store, 'duration: 5m', 'duration: 300s'",
        "live-store, 5000000000, 0",
        "query-frontend, 'poll: 5m', 'poll: 1m'",
        "distributor, 'bucket: traces', 'bucket: unused'",
        "querier, 'duration: 5m', 'duration: 1m'",
        "backend-worker, 'topic: spans', 'topic: unused'",
        "backend-scheduler, ', topic: spans', ''"
    })
    void endpointsSpellingsAndUnusedSettingsMayDiffer(String name, String from, String to) {
        restartWith(name, from, to);
        staysHealthy(700);
    }

    @ParameterizedTest
    @CsvSource({"spans, The ID of ingest.kafka.topic", "other, ingest.kafka.topic"})
    void aTopicInAnotherKafkaClusterIsOneProblem(String name, String key) {
        restartWith("distributor", "topic: spans", "topic: " + name);
        nodes.get("live-store").topicId = "first";
        nodes.get("distributor").topicId = "second";
        pass(90);
        assertThat(problems("cause")).singleElement().asString().startsWith(key + " is ");
    }

    @Test
    void aRecreatedTopicThatADistributorNoticesLateIsNoDisagreement() {
        nodes.values().forEach(node -> node.configure(SHARED));
        nodes.get("live-store").topicId = "first";
        nodes.get("distributor").topicId = "first";
        staysHealthy(600);
        nodes.get("live-store").topicId = "second";
        staysHealthy(70);
        nodes.get("distributor").topicId = "second";
        staysHealthy(600);
    }

    @Test
    void twoInstancesThatDifferAreBothAtFault() {
        nodes.get("distributor").configure(SHARED);
        nodes.get("querier").configure(SHARED.replace("topic: spans", "topic: other"));
        pass(5);
        assertThat(page().at("/problems/0/components").valueStream().map(JsonNode::asText))
                .containsExactlyInAnyOrder("distributor", "querier");
    }

    @Test
    void anInstanceThatReportsNoSettingsIsNotCompared() {
        nodes.get("distributor").configure(SHARED);
        staysHealthy(700);
    }

    @Test
    void hintsLeaveTheVerdictHealthy() throws IOException {
        nodes.get("block-builder").set(LAG, 601);
        start(Target.METRICS_GENERATOR, "generator").set(LAG, 21);
        nodes.get("query-frontend").set("tempo_query_frontend_waiting_jobs", 3);
        nodes.get("backend-scheduler")
                .set(
                        "tempodb_compaction_outstanding_blocks",
                        StatusSourcesTest.threshold("TempoCompactionBehind") + 1);
        pass(
                120,
                () ->
                        nodes.get("distributor").cpuNanos +=
                                5_000_000_000L * Runtime.getRuntime().availableProcessors());
        assertThat(page().path("hints").findValuesAsText("target"))
                .containsExactly(
                        "distributor",
                        "block-builder",
                        "metrics-generator",
                        "querier",
                        "backend-worker");
        assertThat(verdict()).isEqualTo("healthy");
    }

    @Test
    void theTopServicesOfTheLastMinuteAreSummedOverDistributors() {
        Node second = start(Target.DISTRIBUTOR, "second");
        pass(60);
        Map<ReceivedSpanTotals.Service, ReceivedSpanTotals.Counts> counts = new HashMap<>();
        for (long i = 1; i <= 30; i++) {
            counts.put(
                    new ReceivedSpanTotals.Service("t", "s" + i),
                    new ReceivedSpanTotals.Counts(120, 600 * i, 30));
        }
        second.services = new ReceivedSpanTotals(3600, 900, Map.of(), counts);
        nodes.get("distributor").services = second.services;
        pass(60);
        assertThat(page().path("services")).hasSize(20);
        assertThat(page().at("/services/0").valueStream().map(JsonNode::asText))
                .containsExactly("t", "s30", "4.0", "600.0", "1.0");
        pass(5);
        assertThat(page().path("services")).isEmpty();
    }

    /** Lets each tenant send 100 spans from one service, of which some are refused. */
    private void send(Map<String, Integer> refusedByTenant, String reason) {
        Node node = nodes.get("distributor");
        Map<String, ReceivedSpanTotals.Tenant> tenants = new HashMap<>(node.services.tenants());
        Map<ReceivedSpanTotals.Service, ReceivedSpanTotals.Counts> services =
                new HashMap<>(node.services.services());
        refusedByTenant.forEach((tenant, refused) -> {
            ReceivedSpanTotals.Counts counts =
                    services.merge(
                            new ReceivedSpanTotals.Service(tenant, tenant + "-shop"),
                            new ReceivedSpanTotals.Counts(100, 50_000, refused),
                            (a, b) ->
                                    new ReceivedSpanTotals.Counts(
                                            a.spans() + b.spans(),
                                            a.bytes() + b.bytes(),
                                            a.refusedSpans() + b.refusedSpans()));
            tenants.put(tenant, new ReceivedSpanTotals.Tenant(counts, reason));
            node.add("tempo_receiver_refused_spans", refused);
            node.add("tempo_receiver_accepted_spans", 100 - refused);
        });
        node.services = new ReceivedSpanTotals(node.services.spans() + 100, 0, tenants, services);
    }

    private JsonNode refusalsOf(String tenant) {
        return refusals.of(List.of(new TenantId(tenant))).path("refusals");
    }

    @Test
    void aTenantSeesOnlyItsOwnRefusalsForADay() {
        pass(120, () -> send(Map.of("limited", 60, "fine", 0, "nearly-fine", 1), "the limit is 5"));
        assertThat(problems("cause").getFirst())
                .contains(
                        "limited-shop sends most, up to 10,000 bytes per second", "the limit is 5");
        pass(600);

        assertThat(refusalsOf("limited").path(0).valueStream().map(JsonNode::asText))
                .containsExactly(
                        "limited",
                        "2026-01-01T04:31:10Z",
                        "2026-01-01T04:33:15Z",
                        "the limit is 5",
                        "limited-shop",
                        "10000");
        assertThat(refusalsOf("fine")).isEmpty();
        assertThat(refusalsOf("nearly-fine")).isEmpty();
        now += Duration.ofDays(1).toSeconds();
        assertThat(refusalsOf("limited")).isEmpty();
    }

    @Test
    void aShortBurstIsReportedWithItsOwnRateNotTheAverageOfAMinute() {
        pass(20, () -> send(Map.of("limited", 60), "the limit is 5,000"));
        for (int i = 0; i < 8; i++) {
            assertThat(problems("cause").getFirst()).contains("10,000 bytes per second");
            pass(5);
        }
    }

    @Test
    void refusalsOfManyTenantsTakeTurnsInTheReports() {
        Map<String, Integer> tenants = new HashMap<>();
        for (int i = 0; i < 500; i++) {
            tenants.put("tenant-" + i, 100);
        }
        pass(60, () -> send(tenants, "a long reason ".repeat(50)));
        assertThat(tenants.keySet()).allMatch(tenant -> refusalsOf(tenant).size() == 1);
    }

    @Test
    void spansThatALiveStoreDiscardsAreReportedToTheirTenant() {
        nodes.get("live-store")
                .metrics
                .counter("tempo_discarded_spans_total", "tenant", "a", "reason", "trace_too_large")
                .increment();
        pass(20);
        assertThat(refusalsOf("a").findValuesAsText("reason"))
                .containsExactly("they were discarded as trace_too_large");
        assertThat(problems("cause").getFirst()).contains("tenant a", "trace_too_large");
    }

    @Test
    void reportsBeyondTheLimitMakeTheVerdictUnknown() {
        for (int i = 0; i < ReceivedStatusReports.MAX_INSTANCES; i++) {
            received.add(
                    InstanceReport.newBuilder().setTarget("querier").setInstance("q" + i).build(),
                    now);
        }
        assertThat(page().path("instances")).hasSize(ReceivedStatusReports.MAX_INSTANCES);
        assertThat(verdict()).isEqualTo("unknown");
        assertThat(received.add(InstanceReport.newBuilder().setTarget("all").build(), now))
                .isFalse();
    }
}
