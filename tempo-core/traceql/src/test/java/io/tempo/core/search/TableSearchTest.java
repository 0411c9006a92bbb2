package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.engine.SearchStats;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Searches in a row group with so many pages that results are read from some of them. */
class TableSearchTest {

    private static final int TRACES = 8_000;
    private static final int SPANS_A_TRACE = 16;
    private static final long SECOND = 1_000_000_000L;

    private static SpanColumns spans;
    private static BlockReader block;

    /** Trace {@code t} starts at second {@code t}; its id says nothing of that. */
    @BeforeAll
    static void write() throws IOException {
        Random random = new Random(1);
        TestSpans all = new TestSpans();
        int scope = all.scope("", "", Map.of());
        int[] services = {all.service("cart"), all.service("shop")};
        for (int t = 1; t <= TRACES; t++) {
            long[] ids = random.longs(SPANS_A_TRACE).toArray();
            for (int s = 0; s < ids.length; s++) {
                all.use(services[random.nextInt(2)], scope);
                all.begin(traceId(t), ids[s], s == 0 ? 0 : ids[random.nextInt(s)])
                        .name("step " + s)
                        .time(
                                t * SECOND + (s == 0 ? 0 : random.nextInt(1 << 28)),
                                random.nextInt(1 << 28))
                        .status(random.nextInt(8) == 0 ? 2 : 0, "")
                        .attribute("size", (long) random.nextInt(1_000))
                        .attribute("user", "user " + random.nextInt(30))
                        .end();
            }
        }
        spans = all.columns();
        block = TableSource.written(spans, BlockVersion.VPARQUET5);
        assertThat(block.table(0).spanCount()).isEqualTo(TRACES * SPANS_A_TRACE);
        assertThat(block.table(0).pageCount()).isBetween(8, 50);
    }

    private static long traceId(int trace) {
        return trace * 0x9E3779B97F4A7C15L;
    }

    private static TopTraces newest(int limit, long floorSeconds) {
        return new TopTraces(TraceOrder.NEWEST, limit, () -> floorSeconds * SECOND, Long.MAX_VALUE);
    }

    private static SearchStats search(
            String query, TraceTable table, long endSeconds, TopTraces result) {
        SearchStats stats = new SearchStats();
        SearchRequest request = new SearchRequest(0, SECONDS.toNanos(endSeconds), 0, () -> false);
        Searches.executor(query).evaluate(table, request, result, stats);
        return stats;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ }",
                "{ status = error } | select(name, span.user)",
                "{ .user = \"user 3\" && resource.service.name = \"cart\" }",
                "{ span.nothing = 1 }",
                "{ status = error } >> { span.size > 500 }",
                "{ status = error } ~ { status = error }",
                "{ } | by(resource.service.name) | count() > 11",
                "{ } | avg(span.size) > 660",
            })
    void resultsAreThoseOfTheSameSpansInMemory(String query) {
        List<TraceMatch> all = Searches.search(query, List.of(new SpanTable(spans)));
        for (int end : new int[] {TRACES, TRACES / 2}) {
            for (int floor : new int[] {0, end - 100, end - 1}) {
                TopTraces result = newest(4, floor);
                search(query, block.table(0), end, result);
                assertThat(result.results())
                        .as("from second %d to %d", floor, end)
                        .isEqualTo(
                                all.stream()
                                        .filter(trace -> trace.startNanos() <= end * SECOND)
                                        .filter(trace -> trace.startNanos() >= floor * SECOND)
                                        .limit(4)
                                        .toList());
            }
        }
    }

    @Test
    void theNewestOfRareMatchesAreFound() {
        TestSpans rare = new TestSpans();
        for (int t = 1; t <= TRACES; t++) {
            rare.begin(traceId(t), 1, 0).time(t * SECOND, t % 700 == 0 ? 9 : 1).end();
        }
        TopTraces result = newest(3, 0);
        search("{ } | avg(duration) > 5ns", new SpanTable(rare.columns()), TRACES, result);
        assertThat(result.results())
                .extracting(trace -> trace.startNanos() / SECOND)
                .containsExactly(7_700L, 7_000L, 6_300L);
    }

    @Test
    void fewResultsReadFewPages() {
        long few =
                search("{ status = error }", block.table(0), TRACES, newest(2, 0)).inspectedBytes();
        long many =
                search("{ status = error }", block.table(0), TRACES, newest(500, 0))
                        .inspectedBytes();
        assertThat(few).isLessThan(many / 3);
    }

    @Test
    void onlySpansOfTracesThatRankHighEnoughAreRead() {
        for (int traces = 0; traces <= 2; traces++) {
            TopTraces result = newest(20, TRACES + 1 - traces);
            SearchStats stats = search("{ span.size >= 0 }", block.table(0), TRACES, result);
            assertThat(result.results()).hasSize(traces);
            assertThat(stats.inspectedSpans()).isEqualTo((long) traces * SPANS_A_TRACE);
        }
    }

    @Test
    void anOldPartOfATraceInTheResultIsFound() {
        TestSpans late = new TestSpans();
        late.begin(traceId(7), 1, 2).time((TRACES + 1) * SECOND, 1).end();
        TopTraces result = newest(1, 0);
        search("{ }", new SpanTable(late.columns()), TRACES + 1, result);
        TraceId id = result.results().getFirst().traceId();
        search("{ }", block.table(0), TRACES + 1, result);
        assertThat(result.results().getFirst().traceId()).isEqualTo(id);
        assertThat(result.results().getFirst().startNanos()).isEqualTo(7 * SECOND);
    }
}
