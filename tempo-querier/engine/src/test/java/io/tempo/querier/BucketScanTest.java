package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.MemoryBlock;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TableVisitor;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;

/** What scans read of a block in a bucket, mostly of one that Tempo wrote. */
final class BucketScanTest {

    private static final long SECOND = 1_000_000_000L;
    private static final long START = Golden.WINDOW_START_SECONDS * SECOND;
    private static final long END = Golden.WINDOW_END_SECONDS * SECOND;

    /**
     * What came of a scan.
     *
     * @param waits rounds of requests after the footer
     * @param lateWaits those of them that had not been foreseen, and held memory for decoding
     */
    private record Scan(String answer, int waits, int lateWaits, long bytes) {}

    private static final class Waits implements ReadThrottle {
        int count;

        @Override
        public void beforeRead(long bytes) {
            count++;
        }

        @Override
        public void afterRead() {}
    }

    private static Scan scan(Task.OfTables<?> task, MemoryBlock block) throws IOException {
        BlockMeta meta = BlockMetaJson.read(block.object("meta.json"), "meta.json");
        BlockReader reader = BlockReader.open(meta, block);
        Waits waits = new Waits();
        TraceTable table = reader.table(0, waits);
        TableVisitor<?> visitor = task.begin(new PatientControl(), () -> TraceIds.NONE);
        if (table.isRemote()) {
            visitor.readAhead(table, false);
        }
        int ahead = waits.count;
        visitor.visit(table, new SearchStats());
        return new Scan(
                text(task, visitor.answer()), waits.count, waits.count - ahead, table.bytesRead());
    }

    private static Scan scan(Task.OfTables<?> task) throws IOException {
        return scan(task, MemoryBlock.golden("vParquet5").inBucket());
    }

    private static String text(Task.OfTables<?> task, Answer answer) {
        if (task instanceof SeriesTask metrics) {
            List<Series> series = metrics.plan().finish(((Answer.Series) answer).series());
            return series.stream()
                    .map(one ->
                            one.toTimeSeries(
                                    metrics.plan().request().axis(),
                                    0,
                                    metrics.plan().request().axis().intervals()))
                    .toList()
                    .toString();
        }
        return answer.toString();
    }

    private static SeriesTask series(String query, TimeAxis axis) {
        return new SeriesTask(query, new MetricsRequest(axis, false, 10, 1L << 30));
    }

    @ParameterizedTest
    @ValueSource(strings = {"details=true", "details=`errors`", "details=`errors`, order=`random`"})
    void detailsTakeFewMoreRounds(String hints) throws IOException {
        Scan plain = scan(FrontendKit.search("{ status = error }", 50));
        Scan detailed = scan(FrontendKit.search("{ status = error } with (" + hints + ")", 50));
        assertThat(detailed.answer()).contains("spanID");
        assertThat(detailed.waits())
                .as("plain %s", plain.waits())
                .isLessThanOrEqualTo(plain.waits() + 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vParquet4", "vParquet5"})
    @FullSuite
    void answersAreThoseOfALocalDisk(String version) throws IOException {
        MemoryBlock local = MemoryBlock.golden(version);
        MemoryBlock remote = MemoryBlock.golden(version).inBucket();
        List<Task.OfTables<?>> tasks = new ArrayList<>();
        for (Golden.Query query : Golden.queries("search", "range")) {
            if (query.status() == 200) {
                tasks.add(
                        query.kind().equals("search")
                                ? FrontendKit.search(query.text(), 5)
                                : FrontendKit.series(query.text()));
            }
        }
        assertThat(tasks).hasSizeGreaterThan(50);
        for (Task.OfTables<?> task : tasks) {
            assertThat(scan(task, remote).answer())
                    .as("%s", task.key())
                    .isEqualTo(scan(task, local).answer());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ nestedSetParent < 0 } | rate() by (resource.service.name)",
                "{ nestedSetParent < 0 && status = error } | rate()",
                "{ kind = server } | histogram_over_time(duration)",
                "{ } | quantile_over_time(duration, 0.99) by (name)"
            })
    void metricsOfIntrinsicsTakeOneRound(String query) throws IOException {
        Scan scan = scan(FrontendKit.series(query));
        assertThat(scan.answer()).isNotEqualTo("[]");
        assertThat(scan.waits()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ span.ratio > 1 } | rate() by (span.http.method)",
                "{ .http.status_code >= 500 } | avg_over_time(span.ratio)",
                "{ event:name != \"x\" } | rate() by (event.exception.type)",
                "{ kind = server } >> { status = error } | rate() by (resource.service.name)"
            })
    void attributesAreReadAheadToo(String query) throws IOException {
        Scan scan = scan(FrontendKit.series(query));
        assertThat(scan.answer()).isNotEqualTo("[]");
        assertThat(scan.waits() - scan.lateWaits()).isBetween(1, 3);
        assertThat(scan.lateWaits()).isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    { duration > 2m }                                     | 0
                    { resource.service.name = "x" && trace:duration > 2m }| 0
                    { span.no.such.key = "x" }                            | 1
                    { span.no.such.key > 1 }                              | 1
                    { span.no.such.key != nil }                           | 1
                    { span.no.such.key =~ "a.*" }                         | 1
                    """)
    void statisticsAndDictionariesExcludeARowGroup(String query, int waits) throws IOException {
        Scan scan = scan(FrontendKit.search(query, 20));
        assertThat(scan.waits()).isEqualTo(waits);
        assertThat(scan.bytes()).isLessThan(2_000);
    }

    @Test
    void largeLimitReadsNoMoreOfARowGroupWithoutMatches() throws IOException {
        String query = "{ duration > 1ms && duration < 1ms }";
        Scan small = scan(FrontendKit.search(query, 1));
        Scan large = scan(FrontendKit.search(query, 100_000));

        assertThat(small.waits()).isPositive();
        assertThat(large).isEqualTo(small);
    }

    @Test
    void someTracesNeedNoCacheForWhatWasReadAhead() throws IOException {
        MemoryBlock block = MemoryBlock.golden("vParquet5").inBucket();
        BlockMeta meta = BlockMetaJson.read(block.object("meta.json"), "meta.json");
        BlockReader reader = BlockReader.open(meta, block, new ColumnCache(0));
        TraceIds ids = reader.traceIds(0).slice(3, 7);
        Waits waits = new Waits();
        TraceTable some = reader.tables(ids, waits).getFirst();
        some.readAhead(List.of(TraceTable.NumberField.TRACE_START));
        int ahead = waits.count;

        assertThat(some.numbers(TraceTable.NumberField.TRACE_START)[3]).isBetween(START, END);
        assertThat(some.select(1, 2).traceId(1)).isEqualTo(ids.get(2));
        assertThat(waits.count).isEqualTo(ahead);
    }

    @Test
    void aRowGroupOutsideOfTheWindowIsNotRead() throws IOException {
        TimeAxis later = TimeAxis.range(END + 600 * SECOND, END + 900 * SECOND, 60 * SECOND);
        assertThat(scan(series("{ } | rate() by (name)", later)).waits()).isZero();
    }

    @Test
    void tagsComeFromDictionaries() throws IOException {
        Scan names =
                scan(
                        new TagNamesTask(
                                EnumSet.allOf(AttributeScope.class),
                                SpanFilter.ALL,
                                0,
                                0,
                                START,
                                END,
                                true));
        Scan values =
                scan(
                        new TagValuesTask(
                                TraceQl.parseAttribute("resource.service.name"),
                                SpanFilter.ALL,
                                0,
                                0,
                                START,
                                END,
                                true));
        assertThat(names.answer()).contains("ratio");
        assertThat(values.answer()).contains("TypedValue");
        for (Scan scan : List.of(names, values)) {
            assertThat(scan.waits()).isEqualTo(1);
            assertThat(scan.bytes()).isLessThan(2_000);
        }
    }

    @Test
    void aStepOfWholeBucketsNeedsNoStartTimes() throws IOException {
        String query = "{ } | rate() with (exemplars=false)";
        Scan exact = scan(series(query, TimeAxis.range(START, END, 61 * SECOND)));
        Scan coarse = scan(series(query, TimeAxis.range(START, END, 60 * SECOND)));
        assertThat(coarse.bytes()).isLessThan(exact.bytes() / 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 45, 60, 600, 3600, 7200, 86_400, 7})
    void spansOnAndBesideEdgesCountInTheirSteps(int stepSeconds) throws IOException {
        long hour = START - START % (3600 * SECOND);
        TestSpans spans = new TestSpans();
        int id = 1;
        for (int seconds : new int[] {0, 15, 60, 300, 3600, 7200}) {
            for (int nanos = -1; nanos <= 1; nanos++) {
                // Each trace has spans in several steps.
                spans.begin(nanos + 2, id++, 0).time(hour + seconds * SECOND + nanos, 5).end();
            }
        }
        MemoryBlock block = new MemoryBlock();
        BlockWriter.write(
                spans.columns(), BlockSpec.of(new UUID(1, 1), "t", BlockVersion.VPARQUET5), block);
        TimeAxis axis = TimeAxis.range(hour - SECOND, hour + 7201 * SECOND, stepSeconds * SECOND);
        SeriesTask task = series("{ } | count_over_time() with (exemplars=false)", axis);
        String exact = scan(task, block).answer();
        assertThat(scan(task, block.inBucket()).answer()).isEqualTo(exact);
    }
}
