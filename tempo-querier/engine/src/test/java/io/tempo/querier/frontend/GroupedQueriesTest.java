package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.PartialResultListener.unwanted;
import static io.tempo.querier.frontend.RandomBlocks.DAY;
import static io.tempo.querier.frontend.RandomBlocks.SECOND;
import static io.tempo.querier.frontend.RandomBlocks.START;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TagValues;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.plan.ReadPlanner;
import io.tempo.querier.remote.Wire;
import io.tempo.querier.sources.SourceOpener;
import io.tempo.querier.sources.TenantSources;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;

/** Queries over groups of blocks: their requests, and their results beside those of scans. */
@Timeout(300)
@FullSuite
final class GroupedQueriesTest {
    /** As at 80,000 spans a second. */
    private static final long BLOCK_NANOS = 200 * SECOND;

    private static final long END = START + 14 * DAY;
    static final int GROUP = 32;
    private static final int SPANS = 40;
    static final double ROOMY = 10;

    private static final List<String> CHARTS =
            List.of(
                    "{ nestedSetParent < 0 } | rate() by (resource.service.name)",
                    "{ } | quantile_over_time(duration, 0.5, 0.99) by (name)",
                    "{ status = error } | histogram_over_time(duration)");

    static IndexKit history(int blocks, double share) throws IOException {
        IndexKit kit = new IndexKit();
        for (int block = 0; block < blocks; block++) {
            kit.write(spans(block, START + 77 * SECOND + block * BLOCK_NANOS, SPANS).columns());
        }
        kit.indexInGroups(GROUP, share);
        kit.wire = Wire::to;
        return kit;
    }

    /** Traces of two spans. Each block has its own pods, and some spans that are late. */
    private static TestSpans spans(int block, long startNanos, int count) {
        Random random = new Random(block);
        TestSpans out = new TestSpans();
        out.service("service" + block % 3);
        for (int span = 0; span < count; span++) {
            long late = random.nextInt(30) == 0 ? 600 * SECOND : 0;
            out.begin(traceOf(block, span), span + 1, span % 2 == 0 ? 0 : span)
                    .name("work" + random.nextInt(4))
                    .status(random.nextInt(9) == 0 ? 2 : 0, "")
                    .time(
                            startNanos + span * BLOCK_NANOS / count - late,
                            1 + random.nextLong(SECOND))
                    .attribute("pod", "pod-" + block + "-" + span)
                    .end();
        }
        return out;
    }

    private static long traceOf(int block, int span) {
        return block * 100_000L + span / 2 + 1;
    }

    private static String scanned(String query, boolean usesIndex) {
        return usesIndex ? query : query + " with (index=false)";
    }

    private static List<Long> search(IndexKit.Server server, String text, long start, long end)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(text),
                        new SearchTask.Limits(start, end, 20, 3, 1 << 30));
        return server.frontend.search(FrontendKit.query(), task, unwanted()).traces().stream()
                .map(match -> match.traceId().low())
                .toList();
    }

    private static List<String> chart(IndexKit.Server server, String text, TimeAxis axis)
            throws InterruptedException {
        SeriesTask task = new SeriesTask(text, new MetricsRequest(axis, false, 100, 1 << 30));
        return server.frontend.metrics(FrontendKit.query(), task, 0, unwanted()).series().stream()
                .map(series -> series.labels() + Arrays.toString(series.values()))
                .toList();
    }

    private static QueryFrontend.TagAnswer<TagValues> values(
            IndexKit.Server server, String tag, int limit, boolean usesIndex, ReadPlanner budget)
            throws InterruptedException {
        var task =
                new TagValuesTask(
                        TraceQl.parseAttribute(tag),
                        SpanFilter.ALL,
                        limit,
                        0,
                        START - DAY,
                        END,
                        usesIndex);
        return server.frontend.tagValues(FrontendKit.query(), task, budget, unwanted());
    }

    /** The results of a lookup by ID, a search, tag names and tag values. */
    static List<Object> lookups(IndexKit.Server server, boolean usesIndex)
            throws InterruptedException {
        TraceByIdQuery trace =
                new TraceByIdQuery(
                        new TraceId(0, traceOf(3, 20)),
                        TraceByIdQuery.Where.EVERYWHERE,
                        Long.MIN_VALUE,
                        Long.MAX_VALUE,
                        0);
        var names =
                new TagNamesTask(
                        EnumSet.of(AttributeScope.SPAN),
                        SpanFilter.ALL,
                        0,
                        0,
                        START,
                        END,
                        usesIndex);
        return List.of(
                server.frontend
                        .findTrace(FrontendKit.query(), trace.withIndex(usesIndex), SpanFilter.ALL)
                        .trace(),
                search(server, scanned("{ span.pod = \"pod-9-7\" }", usesIndex), START, END),
                server.frontend.tagNames(FrontendKit.query(), names, unwanted()).found().names(),
                values(server, "resource.service.name", 0, usesIndex, ReadPlanner.DEFAULT)
                        .found()
                        .sorted());
    }

    static List<Object> charts(IndexKit.Server server, boolean usesIndex)
            throws InterruptedException {
        // The steps of Explore, of Traces Drilldown with 64 and 50 points, and of the web UI.
        List<TimeAxis> axes =
                List.of(
                        TimeAxis.range(START, END, TimeAxis.defaultStepNanos(START, END)),
                        TimeAxis.range(START, END, 14 * DAY / 64),
                        TimeAxis.range(START, END, 14 * DAY / 50),
                        new TimeAxis(START + 1234 * SECOND, END + 1234 * SECOND, 7200 * SECOND));
        List<Object> results = new ArrayList<>();
        for (String query : CHARTS) {
            for (TimeAxis axis : axes) {
                results.add(chart(server, scanned(query, usesIndex), axis));
            }
        }
        return results;
    }

    static void assertResultsOfScans(IndexKit kit, List<Object> lookups, List<Object> charts)
            throws InterruptedException {
        try (IndexKit.Server server = kit.server()) {
            assertThat(lookups).isEqualTo(lookups(server, false));
            assertThat(charts).isEqualTo(charts(server, false));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void requestsGrowWithTheGroupsAndNotWithTheBlocks(int groups) throws Exception {
        IndexKit kit = history(groups * GROUP, ROOMY);
        try (IndexKit.Server server = kit.server()) {
            List<Object> lookups = lookups(server, true);
            assertThat(server.reads.take()).hasSizeLessThanOrEqualTo(15 + 4 * groups);
            List<Object> charts = charts(server, true);
            assertThat(server.reads.take())
                    .hasSizeLessThanOrEqualTo(25 * groups)
                    .allMatch(key -> key.startsWith(IndexStore.FOLDER));
            assertThat(lookups.get(1)).isEqualTo(List.of(traceOf(9, 7)));
            assertResultsOfScans(kit, lookups, charts);
        }
    }

    @Test
    void sumsDoNotCountBlocksThatAreNoLongerLive() throws Exception {
        IndexKit kit = history(GROUP, ROOMY);
        kit.live.remove(17);
        kit.live.removeFirst();
        try (IndexKit.Server server = kit.server()) {
            assertResultsOfScans(kit, lookups(server, true), charts(server, true));
        }
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.03, 0.06, 0.12})
    void allPartsOfAGroupShareOneBudget(double share) throws Exception {
        IndexKit kit = history(GROUP, share);
        IndexCatalog catalog = kit.indexes.survey(IndexKit.TENANT);
        long stored =
                kit.live.stream()
                        .mapToLong(block ->
                                block.size()
                                        + catalog.blockIndex(block.blockId()).orElseThrow().size())
                        .sum();
        long least = history(GROUP, 0).indexes.survey(IndexKit.TENANT).dayFiles().getFirst().size();
        long most =
                history(GROUP, ROOMY).indexes.survey(IndexKit.TENANT).dayFiles().getFirst().size();
        // The head is in no budget, and lists a page for each section of each member.
        long budget =
                Math.max((long) (share * stored), least + (long) (share * stored / 3))
                        + 250 * GROUP;
        assertThat(most).as("without a limit").isGreaterThan(budget);
        assertThat(catalog.dayFiles().getFirst().size()).isLessThanOrEqualTo(budget);
        try (IndexKit.Server server = kit.server()) {
            assertResultsOfScans(kit, lookups(server, true), charts(server, true));
        }
    }

    @Test
    void ownIndexesAnswerForWhatAGroupHadNoRoomFor() throws Exception {
        IndexKit kit = history(GROUP, 0);
        try (IndexKit.Server server = kit.server()) {
            List<Object> charts = charts(server, true);
            assertThat(server.reads.take()).noneMatch(key -> key.endsWith(BlockStore.DATA));
            assertResultsOfScans(kit, lookups(server, true), charts);
        }
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.3, 0.7, 0.99, 1})
    void aDamagedGroupCostsNoResultAndNoScan(double damagedShare) throws Exception {
        IndexKit kit = history(GROUP, ROOMY);
        String key = kit.indexes.survey(IndexKit.TENANT).dayFiles().getFirst().key();
        byte[] bytes = kit.objects.get(key).clone();
        Arrays.fill(bytes, 0, (int) (damagedShare * bytes.length), (byte) 0x55);
        List<Object> lookups;
        List<Object> charts;
        kit.objects.put(key, bytes);
        try (IndexKit.Server server = kit.server()) {
            lookups = lookups(server, true);
            assertThat(
                            server.reads.take().stream()
                                    .filter(k -> k.endsWith(BlockStore.DATA))
                                    .distinct())
                    .hasSize(2);
        }
        kit.objects.put(key, bytes);
        try (IndexKit.Server server = kit.server()) {
            charts = charts(server, true);
            assertThat(server.reads.take()).noneMatch(k -> k.endsWith(BlockStore.DATA));
        }
        assertResultsOfScans(kit, lookups, charts);
    }

    @Test
    void aQueryWithoutMemoryForItsGroupsOpensThemForEachUse() throws Exception {
        IndexKit kit = history(3 * GROUP, ROOMY);
        try (IndexKit.Server server = kit.new Server(600_000)) {
            assertThat(search(server, "{ span.pod = \"pod-9-7\" }", START, END))
                    .containsExactly(traceOf(9, 7));
            assertThat(search(server, "{ span.pod = \"nowhere\" }", START, END)).isEmpty();
            assertThat(server.reads.take()).hasSizeLessThan(30);
        }
    }

    @Test
    void ownIndexesListTheValuesThatAreTooManyForAGroup() throws Exception {
        IndexKit kit = new IndexKit();
        for (int block = 0; block < 12; block++) {
            kit.write(spans(block, START + block * BLOCK_NANOS, 900).columns());
        }
        kit.indexInGroups(GROUP, ROOMY);
        try (IndexKit.Server server = kit.server()) {
            assertThat(values(server, "span.pod", 0, true, ReadPlanner.DEFAULT).found().sorted())
                    .hasSize(12 * 900);
            assertThat(search(server, "{ span.pod =~ \"node-.*\" }", START - DAY, END)).isEmpty();
            assertThat(server.reads.take()).noneMatch(key -> key.endsWith(BlockStore.DATA));
            assertThat(search(server, "{ span.pod =~ \"pod-7-77\" }", START - DAY, END))
                    .containsExactly(traceOf(7, 77));
        }
    }

    @Test
    void tagValuesThatNeedTooMuchScanningAreAMarkedSampleOfTheWholeRange() throws Exception {
        IndexKit kit = new IndexKit();
        for (int block = 0; block < 12; block++) {
            // Too many values for a summary.
            kit.write(spans(block, START + block * BLOCK_NANOS, 2400).columns());
        }
        kit.indexInGroups(GROUP, ROOMY);
        long stored = kit.live.stream().mapToLong(BlockMeta::size).sum();
        try (IndexKit.Server server = kit.server()) {
            var all = values(server, "span.pod", 0, true, new ReadPlanner(stored));
            assertThat(all.found().sorted()).hasSize(12 * 2400);
            assertThat(all.work().caveats().missing()).isEmpty();
            assertThat(all.work().completedJobs()).isEqualTo(all.work().jobs());

            var some = values(server, "span.pod", 0, true, new ReadPlanner(stored / 4));
            assertThat(some.found().texts()).contains("pod-11-0").hasSizeBetween(2400, 6 * 2400);
            assertThat(some.work().caveats().missing())
                    .singleElement()
                    .asString()
                    .contains("sample");
            assertThat(some.work().completedJobs()).isLessThan(some.work().jobs());

            var limited = values(server, "span.pod", 200, true, new ReadPlanner(stored / 4));
            assertThat(limited.found().sorted()).hasSize(200);
            assertThat(limited.work().caveats().missing()).as("the limit has cut it").isEmpty();

            var listed = values(server, "name", 0, true, new ReadPlanner(1));
            assertThat(listed.found().sorted()).hasSize(4);
            assertThat(listed.work().caveats().missing()).isEmpty();
        }
    }

    @Test
    void aPlanOverVeryManyBlocksHasOneJobForEachOlderBlock() throws Exception {
        int blocks = 20_000;
        List<BlockMeta> metas = new ArrayList<>();
        for (int block = 0; block < blocks; block++) {
            Instant end = Instant.ofEpochSecond(START / SECOND + 60L * block + 60);
            metas.add(
                    new BlockMeta(
                            "vParquet5",
                            new UUID(2, block),
                            IndexKit.TENANT.value(),
                            end.minusSeconds(60),
                            end,
                            1,
                            700 << 20,
                            1,
                            7,
                            1,
                            1,
                            List.of(),
                            1,
                            List.of(),
                            List.of(),
                            0,
                            HashRange.ALL));
        }
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery("{ }"),
                        new SearchTask.Limits(START, END, 20, 3, 1 << 30));
        BlockList list = new BlockList(Clock.systemUTC());
        list.update(IndexKit.TENANT, metas, Set.of(), List.of(), Set.of());
        IndexKit empty = new IndexKit();
        try (TenantSources sources =
                new SourceOpener(empty.recent, list, empty.store, Clock.systemUTC())
                        .open(IndexKit.TENANT)) {
            List<JobScope.StoredBlock> jobs =
                    JobPlanner.plan(List.of(sources), task, 100 << 20, 8).stream()
                            .map(job -> (JobScope.StoredBlock) job.job().scope())
                            .toList();

            assertThat(jobs.size()).isBetween(blocks, 50_000 + blocks);
            assertThat(jobs.getFirst()).isEqualTo(new JobScope.StoredBlock(metas.getLast(), 0, 1));
            assertThat(jobs.getLast()).isEqualTo(new JobScope.StoredBlock(metas.getFirst(), 0, 7));
            assertThat(jobs.stream().mapToInt(job -> job.toRowGroup() - job.fromRowGroup()).sum())
                    .isEqualTo(7 * blocks);
        }
    }

    @Test
    void theLastMinutesCostTheSameWithAnyHistory() throws Exception {
        long now = Instant.now().getEpochSecond() * SECOND;
        TestSpans large = spans(1000, now - 500 * SECOND, SPANS);
        Random random = new Random(1);
        for (int span = 0; span < 20; span++) {
            byte[] noise = new byte[1 << 16];
            random.nextBytes(noise);
            large.begin(1, span + 1, 0)
                    .time(now - 400 * SECOND, 1)
                    .attribute("noise", HexFormat.of().formatHex(noise))
                    .end();
        }
        List<List<String>> reads = new ArrayList<>();
        for (IndexKit kit : List.of(new IndexKit(), history(GROUP, ROOMY))) {
            kit.index(kit.write(large.columns()), IndexKit.MEMORY_BYTES);
            kit.publish();
            try (IndexKit.Server server = kit.server()) {
                assertThat(search(server, "{ span.pod = \"pod-1000-8\" }", now - 900 * SECOND, now))
                        .containsExactly(traceOf(1000, 8));
                chart(
                        server,
                        CHARTS.getFirst(),
                        TimeAxis.range(now - 900 * SECOND, now, 15 * SECOND));
                reads.add(server.reads.take());
            }
        }
        assertThat(reads.getLast())
                .hasSameSizeAs(reads.getFirst())
                .noneMatch(key -> key.startsWith(IndexStore.FOLDER));
    }
}
