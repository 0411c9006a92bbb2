package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.CutTraces.MINUTE;
import static io.tempo.querier.frontend.CutTraces.START;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagValuesTask;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** What queries cost where a store has many blocks, large ones, or a span with a wrong clock. */
final class LargeStoreTest {

    private static final long DAY = 1440 * MINUTE;

    /** Two weeks at full rate have about 3,000 blocks that are in no day file. */
    private static final int BLOCKS = Integer.getInteger("blocks", 280);

    @Test
    @FullSuite
    void allIndexesAreUsedThoughTheQueryCanHoldFew() throws Exception {
        IndexKit kit = new IndexKit();
        long period = 14 * DAY / BLOCKS;
        for (int block = 1; block <= BLOCKS; block++) {
            TestSpans spans = new TestSpans();
            spans.resource(Map.of("service.name", "service" + block % 7));
            spans.begin(block, 1, 0)
                    .time(START + block * period, 1)
                    .attribute("order", "o-" + block)
                    .end();
            kit.index(kit.write(spans.columns()), IndexKit.MEMORY_BYTES);
        }
        kit.publish();
        long end = START + 15 * DAY;
        try (IndexKit.Server server = kit.new Server(256 << 10)) {
            SearchTask order =
                    new SearchTask(
                            new SearchTask.Question.TraceQlQuery("{ span.order = `o-77` }"),
                            new SearchTask.Limits(START, end, 20, 0, 1 << 20));
            TraceId id =
                    server.frontend
                            .search(FrontendKit.query(), order, unwanted())
                            .traces()
                            .getFirst()
                            .traceId();
            assertThat(id.low()).isEqualTo(77);
            assertReads(server, 1);

            assertThat(
                            server.frontend
                                    .findTrace(
                                            FrontendKit.query(),
                                            new TraceByIdQuery(
                                                    id,
                                                    TraceByIdQuery.Where.EVERYWHERE,
                                                    Long.MIN_VALUE,
                                                    Long.MAX_VALUE,
                                                    0),
                                            SpanFilter.ALL)
                                    .trace()
                                    .getResourceSpansCount())
                    .isOne();
            assertReads(server, 1);

            TagValuesTask services =
                    new TagValuesTask(
                            TraceQl.parseAttribute("resource.service.name"),
                            SpanFilter.ALL,
                            0,
                            0,
                            START,
                            end,
                            true);
            assertThat(
                            server.frontend
                                    .tagValues(FrontendKit.query(), services, unwanted())
                                    .found()
                                    .sorted())
                    .hasSize(7);
            assertReads(server, 0);

            assertThat(
                            metrics(server, "{ } | count_over_time()", START, START + DAY)
                                    .series()
                                    .getFirst()
                                    .values())
                    .containsExactly((double) Math.floorDiv(DAY, period));
            assertReads(server, 0);
        }
    }

    private static void assertReads(IndexKit.Server server, int maxBlocks) {
        List<String> reads = server.reads.take();
        assertThat(reads).hasSizeLessThan(3 * BLOCKS);
        assertThat(
                        reads.stream()
                                .filter(key -> key.matches(".*(parquet|bloom-0)"))
                                .map(BlockStore::blockOf)
                                .distinct())
                .hasSizeLessThanOrEqualTo(maxBlocks);
    }

    @Test
    void aSpanOf1970MakesNoSearchReadOtherDays() throws Exception {
        IndexKit kit = new IndexKit();
        BlockMeta past = kit.write(request(new TestSpans(), 1, START - 5 * DAY).columns());
        BlockMeta today =
                kit.write(request(request(new TestSpans(), 2, MINUTE), 3, START).columns());
        kit.indexes.indexNewBlock(today, IndexKit.MEMORY_BYTES);
        for (BlockMeta other : List.of(past, today)) {
            long start = START - MINUTE - (other.equals(today) ? 5 * DAY : 0);
            try (IndexKit.Server server = kit.server()) {
                String query = "{ } > { } | count_over_time()";
                assertThat(
                                metrics(server, query, start, start + 15 * MINUTE)
                                        .series()
                                        .getFirst()
                                        .values())
                        .containsExactly(1);
                assertThat(server.reads.take())
                        .noneMatch(key -> key.endsWith(other.blockId() + "/data.parquet"));
            }
        }
    }

    @Test
    void aTraceWhoseRootIsOf1970MakesNoSearchReadOtherDays() throws Exception {
        IndexKit kit = new IndexKit();
        BlockMeta past = kit.write(request(new TestSpans(), 1, START - 5 * DAY).columns());
        TestSpans spans = new TestSpans();
        spans.begin(2, 1, 0).time(MINUTE, 2).end();
        spans.begin(2, 2, 1).time(START, 1).end();
        BlockMeta today = kit.write(spans.columns());
        kit.indexes.indexNewBlock(today, IndexKit.MEMORY_BYTES);
        try (IndexKit.Server server = kit.server()) {
            SearchTask recent =
                    new SearchTask(
                            new SearchTask.Question.TraceQlQuery("{ }"),
                            new SearchTask.Limits(START - MINUTE, START + MINUTE, 20, 0, 1 << 20));
            assertThat(server.frontend.search(FrontendKit.query(), recent, unwanted()).traces())
                    .hasSize(1);
            assertThat(server.reads.take()).noneMatch(key -> key.contains(past.blockId() + "/"));
        }
    }

    @Test
    void aLongTraceKeepsThePartInItsMiddle() throws Exception {
        IndexKit kit = new IndexKit();
        long middle = START - DAY;
        TestSpans root = new TestSpans();
        root.begin(1, 1, 0).name("flow").time(START - 2 * DAY, 2 * DAY).end();
        kit.write(root.columns());
        TestSpans child = new TestSpans();
        child.begin(1, 2, 1).time(middle, 1).end();
        kit.write(child.columns());
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            String query = "{ name = `flow` } > { } | count_over_time()";
            assertThat(metrics(server, query, middle - MINUTE, middle + MINUTE).series())
                    .flatMap(series -> Arrays.stream(series.values()).boxed().toList())
                    .contains(1.0);
        }
    }

    private static TestSpans request(TestSpans spans, long trace, long start) {
        spans.begin(trace, 1, 0).time(start, 2).end();
        spans.begin(trace, 2, 1).time(start, 1).end();
        return spans;
    }

    private static MetricsAnswer metrics(IndexKit.Server server, String query, long start, long end)
            throws InterruptedException {
        MetricsRequest request =
                new MetricsRequest(TimeAxis.instant(start, end), true, 0, 1L << 30);
        return server.frontend.metrics(
                FrontendKit.query(), new SeriesTask(query, request), 0, unwanted());
    }
}
