package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.CutTraces.MINUTE;
import static io.tempo.querier.frontend.CutTraces.MINUTES;
import static io.tempo.querier.frontend.CutTraces.START;
import static io.tempo.querier.frontend.WholeTraceProperties.ALL_TIME;
import static io.tempo.querier.frontend.WholeTraceProperties.pages;
import static io.tempo.querier.frontend.WholeTraceProperties.series;
import static io.tempo.querier.frontend.WholeTraceProperties.store;
import static io.tempo.querier.frontend.WholeTraceProperties.task;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** Log records change no answer, unless the query asks for exceptions. */
final class LogRecordProperties {

    private static final int QUERIES = 8;
    private static final String RECORD = LogRecordSpans.CONDITION;

    /** Each of these would match a record that counted as a span. */
    private static final List<String> FILTERS =
            List.of(
                    "{ }",
                    "{ status = ok }",
                    "{ kind = internal && duration < 1ms }",
                    "{ resource.service.name != `web` }",
                    "{ name =~ `.+` }",
                    "{ event:name != nil }",
                    "{ span:childCount > 1 }",
                    "{ trace:duration < 2m }",
                    "{ trace.resource.service.name != `web` }",
                    "{ } > { }",
                    "{ } | count() > 3",
                    "{ trace:outcome = `failed` }",
                    "{ words(`logs`) }",
                    "{ status = ok } || { event.exception.type = `Other` }");

    @Property(tries = 4, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void recordsChangeNoAnswer(@ForAll long seed, @ForAll boolean inCluster) throws Exception {
        Random random = new Random(seed);
        CutTraces data = new CutTraces(random);
        SpanColumns records = records(data.whole, random);
        IndexKit bare = new IndexKit();
        bare.write(data.whole);
        IndexKit kit = store(scatter(records, data.pieces(false), random), inCluster, random);

        try (IndexKit.Server truth = bare.server();
                IndexKit.Server logging = kit.server()) {
            List<String> queries = new ArrayList<>(FILTERS);
            IntStream.range(0, QUERIES).forEach(_ -> queries.add(data.query()));
            for (String query : queries) {
                long start = START + random.nextInt(MINUTES) * MINUTE;
                // A filter on single spans looks for them only in the window.
                Bounds window =
                        SpanRelations.needsWholeTraces(TraceQl.parse(query))
                                        && !query.contains("words")
                                        && random.nextBoolean()
                                ? new Bounds(start, start + 30 * MINUTE)
                                : ALL_TIME;
                String search = query + data.pick("", " with (order=`duration`)");
                int limit = data.pick(3, 100);
                assertThat(pages(logging, task(search, window, limit)))
                        .as("%s limit %d in %s", search, limit, window)
                        .isEqualTo(pages(truth, task(search, window, limit)));
                for (String function :
                        List.of(
                                " | count_over_time() by (resource.service.name)",
                                data.pick(
                                        " | rate() by (span.n)",
                                        " | histogram_over_time(trace:duration)",
                                        " | quantile_over_time(duration, 0.5)"))) {
                    assertThat(series(logging, query + function, window))
                            .as("%s%s in %s", query, function, window)
                            .isEqualTo(series(truth, query + function, window));
                }
            }
            for (String query : WholeTraceProperties.OF_ROLLUPS) {
                assertThat(series(logging, query, ALL_TIME))
                        .as(query)
                        .isEqualTo(series(truth, query, ALL_TIME));
            }
        }
    }

    @Property(tries = 2, shrinking = ShrinkingMode.OFF)
    void aQueryThatAsksFindsEveryRecord(@ForAll long seed, @ForAll boolean inCluster)
            throws Exception {
        Random random = new Random(seed);
        CutTraces data = new CutTraces(random);
        SpanColumns records = records(data.whole, random);
        IndexKit kit = store(scatter(records, data.pieces(false), random), inCluster, random);
        IndexKit alone = new IndexKit();
        alone.write(records);
        List<TraceId> logged = traceIds(new SpanTable(records), "{ " + RECORD + " }");

        try (IndexKit.Server server = kit.server();
                IndexKit.Server truth = alone.server()) {
            Object counts = series(truth, "{ " + RECORD + " } | count_over_time()", ALL_TIME);
            for (String query :
                    List.of(
                            "{ " + RECORD + " }",
                            "{ event.exception.type = `RangeError` }",
                            "{ status = ok && event:name = `exception` }",
                            "{ duration < 1ns } | { event.exception.type != nil }",
                            "{ words(`RangeError`) }")) {
                assertThat(found(server, query)).as(query).hasSameElementsAs(logged);
                assertThat(series(server, query + " | count_over_time()", ALL_TIME))
                        .as(query)
                        .isEqualTo(counts);
            }
            List<TraceId> sampled = new ArrayList<>(traceIds(new SpanTable(data.whole), "{ }"));
            sampled.retainAll(logged);
            assertThat(found(server, "{ } > { " + RECORD + " && event.exception.type != nil }"))
                    .isNotEmpty()
                    .hasSameElementsAs(sampled);
        }
    }

    @Property(tries = 20, shrinking = ShrinkingMode.OFF)
    void recordsChangeNoRetentionDecision(@ForAll long seed) {
        Random random = new Random(seed);
        CutTraces data = new CutTraces(random);
        TraceTable bare = new SpanTable(data.whole);
        TraceTable logging =
                new SpanTable(
                        scatter(records(data.whole, random), List.of(data.whole), random)
                                .getFirst());
        List<TraceId> sampled = traceIds(bare, "{ }");

        for (String query : FILTERS) {
            List<TraceId> chosen = new ArrayList<>(traceIds(logging, query));
            chosen.retainAll(sampled);
            assertThat(chosen).as(query).hasSameElementsAs(traceIds(bare, query));
        }
        assertThat(traceIds(logging, "{ }")).as("also lone records").hasSize(logging.traceCount());
        assertThat(traceIds(logging, "{ status = ok }")).isEmpty();
    }

    @Example
    void aBlockKnowsThatItHasNoRecordsWithoutReading() throws Exception {
        Random random = new Random(1);
        CutTraces data = new CutTraces(random);
        IndexKit kit = new IndexKit();
        kit.merge(List.of(kit.write(data.whole), kit.write(new CutTraces(random).whole)), null);
        BlockMeta bare = kit.live.getFirst();
        TraceTable table = kit.store.open(bare).table(0);

        assertThat(table.mayHaveLogRecords()).isFalse();
        assertThat(table.bytesRead()).isZero();

        kit.merge(List.of(bare, kit.write(records(data.whole, random))), null);
        assertThat(kit.store.open(kit.live.getFirst()).mayHaveLogRecords()).isTrue();
    }

    private static List<TraceId> found(IndexKit.Server server, String query)
            throws InterruptedException {
        return server
                .frontend
                .search(
                        FrontendKit.query(),
                        task(query, ALL_TIME, 1000),
                        PartialResultListener.unwanted())
                .traces()
                .stream()
                .map(TraceMatch::traceId)
                .toList();
    }

    private static List<TraceId> traceIds(TraceTable table, String query) {
        return MatchingTraces.forRetention(TraceQl.parseAndValidate(query)).find(table).stream()
                .mapToObj(table::traceId)
                .toList();
    }

    /** Records in their spans, before and after their traces, and of traces that never arrive. */
    private static SpanColumns records(SpanColumns spans, Random random) {
        TestSpans out = new TestSpans();
        for (int record = 0; record < spans.spanCount / 2; record++) {
            int span = random.nextInt(spans.spanCount);
            boolean isSampled = random.nextInt(5) > 0;
            long trace = isSampled ? spans.traceIdLow[spans.spanTrace[span]] : random.nextLong();
            long time = spans.spanStartNanos[span] + random.nextInt(-1, 2) * 5L * MINUTE;
            out.service(random.nextBoolean() ? "web" : "logs");
            out.begin(trace, 1000 + record, spans.spanId[span])
                    .name(LogRecordSpans.SPAN_NAME)
                    .kind(TestSpans.INTERNAL)
                    .status(LogRecordSpans.STATUS, "")
                    .time(Math.clamp(time, START, START + (MINUTES - 1) * MINUTE), 0)
                    .event(0, "exception", Map.of("exception.type", "RangeError"))
                    .end();
        }
        return out.columns();
    }

    /** Adds each record to the piece that is nearest in time, or to one beside it. */
    private static List<SpanColumns> scatter(
            SpanColumns records, List<SpanColumns> pieces, Random random) {
        List<SpanColumnsBuilder> built = new ArrayList<>();
        List<SpanCopier> copiers = new ArrayList<>();
        for (SpanColumns piece : pieces) {
            built.add(new SpanColumnsBuilder());
            SpanCopier own = new SpanCopier(piece, built.getLast());
            IntStream.range(0, piece.spanCount).forEach(own::copy);
            copiers.add(new SpanCopier(records, built.getLast()));
        }
        for (int record = 0; record < records.spanCount; record++) {
            long share =
                    (records.spanStartNanos[record] - START) / MINUTE * pieces.size() / MINUTES;
            copiers.get(Math.clamp(share + random.nextInt(-1, 2), 0, pieces.size() - 1))
                    .copy(record);
        }
        return built.stream().map(SpanColumnsBuilder::columns).toList();
    }
}
