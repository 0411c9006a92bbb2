package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.PartialResultListener.unwanted;
import static io.tempo.querier.frontend.RandomBlocks.DAY;
import static io.tempo.querier.frontend.RandomBlocks.SECOND;
import static io.tempo.querier.frontend.RandomBlocks.START;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.search.TopTraces;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.Exemplar;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** As a range grows, queries read a little more of each day file, but of no more blocks. */
@Timeout(300)
final class LongRangeReadsTest {
    private static final int DAYS = 13;
    private static final int BLOCKS_PER_DAY = 6;
    private static final int TRACES_PER_BLOCK = 100;
    private static final long TRACE_NANOS = DAY / BLOCKS_PER_DAY / TRACES_PER_BLOCK;
    private static final String FAILED = "{ status = error } | rate()";

    /** With so little memory, a rollup gets its counts but no exemplars. */
    private static final long LITTLE_MEMORY = 1 << 17;

    private static final IndexKit WITH_EXEMPLARS = new IndexKit();
    private static final IndexKit WITHOUT_EXEMPLARS = new IndexKit();

    @BeforeAll
    static void writeBlocks() throws IOException {
        write(WITH_EXEMPLARS, IndexKit.MEMORY_BYTES);
        write(WITHOUT_EXEMPLARS, LITTLE_MEMORY);
    }

    /** Traces of one span follow each other evenly. Those with an even id have failed. */
    private static void write(IndexKit kit, long indexMemoryBytes) throws IOException {
        for (int block = 0; block < DAYS * BLOCKS_PER_DAY; block++) {
            TestSpans spans = new TestSpans();
            for (int i = 1; i <= TRACES_PER_BLOCK; i++) {
                int trace = block * TRACES_PER_BLOCK + i;
                spans.begin(trace, 1, 0)
                        .name("work" + trace % 3)
                        .time(startOf(trace), SECOND)
                        .status(trace % 2 == 0 ? 2 : 0, "")
                        .end();
            }
            BlockMeta meta = kit.write(spans.columns());
            kit.index(meta, indexMemoryBytes);
        }
        kit.writeDayFiles(IndexKit.MEMORY_BYTES);
        kit.publish();
    }

    private static long startOf(long trace) {
        return START + trace * TRACE_NANOS - TRACE_NANOS / 2;
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 6, DAYS})
    void aChartTakesItsExemplarsFromDayFiles(int days) throws Exception {
        try (IndexKit.Server server = WITH_EXEMPLARS.server()) {
            List<Exemplar> exemplars = chart(server, FAILED, days).exemplars();

            assertThat(server.reads.take())
                    .hasSizeLessThanOrEqualTo(4 + 3 * days)
                    .allMatch(key -> key.startsWith("@index/"));
            assertThat(exemplars).hasSizeGreaterThan(60);
            assertFailedAndSpread(exemplars, days, days);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 6, DAYS})
    void ifRollupsHaveNoExemplarsAChartScansFourBlocks(int days) throws Exception {
        try (IndexKit.Server server = WITHOUT_EXEMPLARS.server()) {
            Series series = chart(server, FAILED, days);

            List<String> reads = server.reads.take();
            assertThat(blocksIn(reads)).isEqualTo(4);
            assertThat(reads).hasSizeLessThanOrEqualTo(28 + 4 * days);
            assertFailedAndSpread(series.exemplars(), days, 2);
            assertThat(series.values())
                    .isEqualTo(chart(server, FAILED + " with (index=false)", days).values());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 6, DAYS})
    void aSearchForErrorsReadsOnlyTheNewestBlocks(int days) {
        // A search starts more jobs if its first ones are slow, as they can be on a busy machine.
        Eventually.passes(
                "a search reads little",
                () -> assertThat(readsOfASearch(days)).hasSizeLessThanOrEqualTo(50 + 2 * days));
    }

    private List<String> readsOfASearch(int days) throws InterruptedException {
        try (IndexKit.Server server = WITH_EXEMPLARS.server()) {
            SearchTask task = search("{ status = error }", days);

            assertThat(server.frontend.search(FrontendKit.query(), task, unwanted()).traces())
                    .hasSize(20);

            return server.reads.take();
        }
    }

    @Test
    void onlyTextSearchAddsJobsBeforeItsFirstResults() {
        assertThat(patience("{ status = error }")).isEqualTo(JobRampUp.LONG_PATIENCE);
        assertThat(patience("{ words(`timeout`) }")).isEqualTo(JobRampUp.PATIENCE);
    }

    private static Duration patience(String query) {
        SearchTask task = search(query, DAYS);
        TopTraces top = new TopTraces(task.order(), 20, () -> 0, Long.MAX_VALUE);
        return new SearchMerger(task, top, List.of()).rampUp(List.of()).patience();
    }

    private static SearchTask search(String query, int days) {
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(query),
                new SearchTask.Limits(START, START + days * DAY, 20, 3, 1 << 30));
    }

    private static Series chart(IndexKit.Server server, String query, int days)
            throws InterruptedException {
        TimeAxis axis = TimeAxis.range(START, START + days * DAY, 3600 * SECOND);
        SeriesTask task = new SeriesTask(query, new MetricsRequest(axis, false, 100, 1 << 30));
        return server.frontend
                .metrics(FrontendKit.query(), task, 0, unwanted())
                .series()
                .getFirst();
    }

    private static long blocksIn(List<String> reads) {
        return reads.stream()
                .filter(key -> !key.startsWith("@index/"))
                .map(key -> key.split("/", -1)[1])
                .distinct()
                .count();
    }

    /** Checks that exemplars are failed traces, and that each of some equal periods has one. */
    private static void assertFailedAndSpread(List<Exemplar> exemplars, int days, int periods) {
        for (Exemplar exemplar : exemplars) {
            String id = exemplar.labels().getFirst().getValue().getStringValue();
            long trace = Long.parseLong(id, 16);
            assertThat(trace).isEven();
            assertThat(exemplar.startNanos()).isCloseTo(startOf(trace), within(SECOND));
        }
        long periodNanos = days * DAY / periods;
        assertThat(
                        exemplars.stream()
                                .map(one -> (one.startNanos() - START) / periodNanos)
                                .distinct())
                .hasSize(periods);
    }
}
