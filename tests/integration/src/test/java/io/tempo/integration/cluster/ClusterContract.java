package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.integration.RestartedService;
import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.GoldenTraces;
import io.tempo.integration.Asker;
import io.tempo.integration.BlockMerges;
import io.tempo.integration.GoldenAnswers;
import io.tempo.integration.Load;
import io.tempo.integration.PinnedTraces;
import io.tempo.integration.SplitOrders;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The contract of a cluster with one process per component: it answers like a single process, and
 * has every acknowledged span once, whichever process is killed.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class ClusterContract {

    private static final int SENDERS = 2;
    private static final int REQUESTS_PER_SENDER = 60;
    private static final int AT_ONCE = 3;
    private static final int ASKED_BY_ID = 20;
    private static final int MERGED_BLOCKS = 5;

    /** The parts of each target in shutdown order: ingest before queries. */
    private static final Map<String, List<String>> STOPPED =
            Map.of(
                    "distributor", List.of("distributor", "span-log", "server"),
                    "live-store", List.of("live-store", "server", "live-store-queries"),
                    "block-builder", List.of("block-builder", "server", "store"),
                    "query-frontend", List.of("queries", "job-queue", "server", "store"),
                    "querier", List.of("querier", "server", "live-store-client"));

    private TestCluster cluster;
    private TempoClient distributor;
    private TempoClient frontend;
    private final Load load = new Load(5);

    /** Starts the cluster, with its files in a folder. */
    abstract TestCluster cluster(Path folder) throws Exception;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = cluster(folder);
        distributor = cluster.member("distributor-0").client();
        frontend = cluster.member("query-frontend-0").client();
    }

    @AfterAll
    void stop() {
        if (cluster != null) {
            distributor.close();
            frontend.close();
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void answersAsTheReferenceFromRecentDataAndFromBlocks(@TempDir Path folder) throws Exception {
        atOnce(Golden.requests(), this::sendGolden);
        awaitGoldenTraces(frontend);
        askGoldenSet(frontend);
        aCursorFindsWhatArrives();
        // Queries only the blocks, through a process without recent data.
        try (TestTempo blocks = onlyBlocks(folder);
                TempoClient client = blocks.client()) {
            awaitGoldenTraces(client);
            askGoldenSet(client);
            askGoldenSet(frontend);
            aTraceIsJudgedWholeAcrossBlocksAndRecentData(client);
        }
        theLastTwoRunsAreCompared();
    }

    private void theLastTwoRunsAreCompared() throws Exception {
        long second = Golden.WINDOW_START_SECONDS - 600;
        sendGolden(RestartedService.spans(second));
        String changes = "/api/changes?lastRuns=true&start=" + second + "&end=" + (second + 60);
        Eventually.passes(
                "both runs have arrived", () -> RestartedService.check(frontend.json(changes)));
    }

    private void aTraceIsJudgedWholeAcrossBlocksAndRecentData(TempoClient blocks) throws Exception {
        String request =
                """
                {"resourceSpans": [{"scopeSpans": [{"spans": [{
                  "traceId": "000000000000000000000000000051e7", "spanId": "%016x", "name": "part",
                  "startTimeUnixNano": "%2$d000000000", "endTimeUnixNano": "%2$d000000001"}]}]}]}
                """;
        long second = Golden.WINDOW_START_SECONDS + 1;
        String withCount =
                "/api/search?start=%d&end=%d&q=".formatted(second - 1, second + 1)
                        + TestTempo.encode("{ name = `part` } | count() =");
        sendGolden(request.formatted(1, second).getBytes(UTF_8));
        Eventually.passes(
                "the first part is in a block",
                () -> assertThat(blocks.json(withCount + 1).path("traces")).hasSize(1));
        sendGolden(request.formatted(2, second).getBytes(UTF_8));
        Eventually.passes(
                "both parts are counted",
                () -> assertThat(frontend.json(withCount + 2).path("traces")).hasSize(1));
        assertThat(frontend.json(withCount + 1).path("traces")).isEmpty();
    }

    /** A trace is found as soon as it has arrived, though it is older than all others. */
    private void aCursorFindsWhatArrives() throws Exception {
        AtomicReference<String> cursor = new AtomicReference<>("0");
        Eventually.passes("nothing arrives any more", () -> assertThat(arrived(cursor)).isEmpty());
        String late =
                """
                {"resourceSpans": [{"scopeSpans": [{"spans": [{
                  "traceId": "0af7651916cd43dd8448eb211c80319c", "spanId": "00f067aa0ba902b7",
                  "startTimeUnixNano": "1500000000000000000",
                  "endTimeUnixNano": "1500000001000000000"}]}]}]}
                """;
        distributor.post("/v1/traces", "application/json", late.getBytes(UTF_8));
        Eventually.passes(
                "what arrived is found",
                () -> assertThat(arrived(cursor)).contains("af7651916cd43dd8448eb211c80319c"));
    }

    private List<String> arrived(AtomicReference<String> cursor) throws Exception {
        JsonNode answer = frontend.json("/api/search?limit=100000&cursor=" + cursor.get());
        cursor.set(answer.path("cursor").asText());
        return answer.path("traces").findValuesAsText("traceID");
    }

    private void sendGolden(byte[] request) throws IOException, InterruptedException {
        assertThat(distributor.post("/v1/traces", "application/json", request).statusCode())
                .isEqualTo(200);
    }

    private static void askGoldenSet(TempoClient client) throws Exception {
        atOnce(
                GoldenAnswers.queries(),
                query -> GoldenAnswers.check(query, client.get(GoldenAnswers.path(query))));
    }

    /** An action on one item. */
    @FunctionalInterface
    private interface Step<T> {
        void run(T one) throws Exception;
    }

    /** Runs an action on all items, several at a time. */
    private static <T> void atOnce(List<T> all, Step<T> step) throws Exception {
        List<Future<?>> running = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE)) {
            for (T one : all) {
                running.add(
                        threads.submit(
                                () -> {
                                    step.run(one);
                                    return null;
                                }));
            }
            for (Future<?> each : running) {
                each.get();
            }
        }
    }

    /** Asks for all traces of the golden set until they are there. */
    private static void awaitGoldenTraces(TempoClient client) {
        String path =
                "/api/search?limit=100000&start="
                        + Golden.WINDOW_START_SECONDS
                        + "&end="
                        + Golden.WINDOW_END_SECONDS
                        + "&q="
                        + TestTempo.encode("{}");
        Eventually.value(
                "all golden traces are found",
                () -> client.json(path).path("traces").size(),
                traces -> traces == GoldenTraces.TRACES);
    }

    @Test
    @Order(2)
    void noQueryNoticesOneProcessLessOfAKind() throws Exception {
        killed(frontend, "querier-0", "live-store-zone-a-0", "block-builder-0");
        try (TempoClient other = cluster.member("query-frontend-1").client()) {
            killed(other, "query-frontend-0", "live-store-zone-b-0");
        }
        everythingIsThereOnce(frontend);
    }

    @Test
    @Order(3)
    void whatWasAcknowledgedStaysWhenTheDistributorOrTheBrokerIsKilled() throws Exception {
        TestCluster.Member member = cluster.member("distributor-0");
        try (Load.Senders senders = startSenders()) {
            member.kill();
            senders.join();
        }
        member.start();
        member.awaitReady();
        // The new distributor knows none of these requests, so the readers of the log must.
        load.retry(distributor);
        everythingIsThereOnce(frontend);
        try (Load.Senders senders = startSenders()) {
            // Spans that are acknowledged later may be only in the log until the broker is back.
            Map<TraceId, Integer> read = load.acknowledged();
            isThereOnce(read, frontend);
            cluster.broker().kill();
            try {
                // Answers may now be marked as lacking the newest spans, but these spans are older.
                Eventually.value(
                        "what was read is found without the broker",
                        () -> load.found(frontend.search("{}")),
                        found -> found.entrySet().containsAll(read.entrySet()));
            } finally {
                cluster.broker().start();
            }
            senders.join();
        }
        for (TestCluster.Member each : cluster.members()) {
            each.awaitReady();
            cluster.awaitPartitionsRead(each);
        }
        everythingIsThereOnce(frontend);
    }

    @Test
    @Order(4)
    void oneMoreLiveStoreTakesPartitionsOver() throws Exception {
        TestCluster.Member member = cluster.added("live-store", "live-store-zone-b-1");
        try (Asker asker = Asker.start(frontend, load);
                Load.Senders senders = startSenders()) {
            member.start();
            member.awaitReady();
            senders.join();
            cluster.awaitPartitionsRead(member);
        }
        everythingIsThereOnce(frontend);
    }

    @Test
    @Order(5)
    void noQueryNoticesThatBlocksAreMergedAndDeleted() throws Exception {
        try (Load.Senders senders = startSenders()) {
            senders.join();
        }
        for (TestCluster.Member each : cluster.members()) {
            cluster.awaitPartitionsRead(each);
        }
        everythingIsThereOnce(frontend);
        long count = frontend.count("{}");
        try (BlockMerges merges = new BlockMerges(cluster.objects())) {
            while (merges.merged() < MERGED_BLOCKS) {
                merges.whileAsking(
                        () -> {
                            load.check(frontend.wholeSearch("{}"), load.acknowledged());
                            assertThat(frontend.count("{}")).isEqualTo(count);
                            load.checkById(frontend, 3);
                        });
            }
        }
    }

    @Test
    @Order(6)
    void everyAcknowledgedSpanIsInOneBlock(@TempDir Path folder) throws Exception {
        load.checkById(frontend, ASKED_BY_ID);
        try (TestTempo blocks = onlyBlocks(folder);
                TempoClient client = blocks.client()) {
            everythingIsThereOnce(client);
            load.checkById(client, ASKED_BY_ID);
        }
        everythingIsThereOnce(frontend);
    }

    @Test
    @Order(7)
    void thePagesAgreeOnSplitTraces() throws Exception {
        new SplitOrders().check(distributor, frontend);
    }

    @Test
    @Order(7)
    void bothFrontendsKnowAPin() throws Exception {
        try (TempoClient other = cluster.member("query-frontend-1").client()) {
            PinnedTraces.checkAcross(distributor, frontend, other);
        }
    }

    @Test
    @Order(8)
    void aBlockBuilderWhoseNameAnotherTakesEndsAndSaysSo() throws Exception {
        TestCluster.Member member = cluster.member("block-builder-0");
        TestCluster.Member namesake = cluster.namesake(member);
        namesake.start();
        assertThat(member.awaitEnd()).isEqualTo(1);
        assertThat(member.output())
                .contains("error running tempo: block-builder: another process has joined")
                .contains("block_builder.instance_id");
        namesake.awaitReady();
    }

    @Test
    @Order(9)
    void everyComponentStopsInOrder() throws Exception {
        cluster.processes().forEach(TestCluster.Member::askToEnd);
        for (TestCluster.Member member : cluster.processes()) {
            assertThat(member.awaitEnd()).as("%s: %s", member, member.output()).isZero();
            assertThat(member.temporary()).as("temporary files of %s", member).isEmptyDirectory();
            List<String> parts = STOPPED.get(member.target());
            assertThat(member.output().lines())
                    .as("%s: %s", member, member.output())
                    .anySatisfy(
                            line ->
                                    assertThat(line)
                                            .containsSubsequence("stopped ", parts.get(0) + " in ")
                                            .containsSubsequence(
                                                    parts.stream().map(p -> p + " in ").toList()));
        }
    }

    /** Kills components during ingest and queries, waits for all, and restarts them. */
    private void killed(TempoClient asked, String... names) throws Exception {
        List<TestCluster.Member> killed = Arrays.stream(names).map(cluster::member).toList();
        try (Asker asker = Asker.start(asked, load)) {
            try (Load.Senders senders = startSenders()) {
                killed.forEach(TestCluster.Member::kill);
                senders.join();
            }
            everythingIsThereOnce(asked);
            for (TestCluster.Member member : killed) {
                member.startAgain();
            }
            for (TestCluster.Member member : killed) {
                member.awaitReady();
                cluster.awaitPartitionsRead(member);
            }
        }
        everythingIsThereOnce(asked);
    }

    /** Senders that have begun. */
    private Load.Senders startSenders() throws InterruptedException {
        long before = load.acknowledgedRequests();
        Load.Senders senders = load.start(distributor, SENDERS, REQUESTS_PER_SENDER);
        senders.awaitAcknowledged(before + REQUESTS_PER_SENDER / 4);
        return senders;
    }

    /**
     * Asks until everything acknowledged by now is found, in answers that have no trace twice or in
     * pieces; a count has as many spans.
     */
    private void everythingIsThereOnce(TempoClient client) {
        isThereOnce(load.acknowledged(), client);
    }

    private void isThereOnce(Map<TraceId, Integer> acknowledged, TempoClient client) {
        Eventually.value(
                "every acknowledged span is there once",
                () -> difference(acknowledged, client),
                String::isEmpty);
    }

    /** The data that is missing from the answers; empty if there is none. */
    private String difference(Map<TraceId, Integer> acknowledged, TempoClient client)
            throws IOException, InterruptedException {
        Map<TraceId, Integer> found = load.found(client.search("{}"));
        OptionalLong count = client.wholeCount("{}");
        Map<TraceId, Integer> then = load.found(client.search("{}"));
        assertThat(count.orElse(0)).as("spans").isLessThanOrEqualTo(load.sentSpans());
        // A count can be compared only if it is complete and lies between two searches that agree.
        // During ingest, the
        // other zone's live-store may have answered it, which may be ahead or behind.
        boolean complete =
                count.equals(OptionalLong.of(spans(found)))
                        && found.equals(then)
                        && found.entrySet().containsAll(acknowledged.entrySet());
        return complete
                ? ""
                : "%d of %d traces, %s".formatted(found.size(), acknowledged.size(), count);
    }

    private static long spans(Map<TraceId, Integer> found) {
        return found.values().stream().mapToLong(Integer::intValue).sum();
    }

    /** A process that has nothing but the cluster's blocks. */
    private TestTempo onlyBlocks(Path folder) throws Exception {
        return TestTempo.startOn(
                cluster.storage(),
                """
                live_store:
                  wal:
                    path: %s
                query_frontend:
                  query_end_cutoff: 0s
                  search:
                    max_duration: 0s
                    max_spans_per_span_set: 0
                """
                        .formatted(folder.resolve("live")));
    }
}
