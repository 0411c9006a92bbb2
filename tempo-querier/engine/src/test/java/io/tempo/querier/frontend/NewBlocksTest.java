package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.CutTraces.MINUTE;
import static io.tempo.querier.frontend.CutTraces.START;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.AttributeScope;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.search.TagNames;
import io.tempo.core.testing.Ownerships;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.remote.Wire;
import io.tempo.querier.sources.RecentSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** How queries read a block whose index came with it, and is in no catalog. */
final class NewBlocksTest {

    private static final int TRACES = 20_000;

    enum Where {
        STORED,
        LOCAL,
        IN_LIVE_STORE
    }

    @ParameterizedTest
    @EnumSource
    void theRarestConditionComesFirstAndRepeatedQueriesReadNothing(Where where) throws Exception {
        try (IndexKit.Server server = kit(where).server()) {
            Map<String, String> steps =
                    Map.of(
                            "{ name = `pay` && duration > 0 } | rate() by (status)",
                            "answered from the flat table",
                            "{ span.order = `o-77` } | max_over_time(duration)",
                            "narrowed by span.order",
                            "{ span.order =~ `o-7.*` } | rate() by (name)",
                            "answered from the flat table and attributes of the block",
                            "{ status = error } | by(name) | count() > 0 | select(span.order) |"
                                    + " rate()",
                            "narrowed by the flat table",
                            "{ name = `order` } >> { status = error } | rate()",
                            "narrowed by the flat table");
            for (Map.Entry<String, String> query : steps.entrySet()) {
                MetricsAnswer first = metrics(server, query.getKey());
                assertThat(first.work().work().steps())
                        .as(query.getKey())
                        .containsOnlyKeys(query.getValue());
                assertThat(values(first))
                        .isNotEmpty()
                        .isEqualTo(values(metrics(server, query.getKey() + " with (index=false)")));
                if (!query.getKey().contains(">")) {
                    MetricsAnswer again = metrics(server, query.getKey());
                    assertThat(again.work().work().bytes()).isZero();
                    assertThat(values(again)).isEqualTo(values(first));
                }
            }
            SearchAnswer failed = search(server, "{ status = error }", 10 * MINUTE);
            assertThat(failed.traces()).hasSize(4);
            assertThat(failed.work().work().spans()).isEqualTo(8);

            SearchAnswer brief = search(server, "{ }", MINUTE / 60);
            assertThat(brief.traces()).hasSize(50);
            assertThat(brief.work().work().steps()).containsOnlyKeys("narrowed by the time range");
            assertThat(search(server, "{ span.order = `o-0` }", 10 * MINUTE).work().work().bytes())
                    .isZero();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"STORED", "LOCAL"})
    void aPastedIdIsSentAtOnceAndBeforeNewerPartsOfValues(Where where) throws Exception {
        IndexKit kit = new IndexKit();
        List<RecentPart> parts = new ArrayList<>();
        for (int block = 0; block < 3; block++) {
            Random random = new Random(block);
            TestSpans spans = new TestSpans();
            for (int trace = 1 + 3000 * block; trace <= 3000 * (block + 1); trace++) {
                spans.begin(trace, 1, 0)
                        .time(START + trace * 1_000_000L, 1)
                        .attribute("user", trace == 9000 ? "for u-7" : "u-" + trace)
                        .attribute("token", new BigInteger(3200, random).toString(32))
                        .end();
            }
            BlockPart part = kit.writeRecent(spans.columns());
            kit.indexes.indexNewBlock(part.meta(), IndexKit.MEMORY_BYTES);
            kit.live.add(part.meta());
            parts.add(part);
        }
        if (where == Where.LOCAL) {
            Set<UUID> ids = parts.stream().map(RecentPart::blockId).collect(Collectors.toSet());
            kit.recent = new RecentSource.InProcess(_ -> new FixedView(ids, parts, () -> {}));
        }
        List<Long> atOnce = new ArrayList<>();
        PartialResultListener<SearchAnswer> client =
                new PartialResultListener<>() {
                    @Override
                    public void changed(Supplier<SearchAnswer> soFar) {}

                    @Override
                    public void changedNotably(Supplier<SearchAnswer> soFar) {
                        soFar.get().traces().forEach(trace -> atOnce.add(trace.traceId().low()));
                    }
                };

        try (IndexKit.Server server = kit.server()) {
            for (Map.Entry<String, Long> word :
                    Map.of("u-7", 7L, "0".repeat(31) + "9", 9L).entrySet()) {
                String query = "{ words(`" + word.getKey() + "`) }";
                atOnce.clear();
                SearchTask task =
                        new SearchTask(
                                new SearchTask.Question.TraceQlQuery(query),
                                new SearchTask.Limits(START, START + MINUTE, 100, 0, 1L << 30));
                SearchAnswer answer = server.frontend.search(FrontendKit.query(), task, client);

                assertThat(atOnce).as(query).containsExactly(word.getValue());
                assertThat(answer.traces())
                        .isEqualTo(search(server, query + " with (index=false)", MINUTE).traces());
            }
        }
    }

    @Test
    void aRareValueIsFoundFirstAlthoughItsAttributeHasFewValuesOrNoScope() throws Exception {
        TestSpans spans = new TestSpans();
        Random random = new Random(1);
        for (int trace = 1; trace <= 4000; trace++) {
            for (int span = 1; span <= 12; span++) {
                boolean isRare = trace % 1000 == 0 && span == 2;
                spans.begin(trace, span, span - 1)
                        .time(START + trace * 1_000_000L, 1)
                        .attribute("region", isRare ? "pole" : random.nextBoolean() ? "eu" : "us")
                        .attribute("device", isRare ? "lost" : "d" + random.nextInt())
                        .end();
            }
        }
        IndexKit kit = new IndexKit();
        kit.write(spans.columns());
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            for (String rare : List.of("span.region = `pole`", ".device = `lost`")) {
                String query = "{ " + rare + " } > { } | count_over_time()";
                MetricsAnswer answer = metrics(server, query);
                assertThat(answer.work().work().spans()).as(rare).isLessThan(1000);
                assertThat(values(answer))
                        .isNotEmpty()
                        .isEqualTo(values(metrics(server, query + " with (index=false)")));
            }
        }
    }

    @Test
    void theQueriesOfAPageLookForARareTextOnce() throws Exception {
        try (IndexKit.Server server = kit(Where.STORED).server()) {
            metrics(server, "{ span.order = `o-1` } | max_over_time(duration)");
            long first =
                    metrics(server, "{ span.order = `o-77` } | max_over_time(duration)")
                            .work()
                            .work()
                            .bytes();
            for (String query :
                    List.of(
                            "{ span.order = `o-77` } | min_over_time(duration)",
                            "{ span.order = `o-77` } | sum_over_time(duration) with"
                                    + " (sample=true)")) {
                MetricsAnswer later = metrics(server, query);
                assertThat(later.work().work().steps()).containsOnlyKeys("narrowed by span.order");
                assertThat(later.work().work().bytes()).as(query).isLessThan(first);
                assertThat(values(later)).hasSize(1);
            }
            for (String other : List.of("span.order = `o-78`", "span.token = `o-77`")) {
                String query = "{ " + other + " } | count_over_time() by (span.order)";
                assertThat(values(metrics(server, query)))
                        .isEqualTo(values(metrics(server, query + " with (index=false)")));
            }
        }
    }

    @Test
    void twoFrequentConditionsTogetherCanLeaveFewTraces() throws Exception {
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= 20_000; trace++) {
            spans.begin(trace, 1, 0)
                    .name(trace % 11 == 0 ? "pay" : "browse")
                    .time(START + trace * 1_000_000L, 1)
                    .attribute("user", trace % 10 == 0 ? "guest" : "u-" + trace)
                    .end();
        }
        IndexKit kit = new IndexKit();
        kit.write(spans.columns());
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            String query = "{ name = `pay` && span.user = `guest` } | count_over_time()";
            MetricsAnswer answer = metrics(server, query);
            assertThat(answer.work().work().steps()).containsOnlyKeys("narrowed by span.user");
            assertThat(Arrays.stream(answer.series().getFirst().values()).sum())
                    .isEqualTo(Math.floorDiv(20_000, 110));
        }
    }

    @Test
    void rollupsAnswerExtrapolatedCounts() throws Exception {
        IndexKit kit = new IndexKit();
        for (String state : List.of("", "ot=th:c")) {
            TestSpans spans = new TestSpans();
            spans.begin(1L + state.length(), 1, 0).traceState(state).time(START + 1, 1).end();
            kit.write(spans.columns());
        }
        kit.indexAll();
        try (IndexKit.Server server = kit.server()) {
            MetricsAnswer answer =
                    metrics(
                            server,
                            "{ } | count_over_time() with (extrapolate=true, exemplars=false)");
            assertThat(Arrays.stream(answer.series().getFirst().values()).sum()).isEqualTo(1 + 4);
            assertThat(answer.work().work().spans()).isZero();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"STORED", "LOCAL"})
    void tagNamesComeFromTheIndexUnlessAFilterOrTheRangeMayExcludeSome(Where where)
            throws Exception {
        try (IndexKit.Server server = kit(where).server()) {
            var all = tagNames(server, "", 10 * MINUTE, 0);
            assertThat(all.found().names().get(AttributeScope.SPAN))
                    .containsExactly("order", "token");
            assertThat(all.work().work().rowGroups()).isZero();

            var edge = tagNames(server, "", MINUTE, 0);
            assertThat(edge.found().names()).isEqualTo(all.found().names());
            assertThat(edge.work().work().rowGroups()).isOne();

            assertThat(
                            tagNames(server, "{ name = `pay` }", 10 * MINUTE, 0)
                                    .found()
                                    .names()
                                    .get(AttributeScope.SPAN))
                    .isEmpty();
            assertThat(
                            tagNames(server, "", 10 * MINUTE, 1)
                                    .found()
                                    .names()
                                    .get(AttributeScope.SPAN))
                    .containsExactly("order");
        }
    }

    private static QueryFrontend.TagAnswer<TagNames> tagNames(
            IndexKit.Server server, String filter, long nanos, int limit)
            throws InterruptedException {
        TagNamesTask task =
                new TagNamesTask(
                        Set.of(AttributeScope.SPAN),
                        SpanFilter.of(filter, 100),
                        limit,
                        0,
                        START,
                        START + nanos,
                        true);
        return server.frontend.tagNames(FrontendKit.query(), task, unwanted());
    }

    private static IndexKit kit(Where where) throws IOException {
        Random random = new Random(1);
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= TRACES; trace++) {
            long id = random.nextLong();
            long root = random.nextLong();
            long start = START + trace * 20_000_000L - 100;
            spans.begin(id, root, 0)
                    .name("order")
                    .time(start, random.nextInt(100))
                    .attribute("order", "o-" + trace)
                    .attribute("token", new BigInteger(800, random).toString(32))
                    .end();
            spans.begin(id, random.nextLong(), root)
                    .name("pay")
                    .status(trace % 5_000 == 0 ? 2 : 0, "")
                    .time(start, 1)
                    .end();
        }
        IndexKit kit = new IndexKit();
        kit.resultCacheBytes = 1 << 24;
        BlockPart block = kit.writeRecent(spans.columns());
        kit.indexes.indexNewBlock(block.meta(), IndexKit.MEMORY_BYTES);
        if (where == Where.IN_LIVE_STORE) {
            kit.recent = new RecentSource.Partitions(() -> Ownerships.withoutOwners(2));
            kit.liveStores =
                    Wire.to(
                            new WholeTraceProperties.LiveStores(
                                    List.of(block), TestQueriers.scheduler()));
        } else {
            kit.live.add(block.meta());
        }
        if (where == Where.LOCAL) {
            kit.recent =
                    new RecentSource.InProcess(
                            _ -> new FixedView(Set.of(block.blockId()), List.of(block), () -> {}));
        }
        return kit;
    }

    private static MetricsAnswer metrics(IndexKit.Server server, String query)
            throws InterruptedException {
        MetricsRequest request =
                new MetricsRequest(
                        TimeAxis.range(START, START + 10 * MINUTE, MINUTE), false, 10, 1L << 30);
        return server.frontend.metrics(
                FrontendKit.query(), new SeriesTask(query, request), 0, unwanted());
    }

    static List<String> values(MetricsAnswer answer) {
        return answer.series().stream()
                .map(series -> series.labels() + Arrays.toString(series.values()))
                .toList();
    }

    private static SearchAnswer search(IndexKit.Server server, String query, long nanos)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(START, START + nanos, 100, 0, 1L << 30));
        return server.frontend.search(FrontendKit.query(), task, unwanted());
    }
}
