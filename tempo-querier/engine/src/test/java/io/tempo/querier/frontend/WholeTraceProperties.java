package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.CutTraces.MINUTE;
import static io.tempo.querier.frontend.CutTraces.MINUTES;
import static io.tempo.querier.frontend.CutTraces.START;
import static io.tempo.querier.frontend.IndexKit.TENANT;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentPartitions.Opened;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TracePosition;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Ownerships;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.Task;
import io.tempo.querier.remote.MemoryPart;
import io.tempo.querier.remote.Wire;
import io.tempo.querier.sources.RecentSource;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.statistics.Statistics;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Queries over traces that are cut into blocks and recent data answer as over uncut ones. */
final class WholeTraceProperties {
    private static final int QUERIES = 25;
    private static final int PARTITIONS = 2;
    static final Bounds ALL_TIME = new Bounds(START - MINUTE, START + MINUTES * MINUTE);

    /** Rollups answer these, and count the fragments of split traces. */
    static final List<String> OF_ROLLUPS =
            List.of(
                    "{ span:callTarget != \"\" } | histogram_over_time(duration) by"
                            + " (span:callOutcome)",
                    "{ span:callTarget != \"\" } | rate() by (span:parentService, span:service)",
                    "{ nestedSetParent < 0 } | count_over_time() by (span:service, span:operation)",
                    "{ span:callTarget != \"\" } | quantile_over_time(duration, 0.5) by"
                            + " (span:callTarget)");

    @Property(tries = 16, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void resultsDoNotDependOnWhereFragmentsAreStored(@ForAll long seed, @ForAll boolean inCluster)
            throws Exception {
        Random random = new Random(seed);
        CutTraces data = new CutTraces(random);
        boolean repeats = random.nextInt(3) == 0;
        IndexKit uncut = new IndexKit();
        uncut.write(data.whole);
        try (IndexKit.Server truth = uncut.server();
                IndexKit.Server cut = store(data.pieces(repeats), inCluster, random).server()) {
            for (String query : OF_ROLLUPS) {
                assertThat(series(cut, query, ALL_TIME))
                        .as(query)
                        .isEqualTo(series(truth, query, ALL_TIME));
            }

            for (int i = 0; i < QUERIES; i++) {
                String query = data.query();
                long start = START + random.nextInt(MINUTES) * MINUTE;
                Bounds some = new Bounds(start, start + data.pick(1, 30, 200) * MINUTE);
                // A filter on single spans looks for these in the window, and counts repeated ones.
                boolean relates = SpanRelations.needsWholeTraces(TraceQl.parse(query));
                String search =
                        query
                                + " with (order=`"
                                + data.pick("newest", "newest", "duration", "random")
                                + "`)";
                String metrics =
                        query
                                + data.pick(
                                        " | count_over_time() by (rootName)",
                                        " | histogram_over_time(trace:duration)",
                                        relates || !repeats
                                                ? " | rate() by (name)"
                                                : " | rate() by (parent.span.n)");
                int limit = data.pick(2, 7, 100);
                for (Bounds window : List.of(ALL_TIME, some)) {
                    SearchTask task = task(search, relates ? window : ALL_TIME, limit);
                    assertThat(pages(cut, task))
                            .as("%s limit %d in %s", search, limit, window)
                            .isEqualTo(pages(truth, task));
                    assertThat(series(cut, metrics, window))
                            .as("%s in %s", metrics, window)
                            .isEqualTo(series(truth, metrics, window));
                }
                SearchTask sample =
                        task(query + " with (order=`random`)", relates ? some : ALL_TIME, limit);
                assertThat(sample(cut, sample))
                        .as("a sample of %s", query)
                        .isEqualTo(sample(truth, sample));
                Statistics.collect(sample(truth, sample).isEmpty());
            }
        }
        Statistics.coverage(empty -> empty.check(false).percentage(p -> p > 40));
    }

    @Example
    void splitTracesShareAJobAndThoseThatCannotMatchAreNotReadAgain() throws Exception {
        IndexKit kit = new IndexKit();
        for (int span = 1; span <= 2; span++) {
            TestSpans half = new TestSpans();
            for (int trace = 1; trace <= 1000; trace++) {
                half.begin(trace, span, span - 1).time(START, 1).attribute("n", (long) trace).end();
            }
            kit.write(half.columns());
        }
        List<Integer> joined = new CopyOnWriteArrayList<>();
        kit.wire =
                querier ->
                        (job, control) -> {
                            if (job.task() instanceof SearchTask
                                    && job.scope() instanceof JobScope.Shares all) {
                                joined.add(all.shares().getFirst().traces().size());
                            }
                            return Wire.to(querier).run(job, control);
                        };
        try (IndexKit.Server server = kit.server()) {
            assertThat(
                            server.frontend
                                    .search(
                                            FrontendKit.query(),
                                            task("{ } > { span.n <= 300 }", ALL_TIME, 1000),
                                            unwanted())
                                    .traces())
                    .hasSize(300);
            assertThat(joined).containsExactly(300);
        }
    }

    @Example
    void sumsScanOnlyTheIndexedBlocksThatShareATrace() throws Exception {
        IndexKit kit = new IndexKit();
        for (int block = 1; block <= 3; block++) {
            TestSpans spans = new TestSpans();
            spans.begin(block == 3 ? 2 : 1, block, block == 2 ? 1 : 0)
                    .time(START + 40 * MINUTE, block * MINUTE)
                    .end();
            kit.write(spans.columns());
        }
        kit.indexAll();
        List<JobScope> scanned = new CopyOnWriteArrayList<>();
        kit.onJob(job -> {
            if (job instanceof Job.Scan && job.task() instanceof SeriesTask) {
                scanned.add(job.scope());
            }
        });
        TimeAxis hour = TimeAxis.instant(START + 30 * MINUTE, START + 90 * MINUTE);
        SeriesTask task =
                new SeriesTask(
                        "{ } | sum_over_time(duration) by (span:service)",
                        new MetricsRequest(hour, true, 0, 1L << 30));
        try (IndexKit.Server server = kit.server()) {
            MetricsAnswer answer =
                    server.frontend.metrics(FrontendKit.query(), task, 0, unwanted());

            assertThat(answer.series()).hasSize(1);
            assertThat(answer.series().getFirst().values()).containsExactly(360);
            assertThat(scanned.toString())
                    .contains(kit.live.getFirst().blockId().toString())
                    .doesNotContain(kit.live.getLast().blockId().toString());
        }
    }

    @Example
    void aSearchBehindABacklogReadsInProportionToIt() throws Exception {
        assertThat(bytesBehindBacklog(24_000)).isLessThan(5 * bytesBehindBacklog(6_000));
    }

    private static long bytesBehindBacklog(int traces) throws Exception {
        IndexKit kit = new IndexKit();
        for (int span = 1; span <= 2; span++) {
            TestSpans half = new TestSpans();
            for (int trace = 1; trace <= traces; trace++) {
                half.begin(trace * 0x9E3779B97F4A7C15L, span, span - 1)
                        .name("step" + span)
                        .time(START + span * 10L * MINUTE + trace * 1_000_000L, 1)
                        .end();
            }
            kit.write(half.columns());
        }
        try (IndexKit.Server server = kit.server()) {
            SearchAnswer answer =
                    server.frontend.search(
                            FrontendKit.query(),
                            task("{ name = `step2` }", ALL_TIME, 20),
                            unwanted());
            assertThat(answer.traces())
                    .hasSize(20)
                    .allMatch(trace -> trace.rootName().equals("step1"));
            assertThat(answer.traces().getFirst().startNanos())
                    .isEqualTo(START + 10 * MINUTE + traces * 1_000_000L);
            return answer.work().work().bytes();
        }
    }

    @Example
    void tooManyPartsMakeTheAnswerPartialAndNoSpanIsLost() throws Exception {
        Random random = new Random(1);
        CutTraces data = new CutTraces(random);
        IndexKit kit = store(data.pieces(false), false, random);
        kit.wire =
                querier ->
                        (job, control) ->
                                querier.run(
                                        job
                                                        instanceof
                                                        Job.FindSplit(
                                                                _,
                                                                Task.FindSplit find,
                                                                JobScope.Shares sources)
                                                ? new Job.FindSplit(
                                                        TENANT,
                                                        new Task.FindSplit(
                                                                find.targets(), 5, find.range()),
                                                        sources)
                                                : job,
                                        control);
        try (IndexKit.Server server = kit.server()) {
            SearchAnswer answer =
                    server.frontend.search(
                            FrontendKit.query(),
                            task("{ } | count() > 0", ALL_TIME, 100),
                            unwanted());

            assertThat(answer.traces()).hasSize(data.whole.traceCount);
            assertThat(answer.work().caveats().missing())
                    .containsExactly(Task.FindSplit.tooMany(5));
        }
    }

    static IndexKit store(List<SpanColumns> pieces, boolean inCluster, Random random)
            throws IOException {
        IndexKit kit = new IndexKit();
        kit.resultCacheBytes = 1 << 24;
        int stored = random.nextInt(2, pieces.size());
        for (SpanColumns piece : pieces.subList(0, stored)) {
            BlockSpec spec =
                    kit.spec(
                            random.nextInt(4) == 0
                                    ? BlockVersion.VPARQUET4
                                    : BlockVersion.VPARQUET5);
            kit.write(
                    piece, random.nextBoolean() ? spec : TestBlocks.withRowGroupBytes(spec, 2000));
        }
        if (random.nextBoolean()) {
            kit.merge(List.copyOf(kit.live.subList(0, 2)), null);
        }
        if (random.nextInt(4) > 0) {
            kit.indexAll();
        }
        List<RecentPart> recent = new ArrayList<>();
        for (SpanColumns piece : pieces.subList(stored, pieces.size())) {
            recent.addFirst(
                    random.nextBoolean()
                            ? kit.writeRecent(piece)
                            : new MemoryPart(new UUID(2, recent.size()), piece));
        }
        if (inCluster) {
            kit.recent = new RecentSource.Partitions(() -> Ownerships.withoutOwners(PARTITIONS));
            kit.liveStores = Wire.to(new LiveStores(recent, TestQueriers.scheduler()));
            kit.wire = Wire::to;
        } else {
            kit.recent = new RecentSource.InProcess(_ -> new FixedView(Set.of(), recent, () -> {}));
        }
        return kit;
    }

    /** The partitions take turns at the fragments, as instances do whose members have changed. */
    record LiveStores(List<RecentPart> parts, ScanScheduler scans)
            implements RecentPartitions, JobRunner {
        @Override
        public Opened open(TenantId tenant, int partition, Predicate<UUID> stored) {
            List<RecentPart> own =
                    parts.stream()
                            .filter(part -> parts.indexOf(part) / 2 % PARTITIONS == partition)
                            .toList();
            return new Opened(new FixedView(Set.of(), own, () -> {}), Duration.ZERO);
        }

        @Override
        public int partitionCount() {
            return PARTITIONS;
        }

        @Override
        public JobResult run(Job job, JobControl control) {
            try {
                return new PartitionJobRunner(
                                this, 1, false, FrontendKit.CLOCK, scans, new SimpleMeterRegistry())
                        .run(job, control)
                        .result();
            } catch (RecentPartitions.NotOwnedException e) {
                throw new AssertionError(e);
            }
        }
    }

    static SearchTask task(String query, Bounds window, int limit) {
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(query),
                new SearchTask.Limits(window.min(), window.max(), limit, 0, 1L << 30));
    }

    /** The first three pages. */
    static List<Object> pages(IndexKit.Server server, SearchTask task) throws InterruptedException {
        List<Object> pages = new ArrayList<>();
        Optional<SearchPage> page = Optional.of(SearchPage.FIRST);
        while (page.isPresent() && pages.size() < 3) {
            SearchAnswer answer =
                    server.frontend.search(FrontendKit.query(), task, page.get(), unwanted());
            assertThat(answer.work().caveats().missing()).isEmpty();
            pages.add(answer.traces().stream().map(WholeTraceProperties::shown).toList());
            page = answer.next();
        }
        return pages;
    }

    private static List<Object> sample(IndexKit.Server server, SearchTask task)
            throws InterruptedException {
        return server
                .frontend
                .search(FrontendKit.query(), task, PartialResultListener.unwanted())
                .traces()
                .stream()
                .map(WholeTraceProperties::shown)
                .toList();
    }

    /**
     * All but the order of spans and the tree numbers that follow from it, which merges change too.
     */
    private static Object shown(TraceMatch trace) {
        return List.of(
                TracePosition.of(trace),
                trace.rootService(),
                trace.rootName(),
                trace.services(),
                trace.spanSets().stream()
                        .map(set ->
                                set.spans().stream()
                                        .map(span ->
                                                span.toString()
                                                        .replaceAll("nestedSetParent[^}]*|\\s", ""))
                                        .sorted()
                                        .toList())
                        .collect(Collectors.toSet()));
    }

    static Object series(IndexKit.Server server, String query, Bounds window)
            throws InterruptedException {
        TimeAxis axis = TimeAxis.range(window.min(), window.max(), 10 * MINUTE);
        SeriesTask task = new SeriesTask(query, new MetricsRequest(axis, false, 0, 1L << 30));
        MetricsAnswer answer = server.frontend.metrics(FrontendKit.query(), task, 0, unwanted());
        assertThat(answer.work().caveats().missing()).isEmpty();
        return answer.series().stream()
                .map(series -> series.toTimeSeries(axis, 0, axis.intervals()))
                .toList();
    }
}
