package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.util.stream.Collectors.joining;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.search.TagNames;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.remote.Wire;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Queries with very many series, keys or values, and queries that would never end. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ExtremeQueriesTest {

    private static final long HOUR = 3_600_000_000_000L;
    private static final long START = 480_000 * HOUR;
    private static final long END = START + 6 * HOUR;

    /** A single match of this takes hours on {@link #writeLongText}. */
    private static final String ENDLESS =
            "{ span.text =~ `.*" + "(\\w+ ?){1000}".repeat(10) + "\\d.*` }";

    private final IndexKit kit = new IndexKit();

    /** Writes a block of traces with one span each. */
    private void write(int traces, BiConsumer<Integer, TestSpans> span) throws IOException {
        TestSpans spans = new TestSpans();
        spans.resource(Map.of("service.name", "shop"));
        for (int i = 0; i < traces; i++) {
            spans.begin(1_000_000L * kit.live.size() + i + 1, 1, 0)
                    .name("GET")
                    .time(START + HOUR + i, 5);
            span.accept(i, spans);
            spans.end();
        }
        kit.write(spans.columns());
    }

    private void index() throws IOException {
        kit.indexInGroups(10, 1000);
    }

    private static MetricsAnswer metrics(IndexKit.Server server, String query, int maxSeries)
            throws InterruptedException {
        MetricsRequest request =
                new MetricsRequest(TimeAxis.range(START, END, HOUR / 4), false, 10, 1 << 17);
        return server.frontend.metrics(
                FrontendKit.query(), new SeriesTask(query, request), maxSeries, unwanted());
    }

    private static int search(IndexKit.Server server, String query, AtomicBoolean gone)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(START, END, 20, 3, 1L << 30));
        return server.frontend
                .search(FrontendKit.query(gone, Duration.ZERO), task, unwanted())
                .traces()
                .size();
    }

    private static double sum(Series series) {
        return Arrays.stream(series.values()).filter(value -> !Double.isNaN(value)).sum();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ } | count_over_time() by (name)",
                "{ } | count_over_time() by (name) with (index=false)",
                "{ } | histogram_over_time(duration) by (name)",
                "{ } | sum_over_time(span.one) by (name)",
                "({ } | count_over_time() by (name)) * ({ } | max_over_time(span.one) by (name))"
            })
    void aLimitOnSeriesGivesExactValuesOfSomeIfAllExceedTheMemory(String query) throws Exception {
        for (int block = 0; block < 2; block++) {
            write(6000, (i, span) -> span.name("op" + i % 3000).attribute("one", 1L));
        }
        index();
        try (IndexKit.Server server = kit.server()) {
            assertThatThrownBy(() -> metrics(server, query, 0))
                    .isInstanceOf(SeriesLimitException.class);
        }
        kit.wire = Wire::to;
        try (IndexKit.Server server = kit.server()) {
            MetricsAnswer answer = metrics(server, query, 10);

            assertThat(answer.caveats().limited().getFirst()).contains("maximum series limit");
            assertThat(answer.series()).hasSize(10).allMatch(series -> sum(series) == 4);
            MetricsAnswer belowLimit = metrics(server, query, 2000);
            assertThat(belowLimit.series())
                    .hasSize(2000)
                    .allMatch(series -> sum(series) == 4)
                    .map(Series::labels)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void topkSeesAllGroupsOrFailsIfTheyExceedTheMemory() throws Exception {
        // The operations 0 to 2 have 4, 3 and 2 spans, and all others one.
        write(
                3006,
                (i, span) ->
                        span.name("op" + (i < 3000 ? i : i < 3003 ? 0 : i < 3005 ? 1 : 2))
                                .time(START + HOUR + 1, 5));
        kit.wire = Wire::to;
        String counts = "{ } | count_over_time() by (name)";
        try (IndexKit.Server server = kit.server()) {
            MetricsAnswer top = metrics(server, counts + " | topk(3) | bottomk(2) > 0", 10);
            MetricsAnswer shares =
                    metrics(server, "(" + counts + ") / ({ } | count_over_time())", 5000);

            assertThat(top.caveats().messages()).isEmpty();
            assertThat(top.series()).map(ExtremeQueriesTest::sum).containsExactly(3.0, 2.0);
            assertThat(shares.caveats().messages()).isEmpty();
            assertThat(shares.series())
                    .hasSize(3000)
                    .map(ExtremeQueriesTest::sum)
                    .contains(4.0 / 3006);
            assertThatThrownBy(() -> metrics(server, "(" + counts + " | topk(3)) * 2", 10))
                    .isInstanceOf(SeriesLimitException.class);
        }
    }

    private static Map<Double, Double> buckets(IndexKit.Server server, String query)
            throws InterruptedException {
        Map<Double, Double> buckets = new TreeMap<>();
        for (Series series : metrics(server, query, 0).series()) {
            buckets.put(series.labels().getLast().getValue().getDoubleValue(), sum(series));
        }
        return buckets;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHistogramCountsEveryNumber(boolean usesIndex) throws Exception {
        List<Object> sizes =
                List.of(-5L, 0L, 1L, 0.25, 1.5, 2L, 2.5, 4.0, 900.25, 1e300, Double.NaN, "text");
        write(
                1200,
                (i, span) -> span.time(START + HOUR, i % 4).attribute("size", sizes.get(i % 12)));
        index();
        String hint = " with (index=" + usesIndex + ")";

        kit.wire = Wire::to;

        try (IndexKit.Server server = kit.server()) {
            assertThat(buckets(server, "{ } | histogram_over_time(span.size)" + hint))
                    .isEqualTo(
                            Map.of(
                                    0.25, 100.0, 1.0, 300.0, 2.0, 200.0, 4.0, 200.0, 1024.0, 100.0,
                                    0x1p997, 100.0));
            assertThat(buckets(server, "{ } | histogram_over_time(duration)" + hint))
                    .isEqualTo(Map.of(1e-9, 600.0, 2e-9, 300.0, 4e-9, 300.0));
        }
    }

    private void writeLongText() throws IOException {
        write(1, (_, span) -> span.attribute("text", "word ".repeat(2_000_000)));
    }

    private static FutureTask<Integer> startEndless(IndexKit.Server server, AtomicBoolean gone) {
        FutureTask<Integer> search = new FutureTask<>(() -> search(server, ENDLESS, gone));
        Thread.ofVirtual().start(search);
        Eventually.until(
                "the match has begun",
                () ->
                        Thread.getAllStackTraces().values().stream()
                                .flatMap(Arrays::stream)
                                .anyMatch(frame ->
                                        frame.getClassName().endsWith(".InterruptibleText")));
        return search;
    }

    @Test
    void endlessMatchesLetAShortQueryPassAndStopWhenTheirClientsLeave() throws Exception {
        writeLongText();
        MemoryPool pool = new MemoryPool(1L << 32, 1L << 30, new SimpleMeterRegistry());
        AtomicBoolean gone = new AtomicBoolean();
        try (IndexKit.Server server = kit.server(new ScanScheduler(pool, 1))) {
            server.workers.close();
            try (LocalWorkers _ = new LocalWorkers(server.queue, server.querier, 4, 1, 0)) {
                // More of them than the querier has slots.
                List<FutureTask<Integer>> endless =
                        Stream.generate(() -> startEndless(server, gone)).limit(6).toList();

                assertThat(search(server, "{ name = `GET` }", new AtomicBoolean())).isOne();
                assertThat(endless).noneMatch(FutureTask::isDone);

                gone.set(true);
                for (FutureTask<Integer> search : endless) {
                    assertThatThrownBy(search::get).hasCauseInstanceOf(CancellationException.class);
                }
                Eventually.until("its job has ended", server.queue::isIdle);
            }
        }
    }

    private static String list(int length, String separator, IntFunction<String> item) {
        return IntStream.range(0, length).mapToObj(item).collect(joining(separator));
    }

    @Test
    void longListsAreAnswered() throws Exception {
        write(100, (i, span) -> span.name("n" + (i == 7 ? 3999 : -i - 1)));
        List<String> filters =
                List.of(
                        "name =~ `" + list(20_000, "|", i -> "n" + i) + "`",
                        "name =~ `^(" + list(20_000, "|", i -> "n" + i) + ")$`",
                        "name =~ `" + list(20_000, "|", i -> "." + i) + "` && name !~ `n-.*`",
                        "name =~ `" + list(1900, "|", i -> "n" + (i + 2100) + ".*") + "`",
                        "name =~ `" + list(5000, "|", _ -> "z.") + "|n3999`",
                        "name =~ `" + "z?".repeat(3900) + "n3999`",
                        list(7000, " || ", i -> "name=`n" + i + "`"),
                        list(7000, " && ", i -> "traceDuration<" + (i + 9) + "s")
                                + " && name=`n3999`");
        for (int indexed = 0; indexed < 2; indexed++) {
            try (IndexKit.Server server = kit.server()) {
                for (String filter : filters) {
                    String query = "{ " + filter + " }";
                    String start = filter.substring(0, 30);
                    assertThat(search(server, query, new AtomicBoolean())).as(start).isOne();
                    assertThat(
                                    sum(
                                            metrics(server, query + " | count_over_time()", 0)
                                                    .series()
                                                    .getFirst()))
                            .as(start)
                            .isOne();
                }
            }
            index();
            kit.wire = Wire::to;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{ }", "{ name = `last` }"})
    void tagNamesOfVeryManyKeysEndAtTheirLimit(String filter) throws Exception {
        write(
                200,
                (i, span) -> {
                    span.name(i < 150 ? "GET" : "last");
                    IntStream.range(0, 100)
                            .forEach(k -> span.attribute("%03d-%04d".formatted(i, k), 1L));
                });
        SpanFilter spans = filter.equals("{ }") ? SpanFilter.ALL : SpanFilter.of(filter, 10);
        TagNamesTask task =
                new TagNamesTask(Set.of(AttributeScope.SPAN), spans, 0, 8000, START, END, true);

        try (IndexKit.Server server = kit.server()) {
            TagNames names =
                    server.frontend.tagNames(FrontendKit.query(), task, unwanted()).found();

            assertThat(names.isFull()).isTrue();
            assertThat(names.names().get(AttributeScope.SPAN))
                    .hasSize(1000)
                    .allMatch(key -> filter.equals("{ }") || key.compareTo("150") > 0);
        }
    }
}
