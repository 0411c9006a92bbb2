package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.PartialResultListener.unwanted;
import static io.tempo.querier.frontend.RandomBlocks.DAY;
import static io.tempo.querier.frontend.RandomBlocks.SECOND;
import static io.tempo.querier.frontend.RandomBlocks.START;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TypedValue;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.frontend.index.IndexUsageStats;
import io.tempo.querier.job.BlockScanDecision;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.plan.Coverage;
import io.tempo.querier.plan.ReadPlan;
import io.tempo.querier.sources.TenantSources;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** What indexes save: reads of the bucket, counted in a process with empty caches. */
@Timeout(300)
final class IndexedQueriesTest {
    private static final int DAYS = 13;
    private static final int BLOCKS = 130;
    private static final long END = START + DAYS * DAY;

    /** More than a summary lists. */
    private static final int SPANS = 1100;

    private static final IndexKit FORTNIGHT = new IndexKit();

    @BeforeAll
    static void writeFortnight() throws IOException {
        for (int block = 0; block < BLOCKS; block++) {
            FORTNIGHT.write(spans(block, START + block * DAY / 10, SPANS).columns());
        }
        FORTNIGHT.indexAll();
    }

    /** Ten spans in each trace, a second apart. */
    private static TestSpans spans(int block, long startNanos, int count) {
        TestSpans out = new TestSpans();
        out.service("service" + block % 20);
        for (int span = 0; span < count; span++) {
            out.begin(traceOf(block, span), span + 1, 0)
                    .name("work")
                    .time(startNanos + span * SECOND, SECOND)
                    .attribute("request.id", block + "-" + span)
                    .end();
        }
        return out;
    }

    private static long traceOf(int block, int span) {
        return block * 10_000L + span / 10 + 1;
    }

    private static List<Long> search(
            IndexKit.Server server, QueryContext query, String text, long start, long end)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(text),
                        new SearchTask.Limits(start, end, 1, 3, 1 << 30));
        return server.frontend.search(query, task, unwanted()).traces().stream()
                .map(TraceMatch::traceId)
                .map(TraceId::low)
                .toList();
    }

    private static List<Long> search(IndexKit.Server server, String text)
            throws InterruptedException {
        return search(server, FrontendKit.query(), text, START, END);
    }

    private static List<String> blocksRead(IndexKit.Server server) {
        return server.reads.take().stream()
                .filter(key -> key.endsWith("/data.parquet"))
                .map(key -> key.split("/", -1)[1])
                .distinct()
                .toList();
    }

    @Test
    void aSearchByIdReadsDayFilesAndOneBlock() throws Exception {
        for (String query :
                List.of(
                        "{ span.request.id = \"77-500\" }",
                        "{ .request.id = \"77-500\" && resource.service.name = \"service17\" }",
                        "{ trace:id = \"" + Long.toHexString(traceOf(77, 500)) + "\" }")) {
            try (IndexKit.Server server = FORTNIGHT.server()) {
                assertThat(search(server, query)).containsExactly(traceOf(77, 500));
                assertThat(server.reads.take())
                        .as(query)
                        .hasSizeLessThanOrEqualTo(60)
                        .noneMatch(key -> key.contains("bloom"));
            }
        }
    }

    @Test
    void aFlatTableCountsByAnyAttributeUnlessItIsDamaged() throws Exception {
        IndexKit kit = new IndexKit();
        BlockMeta block = kit.write(spans(1, START + SECOND, 100).columns());
        kit.indexAll();
        SeriesTask task =
                new SeriesTask(
                        "{ span.request.id =~ \"1-7.*\" }  | sum_over_time(duration)",
                        new MetricsRequest(TimeAxis.instant(START, END), true, 0, 1 << 30));
        for (int flatTables : List.of(1, 0)) {
            try (IndexKit.Server server = kit.server()) {
                MetricsAnswer answer =
                        server.frontend.metrics(FrontendKit.query(), task, 0, unwanted());
                assertThat(answer.series().getFirst().values()).containsExactly(11);
                assertThat(answer.work().caveats().missing()).isEmpty();
                assertThat(answer.work().work().flatTables()).isEqualTo(flatTables);
            }
            if (flatTables > 0) {
                String key =
                        BlockStore.key(IndexKit.TENANT, block.blockId(), IndexStore.BLOCK_INDEX);
                byte[] index = kit.objects.get(key).clone();
                index[0] ^= 1;
                kit.objects.put(key, index);
            }
        }
        assertThat(kit.indexes.survey(IndexKit.TENANT).hasBlockIndex(block.blockId())).isFalse();
    }

    @Test
    void searchForAnAbsentValueReadsNoBlock() throws Exception {
        try (IndexKit.Server server = FORTNIGHT.server()) {
            assertThat(search(server, "{ .nobody = 1 }")).isEmpty();
            assertThat(server.reads.take()).hasSize(1 + DAYS);
            assertThat(search(server, "{ name = \"work\" && duration > 1m }")).isEmpty();
            assertThat(search(server, "{ resource.service.name =~ \"cart.*\" }")).isEmpty();
            assertThat(search(server, "{ status = error } >> { name = \"work\" }")).isEmpty();
            assertThat(blocksRead(server)).isEmpty();
        }
    }

    @Test
    void aTraceByIdReadsOneBloomFilter() throws Exception {
        TraceByIdQuery query =
                new TraceByIdQuery(
                        new TraceId(0, traceOf(3, 20)),
                        TraceByIdQuery.Where.EVERYWHERE,
                        Long.MIN_VALUE,
                        Long.MAX_VALUE,
                        0);
        try (IndexKit.Server server = FORTNIGHT.server()) {
            TraceAnswer answer =
                    server.frontend.findTrace(FrontendKit.query(), query, SpanFilter.ALL);
            assertThat(answer.trace().getResourceSpans(0).getScopeSpans(0).getSpansCount())
                    .isEqualTo(10);
            assertThat(server.reads.take())
                    .hasSizeLessThanOrEqualTo(60)
                    .filteredOn(key -> key.contains("bloom"))
                    .hasSize(1);
            server.frontend.findTrace(FrontendKit.query(), query.withIndex(false), SpanFilter.ALL);
            assertThat(server.reads.take()).hasSizeGreaterThanOrEqualTo(BLOCKS - 1);
        }
    }

    @Test
    void tagsNeedNoBlockEvenAtTheEdgesOfTheWindow() throws Exception {
        long start = START + 500 * SECOND;
        try (IndexKit.Server server = FORTNIGHT.server()) {
            var names =
                    new TagNamesTask(
                            EnumSet.of(AttributeScope.SPAN),
                            SpanFilter.ALL,
                            0,
                            0,
                            start,
                            END,
                            true);
            assertThat(
                            server.frontend
                                    .tagNames(FrontendKit.query(), names, unwanted())
                                    .found()
                                    .names())
                    .isEqualTo(Map.of(AttributeScope.SPAN, List.of("request.id")));
            var values =
                    new TagValuesTask(
                            TraceQl.parseAttribute("resource.service.name"),
                            SpanFilter.ALL,
                            0,
                            0,
                            start,
                            END,
                            true);
            assertThat(
                            server.frontend
                                    .tagValues(FrontendKit.query(), values, unwanted())
                                    .found()
                                    .sorted())
                    .hasSize(20)
                    .startsWith(new TypedValue(TypedValue.STRING, "service0"));
            assertThat(server.reads.take())
                    .hasSizeLessThanOrEqualTo(1 + 2 * DAYS)
                    .allMatch(key -> key.startsWith("@index/"));
        }
    }

    private static MetricsAnswer metrics(
            IndexKit.Server server, QueryContext query, String text, long maxBytes)
            throws InterruptedException {
        TimeAxis axis = TimeAxis.range(START, END, DAYS * DAY / 64);
        SeriesTask task = new SeriesTask(text, new MetricsRequest(axis, false, 100, maxBytes));
        return server.frontend.metrics(query, task, 0, unwanted());
    }

    @Test
    void theFirstScreenOfTracesDrilldownReadsOnlyDayFiles() throws Exception {
        for (String function :
                List.of(
                        "rate() by (resource.service.name)",
                        "histogram_over_time(duration)",
                        "quantile_over_time(duration, 0.9) by (name)")) {
            try (IndexKit.Server server = FORTNIGHT.server()) {
                String query = "{nestedSetParent<0 && true} | " + function + " with(sample=true)";
                Explained explained = new Explained();

                assertThat(metrics(server, explained.query(), query, 1 << 30).series())
                        .isNotEmpty();

                assertThat(explained.use.answered()).isEqualTo(Map.of("rollup", BLOCKS));
                assertThat(server.reads.take()).as(query).hasSizeLessThanOrEqualTo(1 + 3 * DAYS);
                metrics(server, explained.query(), query, 1 << 30);
                // The cached catalog expires in real time.
                assertThat(server.reads.take()).allMatch(key -> key.endsWith("/catalog"));
            }
        }
    }

    @Test
    void seriesFromRollupsHaveTheLimitOfScannedOnes() {
        try (IndexKit.Server server = FORTNIGHT.server()) {
            String query = "{} | rate() by (resource.service.name)";
            assertThatThrownBy(() -> metrics(server, FrontendKit.query(), query, 12_000))
                    .isInstanceOf(SeriesLimitException.class);
        }
    }

    @Test
    void aBlockWithOldSpansIsNotReadForTheTimeBetween() throws Exception {
        IndexKit kit = new IndexKit();
        TestSpans spans = spans(1, START + 10 * DAY, 20);
        spans.begin(5, 1, 0).time(START, SECOND).end();
        kit.write(spans.columns());
        // Its trace reaches over all the days, but no span of it starts in between.
        spans = spans(2, START + 10 * DAY, 20);
        spans.begin(traceOf(2, 0), 100, 0).time(START, SECOND).end();
        BlockMeta withLongTrace = kit.write(spans.columns());
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            TimeAxis between = TimeAxis.range(START + 2 * DAY, START + 9 * DAY, DAY);
            SeriesTask task =
                    new SeriesTask(
                            "{} | rate() by (span.request.id)",
                            new MetricsRequest(between, false, 0, 1 << 30));
            server.frontend.metrics(FrontendKit.query(), task, 0, unwanted());
            assertThat(blocksRead(server)).isEmpty();
            assertThat(search(server, FrontendKit.query(), "{}", START + DAY, START + 9 * DAY))
                    .containsExactly(traceOf(2, 0));
            assertThat(blocksRead(server)).containsExactly(withLongTrace.blockId().toString());
        }
    }

    @Test
    void explainsWhatWasExcludedAndWhatWasScanned() throws Exception {
        IndexKit kit = new IndexKit();
        BlockMeta cut =
                kit.write(
                        spans(0, START, SPANS).columns(),
                        TestBlocks.withRowGroupBytes(kit.spec(BlockVersion.VPARQUET5), 20_000));
        kit.write(spans(1, START, 10).columns());
        kit.indexAll();
        BlockMeta lost = kit.write(spans(2, START, 10).columns());
        kit.index(lost, IndexKit.MEMORY_BYTES);
        kit.publish();
        kit.objects.delete("single-tenant/" + lost.blockId() + "/spans.idx");
        kit.write(spans(3, START, 10).columns());
        try (IndexKit.Server server = kit.server()) {
            Explained explained = new Explained();
            String query = "{ span.request.id = \"0-700\" }";
            assertThat(search(server, explained.query(), query, START, END))
                    .containsExactly(traceOf(0, 700));
            assertThat(cut.totalRecords()).isGreaterThan(2);
            assertThat(explained.use)
                    .isEqualTo(
                            new IndexUsageStats(
                                    1,
                                    0,
                                    Map.of(),
                                    1,
                                    cut.totalRecords() - 1,
                                    Map.of(
                                            "the index cannot answer or exclude it",
                                            1,
                                            BlockScanDecision.UNUSABLE,
                                            1,
                                            "no index",
                                            1)));
            search(server, explained.query(), query + " with (index=false)", START, END);
            assertThat(explained.use.scanned()).isEqualTo(Map.of("index=false", 4));
        }
    }

    @Test
    void aDayFileWithADamagedPageIsDeletedAndTheBlocksOwnIndexesAnswer() throws Exception {
        IndexKit kit = new IndexKit();
        kit.write(spans(0, START, 10).columns());
        kit.write(spans(1, START, 10).columns());
        kit.indexAll();
        String key = kit.indexes.catalog(IndexKit.TENANT).dayFiles().getFirst().key();
        byte[] bytes = kit.objects.get(key);
        int trailer = bytes.length - 16;
        int head = trailer - ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(trailer);
        Arrays.fill(bytes, 0, head, (byte) 0);
        kit.objects.put(key, bytes);
        try (IndexKit.Server server = kit.server()) {
            String query = "{ span.request.id = \"1-7\" }";
            assertThat(search(server, query)).containsExactly(traceOf(1, 7));
            Explained explained = new Explained();
            assertThat(search(server, explained.query(), query, START, END))
                    .containsExactly(traceOf(1, 7));

            assertThat(explained.use.excluded()).isEqualTo(1);
            assertThat(kit.indexes.survey(IndexKit.TENANT).dayFiles()).isEmpty();
        }
    }

    @Test
    void aWordThatIsAWholeValueIsFoundBeforeNewerBlocksAreScanned() throws Exception {
        IndexKit kit = new IndexKit();
        for (int block = 0; block < 6; block++) {
            TestSpans out = new TestSpans();
            for (int i = 0; i < 2000; i++) {
                int trace = 1 + 2000 * block + i;
                out.begin(trace, 1, 0)
                        .time(START + trace * 1_000_000_000L, 1)
                        .attribute("user", trace == 12_000 ? "for u-7" : "u-" + trace)
                        .end();
            }
            kit.write(out.columns());
        }
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            SearchTask task =
                    new SearchTask(
                            new SearchTask.Question.TraceQlQuery("{ words(`u-7`) }"),
                            new SearchTask.Limits(START, 2 * START, 20, 3, 1L << 30));
            Set<Long> seen = new LinkedHashSet<>();

            SearchAnswer answer =
                    server.frontend.search(
                            FrontendKit.query(),
                            task,
                            soFar ->
                                    soFar.get().traces().forEach(t -> seen.add(t.traceId().low())));

            assertThat(seen).startsWith(7L);
            assertThat(answer.traces())
                    .map(trace -> trace.traceId().low())
                    .containsExactly(12_000L, 7L);
        }
    }

    @Test
    void thePlanOfAComparisonSaysWhetherItSampled() throws Exception {
        IndexKit kit = new IndexKit();
        TestSpans out = new TestSpans();
        for (int span = 0; span < 100_000; span++) {
            out.begin(1 + span / 4, span % 4 + 1, span % 4)
                    .name("work" + span % 2)
                    .time(START + SECOND + span, 1_000)
                    .end();
        }
        kit.write(out.columns());
        kit.indexAll();
        String query = "{ } | compare({ name = \"work1\" })";

        assertThat(coverages(kit, query)).containsExactly(new Coverage.SampledSpans());
        assertThat(coverages(kit, query + " with (sample=false)"))
                .containsExactly(Coverage.Complete.ALL);
    }

    private static List<Coverage> coverages(IndexKit kit, String query)
            throws InterruptedException {
        List<Coverage> coverages = new ArrayList<>();
        ExplainListener explanation =
                new ExplainListener() {
                    @Override
                    public void planned(ReadPlan plan) {
                        coverages.add(plan.coverage());
                    }
                };
        MetricsRequest request = new MetricsRequest(TimeAxis.instant(START, END), true, 0, 1 << 30);
        QueryContext context =
                new QueryContext(
                        FrontendKit.caller("single-tenant", new AtomicBoolean()),
                        QueryContext.Operation.METRICS,
                        query,
                        Duration.ZERO,
                        explanation);
        try (IndexKit.Server server = kit.server()) {
            server.frontend.metrics(context, new SeriesTask(query, request), 0, unwanted());
        }
        return coverages;
    }

    @Test
    void aHitInALargeRowGroupReadsOneStripe() throws Exception {
        IndexKit kit = new IndexKit();
        TestSpans out = new TestSpans();
        Random random = new Random(Seeds.ofRun());
        int spans = 200_000;
        for (int span = 0; span < spans; span++) {
            out.begin(1 + span / 20, span % 20 + 1, span % 20)
                    .name("work" + span % 3)
                    .time(START + span, random.nextInt(1_000_000));
            if (span % 100 == 5) {
                out.attribute("order.id", "order" + span).event(0, "paid", Map.of("sum", 3L));
            }
            out.end();
        }
        kit.write(out.columns());
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            for (int span : new int[] {5, 100 * random.nextInt(spans / 100) + 5, spans - 95}) {
                String query =
                        "{ name = \"work1\" } >> { .order.id = \"order%d\" } | select(event.sum)"
                                .formatted(span);
                SearchAnswer striped = answer(server, query);
                SearchAnswer whole = answer(server, query + " with (index=false)");
                assertThat(striped.traces()).hasSize(1).isEqualTo(whole.traces());
                assertThat(striped.work().work().spans()).isLessThan(spans / 10);
                assertThat(striped.work().work().bytes())
                        .isLessThan(kit.live.getFirst().size() / 4);
            }
        }
    }

    private static SearchAnswer answer(IndexKit.Server server, String query)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(START, END, 20, 3, 1 << 30));
        return server.frontend.search(FrontendKit.query(), task, unwanted());
    }

    @Test
    void aTraceInTwoBlocksIsAssembled() throws Exception {
        IndexKit kit = new IndexKit();
        kit.write(spans(1, START, 10).columns());
        TestSpans rest = spans(2, START, 10);
        rest.begin(traceOf(1, 0), 100, 1).time(START + 60 * SECOND, SECOND).end();
        kit.write(rest.columns());
        kit.write(spans(3, START, 10).columns());
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            assertThat(answer(server, "{ span.request.id = \"1-5\" }").traces())
                    .extracting(TraceMatch::durationNanos)
                    .containsExactly(61 * SECOND);
            assertThat(blocksRead(server)).hasSize(2);
        }
    }

    @Test
    void summariesExcludeBlocksWithoutAWord() throws Exception {
        IndexKit kit = new IndexKit();
        kit.write(spans(1, START, 10).columns());
        BlockMeta wanted = kit.write(spans(2, START + DAY, 10).columns());
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            assertThat(search(server, "{ words(\"WORK vice2\") }")).hasSize(1);
            assertThat(search(server, "{ words(\"work timeout\") }")).isEmpty();
            assertThat(blocksRead(server)).containsExactly(wanted.blockId().toString());
        }
    }

    @Test
    void withTooManyKeysTheValueIndexStillAnswers() throws Exception {
        IndexKit kit = new IndexKit();
        TestSpans out = new TestSpans();
        for (int span = 0; span < 6000; span++) {
            out.begin(1 + span / 100, span + 1, 0)
                    .time(START, 1)
                    .attribute("key." + span, "value" + span % 100)
                    .end();
        }
        SpanColumns spans = out.columns();
        kit.write(spans);
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            assertThat(search(server, "{ span.key.4321 = \"other\" }")).isEmpty();
            assertThat(blocksRead(server)).isEmpty();
            assertThat(search(server, "{ span.key.4321 = \"value21\" }")).containsExactly(44L);
        }
    }

    @Test
    void withoutRoomForHeadsDayFilesStillExcludeBlocks() throws Exception {
        try (IndexKit.Server server = FORTNIGHT.new Server(8 << 10)) {
            String query = "{ span.request.id = \"1-5\" }";
            assertThat(search(server, FrontendKit.query(), query, START, START + DAY))
                    .containsExactly(traceOf(1, 5));
            assertThat(blocksRead(server)).hasSize(1);
        }
    }

    @Test
    void aQueryCanBeCancelledWhileAnIndexReadHangs() {
        AtomicBoolean gone = new AtomicBoolean();
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (IndexKit.Server server = FORTNIGHT.server()) {
            server.reads.beforeEach(key -> {
                if (key.endsWith(".idx")) {
                    gone.set(true);
                    released.join();
                }
            });
            QueryContext query = FrontendKit.query(gone, Duration.ZERO);
            assertThatThrownBy(() -> search(server, query, "{}", START, END))
                    .isInstanceOf(CancellationException.class);
        } finally {
            released.complete(null);
        }
    }

    private static final class Explained implements ExplainListener {
        IndexUsageStats use;

        QueryContext query() {
            return new QueryContext(
                    FrontendKit.caller("single-tenant", new AtomicBoolean()),
                    QueryContext.Operation.SEARCH,
                    "a test",
                    Duration.ZERO,
                    this);
        }

        @Override
        public void indexed(IndexUsageStats newUse) {
            use = newUse;
        }

        @Override
        public void opened(List<TenantSources> sources) {}

        @Override
        public void skipped(PlannedJob job, String reason) {}

        @Override
        public void done(PlannedJob job, JobWorkStats work) {}

        @Override
        public void ended(QueryContext query, QueryWorkStats work) {}
    }
}
