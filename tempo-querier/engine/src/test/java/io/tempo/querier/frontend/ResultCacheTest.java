package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

@Timeout(300)
final class ResultCacheTest {

    private static final long SECOND = 1_000_000_000L;
    private static final long START = Golden.WINDOW_START_SECONDS * SECOND;
    private static final long END = Golden.WINDOW_END_SECONDS * SECOND;
    private static final long HOUR = 3600 * SECOND;
    private static final String BLOCKS_SHARE_JOBS = "query_frontend: {}";
    private static final String ID_OF_OLD_BLOCKS = FrontendKit.id(0).toString().substring(0, 19);

    private static final List<String> METRICS =
            List.of(
                    "{ } | rate() by (resource.service.name)",
                    "{ status = error } | count_over_time()",
                    "{ } | max_over_time(duration) by (kind)",
                    "{ } | sum_over_time(span.http.status_code)",
                    "{ kind = server } | histogram_over_time(duration)",
                    "{ } | quantile_over_time(duration, 0.5, 0.99) by (status)",
                    "{ kind = client } | compare({ status = error }, 3)");

    private final List<JobScope> scanned = new CopyOnWriteArrayList<>();
    private volatile UnaryOperator<JobResult> afterScan = UnaryOperator.identity();
    private FrontendKit kit;
    private LocalWorkers workers;

    private void start(String yaml) throws IOException {
        kit = new FrontendKit(yaml);
        kit.results.resize(1 << 24);
        workers = new LocalWorkers(kit.queue, this::run, 2, 2, 0);
    }

    private JobResult run(Job job, JobControl control) {
        if (job.isScan()) {
            scanned.add(job.scope());
        }
        return afterScan.apply(TestQueriers.of(kit.store).run(job, control));
    }

    @AfterEach
    void stop() {
        kit.queue.close();
        workers.close();
    }

    private String search(String query, int limit, long start, long end)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(start, end, limit, 3, 1L << 40));
        return kit.frontend
                .search(FrontendKit.query(), task, PartialResultListener.unwanted())
                .traces()
                .toString();
    }

    private String metrics(String query, TimeAxis axis, boolean instant)
            throws InterruptedException {
        SeriesTask task = new SeriesTask(query, new MetricsRequest(axis, instant, 20, 1L << 40));
        return kit
                .frontend
                .metrics(FrontendKit.query(), task, 0, PartialResultListener.unwanted())
                .series()
                .stream()
                .map(series -> series.toTimeSeries(axis, 0, axis.intervals()))
                .toList()
                .toString();
    }

    private String tags(long start, long end, int limit, boolean usesIndex)
            throws InterruptedException {
        var scopes = EnumSet.allOf(AttributeScope.class);
        var field = TraceQl.parseAttribute("span.http.url");
        TagNamesTask names =
                new TagNamesTask(scopes, SpanFilter.ALL, limit, 0, start, end, usesIndex);
        TagValuesTask values =
                new TagValuesTask(field, SpanFilter.ALL, limit, 0, start, end, usesIndex);
        return kit.frontend
                        .tagNames(FrontendKit.query(), names, PartialResultListener.unwanted())
                        .found()
                        .names()
                + " "
                + kit.frontend
                        .tagValues(FrontendKit.query(), values, PartialResultListener.unwanted())
                        .found()
                        .values();
    }

    @ParameterizedTest
    @ValueSource(strings = {FrontendKit.SMALL_JOBS, BLOCKS_SHARE_JOBS})
    @FullSuite
    void itNeverChangesAnAnswer(String yaml) throws Exception {
        start(yaml);
        kit.results.bindMetrics(kit.meters);
        Random random = new Random(Seeds.ofRun());
        for (int round = 0; round < 120; round++) {
            if (round % 20 == 19) {
                kit.compact(round / 20);
                storeSpan(round + 1, START + random.nextLong(END - START));
            }
            // Windows that move, as those of dashboards do, and often cut blocks.
            long length = random.nextBoolean() ? END - START : 8 * HOUR;
            long start = END - length + 60 * SECOND * random.nextInt(-8, 9);
            long end = start + length;
            int limit = random.nextBoolean() ? 5 : 400;
            switch (random.nextInt(6)) {
                case 0, 1 -> {
                    String order = random.nextBoolean() ? "newest" : "duration";
                    String query = "{ status = error } with (order=\"" + order + "\"";
                    assertThat(search(query + ")", limit, start, end))
                            .isEqualTo(search(query + ", index=false)", limit, start, end));
                }
                case 2 ->
                        assertThat(tags(start, end, limit, true))
                                .isEqualTo(tags(start, end, limit, false));
                default -> {
                    String query = METRICS.get(random.nextInt(METRICS.size()));
                    boolean instant = random.nextInt(3) == 0;
                    TimeAxis axis =
                            instant
                                    ? TimeAxis.instant(start, end)
                                    : TimeAxis.range(start, end, 60 * SECOND);
                    assertThat(metrics(query, axis, instant))
                            .as("%s on %s", query, axis)
                            .isEqualTo(metrics(query + " with (index=false)", axis, instant));
                }
            }
        }
        assertThat(
                        kit.meters
                                .get("tempodb_cache_requests")
                                .tags("role", "frontend-search", "outcome", "hit")
                                .functionCounter()
                                .count())
                .isGreaterThan(100);
    }

    private UUID storeSpan(long trace, long startNanos) throws IOException {
        TestSpans spans = new TestSpans();
        spans.begin(trace, 1, 0).time(startNanos, 1000 * SECOND).status(2, "late").end();
        UUID block = new UUID(3, trace);
        kit.store(block, spans.columns());
        return block;
    }

    @ParameterizedTest
    @ValueSource(strings = {FrontendKit.SMALL_JOBS, BLOCKS_SHARE_JOBS})
    void aDashboardThatRefreshesScansOnlyTheNewBlock(String yaml) throws Exception {
        start(yaml);
        String query = METRICS.getFirst();
        for (long length : new long[] {2 * HOUR, 24 * HOUR}) {
            metrics(query, TimeAxis.range(END - length, END, 60 * SECOND), false);
            UUID added = storeSpan(length, END + SECOND);
            scanned.clear();
            long end = END + 300 * SECOND;
            metrics(query, TimeAxis.range(end - length, end, 60 * SECOND), false);
            assertThat(scanned)
                    .isNotEmpty()
                    .noneMatch(scope -> scope.toString().contains(ID_OF_OLD_BLOCKS))
                    .anyMatch(scope -> scope.toString().contains(added.toString()));
        }
    }

    @Test
    void aRepeatedQueryScansNothingUnlessItAsksTo() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        String longest = "{ } with (order=\"duration\")";
        String first = search(longest, 5, START, END) + tags(START, END, 0, true);
        scanned.clear();
        assertThat(search(longest, 5, START, END) + tags(START, END, 0, true)).isEqualTo(first);
        assertThat(scanned).isEmpty();
        for (int i = 1; i <= 2; i++) {
            search("{ } with (index=false)", 1000, START, END);
            assertThat(scanned).hasSize(i * FrontendKit.BLOCKS);
        }
    }

    @Test
    void tracesThatADeletedBlockHadDisplacedAreFoundAgain() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        String longest = "{ } with (order=\"duration\"";
        UUID displacing = storeSpan(1, END - SECOND);
        // With a reserve of one, two traces raise the floor above all others.
        UUID second = storeSpan(2, END - SECOND);
        search(longest + ")", 1, START, END);
        kit.blocks.update(
                TenantId.SINGLE_TENANT,
                List.of(),
                List.of(displacing, second),
                List.of(),
                List.of());
        assertThat(search(longest + ")", 1, START, END))
                .contains("TraceMatch")
                .isEqualTo(search(longest + ", index=false)", 1, START, END));
    }

    @Test
    void resultsAreEvictedWhenTheirBlocksAreDeleted() throws Exception {
        start(BLOCKS_SHARE_JOBS);
        kit.poll();
        search("{ }", 1000, START, END);
        assertThat(kit.results.blocks()).hasSize(FrontendKit.BLOCKS);
        kit.compact(0);
        assertThat(kit.results.blocks()).isNotEmpty().doesNotContain(FrontendKit.id(0));
        kit.store.delete(TenantId.SINGLE_TENANT, FrontendKit.id(9));
        assertThat(kit.results.blocks()).contains(FrontendKit.id(9));
        kit.poll();
        assertThat(kit.results.blocks()).doesNotContain(FrontendKit.id(9));
    }

    @Test
    void aScanThatEndsAfterItsBlockWasReplacedLeavesNothing() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        afterScan =
                result -> {
                    List<UUID> replaced = List.of(FrontendKit.id(4));
                    kit.blocks.update(
                            TenantId.SINGLE_TENANT, List.of(), replaced, List.of(), List.of());
                    return result;
                };
        search("{ }", 1000, START, END);
        assertThat(scanned).hasSize(FrontendKit.BLOCKS);
        assertThat(kit.results.blocks())
                .hasSize(FrontendKit.BLOCKS - 1)
                .doesNotContain(FrontendKit.id(4));
    }

    @Test
    void aFrontendWhoseListIsOutdatedKeepsNothing() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        search("{ }", 1000, START, END);
        assertThat(kit.results.blocks()).isNotEmpty();
        Clock yesterday = Clock.offset(Clock.systemUTC(), Duration.ofDays(-1));
        new BlockListPoller(
                        kit.store,
                        kit.blocks,
                        TestBlocks.DEFAULT_POLLING,
                        tenant -> true,
                        yesterday,
                        new SimpleMeterRegistry())
                .poll();
        assertThat(search("{ }", 1000, START, END)).contains("TraceMatch");
        assertThat(kit.results.blocks()).isEmpty();
    }

    @Test
    void incompleteResultsAreNotKept() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        afterScan =
                result ->
                        new JobResult(
                                result.answer(), result.work().withUnreadable(List.of("away")));
        search("{ }", 1000, START, END);
        assertThat(kit.results.blocks()).isEmpty();
    }

    @Test
    void itStaysWithinItsBudget() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        kit.results.resize(20_000);
        for (int i = 0; i < 20; i++) {
            search("{ span.absent = " + i + " }", 10, START, END);
        }
        assertThat(kit.results.blocks()).hasSizeBetween(1, 40);
    }

    @Test
    void aSearchAmongSomeTracesLeavesNothing() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        SearchTask all = FrontendKit.search("{ }", 1000);
        kit.frontend.search(
                FrontendKit.query(), all.among(_ -> false), PartialResultListener.unwanted());

        assertThat(
                        kit.frontend
                                .search(FrontendKit.query(), all, PartialResultListener.unwanted())
                                .traces())
                .hasSize(FrontendKit.TRACES);
    }

    /** A restored volume has an earlier state of a block, until the stored one supersedes it. */
    @Test
    void aBlockWithTheSameIdAndOtherContentIsReadAgain() throws Exception {
        start(FrontendKit.SMALL_JOBS);
        String query = "{ name = \"first\" } > { name = \"second\" }";
        TestSpans parent = new TestSpans();
        parent.begin(1, 1, 0).name("first").time(END - SECOND, 1).end();
        kit.store(new UUID(3, 1), parent.columns());
        TestSpans snapshot = new TestSpans();
        for (int trace = 2; trace < 5; trace++) {
            snapshot.begin(trace, 1, 0).name("second").time(END - SECOND, 1).end();
        }
        UUID id = new UUID(3, 2);
        kit.store(id, snapshot.columns());
        assertThat(search(query, 10, START, END)).doesNotContain("TraceMatch");

        snapshot.begin(1, 2, 1).name("second").time(END - SECOND, 1).end();
        kit.store(id, snapshot.columns());

        assertThat(search(query, 10, START, END)).contains("TraceMatch");
    }
}
