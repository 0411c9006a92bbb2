package io.tempo.core.index.rollup;

import static io.tempo.core.index.rollup.RolledUpBlocks.HOUR;
import static io.tempo.core.index.rollup.RolledUpBlocks.MIDNIGHT;
import static io.tempo.core.index.rollup.RolledUpBlocks.ONE_PER_TRACE;
import static io.tempo.core.index.rollup.RolledUpBlocks.SECOND;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.TimeAxis;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;

/** Which queries rollups answer, and what they leave out. */
class RollupTest {

    private static final long MEMORY = 64 << 20;
    private static final long ONE_ROW_GROUP = 100 << 20;
    private static final long DAY = 24 * HOUR;
    private static final String ROOTS = "{nestedSetParent<0 && true";
    private static final String REQUESTS = "{ span:requestOutcome != \"\" }";
    static final String OPEN_REQUESTS =
            "(kind = server || kind = consumer) && nestedSetParent >= 0 && (span:parentService ="
                + " \"\" || (kind = server && span:requestOutcome != \"\" && span:parentService ="
                + " span:service))";
    private static final String SAMPLED = " with(sample=true)";

    private final RolledUpBlocks blocks = new RolledUpBlocks();

    /** Traces of a server and a client span, evenly over two hours from midnight. */
    private static TestSpans traces(int count, IntFunction<String> name) {
        TestSpans spans = new TestSpans();
        int scope = spans.scope("", "", Map.of());
        int web = spans.service("web");
        int cart = spans.service("cart");
        for (int t = 1; t <= count; t++) {
            long start = MIDNIGHT + 2 * HOUR / count * t - SECOND / 7;
            spans.use(web, scope);
            spans.begin(t, 1, 0).name(name.apply(t)).kind(TestSpans.SERVER);
            spans.time(start, 1000L * t).status(t % 9 == 0 ? 2 : 0, "").end();
            spans.use(cart, scope);
            spans.begin(t, 2, 1).name("SELECT").kind(TestSpans.CLIENT).time(start + 1, 500L * t);
            spans.attribute("db.system", "redis").end();
        }
        return spans;
    }

    private IndexFile index(SpanColumns columns) throws IOException {
        return blocks.add(columns, ONE_ROW_GROUP, MEMORY);
    }

    @Test
    void answerTheFirstScreensOfTracesDrilldown() throws IOException {
        IndexFile file = index(traces(500, _ -> "GET").columns());
        String named = ROOTS + " && resource.service.name != nil} | ";
        for (String query :
                List.of(
                        ROOTS + "} | rate()" + SAMPLED,
                        ROOTS + " && status=error} | rate()" + SAMPLED,
                        ROOTS + "} | histogram_over_time(duration)" + SAMPLED,
                        named + "rate() by(resource.service.name)" + SAMPLED,
                        named + "quantile_over_time(duration, 0.9) by(resource.service.name)",
                        "{true && true} | avg_over_time(duration) by(name)")) {
            for (long step : query.contains("avg") ? List.of(3600) : List.of(1350, 3600, 977)) {
                TimeAxis axis = TimeAxis.range(MIDNIGHT - HOUR, MIDNIGHT + DAY, step * SECOND);
                assertThat(blocks.compare(file, query, axis)).as(query).isOne();
            }
        }
    }

    @Test
    void answerTheWebUiWithEdgesInsideCells() throws IOException {
        IndexFile file = index(traces(500, _ -> "GET").columns());
        TimeAxis axis = TimeAxis.instant(MIDNIGHT + 1234 * SECOND, MIDNIGHT + 5555 * SECOND);
        String one = "{ " + ONE_PER_TRACE + " }";
        for (String query :
                List.of(
                        "{ (" + ONE_PER_TRACE + ") } | histogram_over_time(trace:duration)",
                        "({ status = error } && " + one + ") | " + one + " | count_over_time()",
                        REQUESTS + " | count_over_time() by (name, status)",
                        "{ " + OPEN_REQUESTS + " } | count_over_time() by (span:service)",
                        "{ (kind = server || kind = consumer) } | count_over_time()"
                                + " by (span:service, kind, span:requestOutcome)",
                        "{ kind = consumer && span:operation =~ \"(?i).*(receive|poll).*\" }"
                                + " | count_over_time() by (span:service)",
                        REQUESTS + " | quantile_over_time(duration, .5, .95, .99)",
                        "{ span:callTarget != \"\" }"
                                + " | count_over_time() by (span:parentService, span:service)",
                        "{ span:callTarget != \"\" } | quantile_over_time(duration, .95) by"
                                + " (span:callTarget, span:callOutcome)")) {
            assertThat(blocks.compare(file, query, axis)).as(query).isOne();
        }
    }

    @Test
    void aGroupAnswersFromItsLongestSumsWhoseMembersAreAllAsked() throws IOException {
        for (int block = 0; block < 22; block++) {
            index(traces(100, _ -> "GET").columns());
        }
        IndexFile group = blocks.group(10);
        TimeAxis axis = TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, HOUR);
        String query = "{ } | quantile_over_time(duration, .99) by (name)";
        BitSet asked = new BitSet();
        asked.set(0, 22);

        assertThat(SummedRollups.of(group).runs())
                .filteredOn(run -> run.level() % 2 == 1)
                .extracting(run -> run.to() - run.from())
                .containsExactly(22, 16, 6, 4, 4, 4, 4, 4, 2);
        assertThat(answersOfBatches(group, asked, query, axis)).containsExactly(22);
        assertThat(blocks.compare(group, asked, query, axis)).isEqualTo(22);

        asked.clear(5);
        assertThat(answersOfBatches(group, asked, query, axis))
                .as("sums, then members")
                .containsExactly(18, 3);
        assertThat(blocks.compare(group, asked, query, axis)).isEqualTo(21);
    }

    @Test
    void sumsByServiceAnswerOnlyQueriesThatNeedNoNames() throws IOException {
        for (int block = 0; block < 5; block++) {
            index(traces(400, t -> "GET /" + t % 40).columns());
        }
        IndexFile group = blocks.group(10);
        TimeAxis axis = TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, HOUR);
        BitSet all = new BitSet();
        all.set(0, 5);
        List<Long> bytes = new ArrayList<>();

        for (String by : List.of("resource.service.name", "name")) {
            String query = "{ } | quantile_over_time(duration, .99) by (" + by + ")";
            assertThat(blocks.compare(group, query, axis)).isEqualTo(5);
            RollupQuery rollups = RollupQuery.of(RolledUpBlocks.plan(query, axis)).orElseThrow();
            bytes.add(rollups.plan(group, all).getFirst().memoryBytes());
        }

        assertThat(bytes.getFirst()).isLessThan(bytes.getLast());
    }

    private static List<Integer> answersOfBatches(
            IndexFile file, BitSet members, String query, TimeAxis axis) throws IOException {
        List<Integer> answered = new ArrayList<>();
        RollupQuery rollups = RollupQuery.of(RolledUpBlocks.plan(query, axis)).orElseThrow();
        for (RollupQuery.Batch batch : rollups.plan(file, members)) {
            answered.add(batch.read().members().cardinality());
        }
        return answered;
    }

    @Test
    void aGroupKeepsToItsShareAndGivesUpTheMembersSectionsFirst() throws IOException {
        long stored = 0;
        for (int block = 0; block < 8; block++) {
            IndexFile own = index(traces(2000, _ -> "GET").columns());
            stored += own.size() + own.members().getFirst().dataBytes();
        }
        IndexFile whole = blocks.group(10);
        double share = 0.7 * whole.size() / stored;

        IndexFile cut = blocks.group(share);

        assertThat(RollupPart.isWholeIn(whole)).isTrue();
        assertThat(RollupPart.isWholeIn(cut)).isFalse();
        assertThat(cut.size()).isLessThan((long) (1.1 * share * stored));
        assertThat(SummedRollups.of(cut).runs()).isEqualTo(SummedRollups.of(whole).runs());
    }

    @Test
    void leaveOtherQueriesToScans() {
        TimeAxis day = TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, HOUR);
        for (String query :
                List.of(
                        "{ span.x = 1 } | rate()",
                        "{ } | rate() by (span.x)",
                        "{ } >> { } | rate()",
                        "{ } | rate() with (sample=0.1)",
                        "{ } | compare({ status = error })",
                        "({ } | rate()) / ({ duration > 1s } | rate())")) {
            assertThat(RollupQuery.of(RolledUpBlocks.plan(query, day))).as(query).isEmpty();
        }
    }

    @Test
    void rollupsAnswerWeightedQueries() throws IOException {
        TestSpans spans = new TestSpans();
        for (int t = 1; t <= 300; t++) {
            spans.begin(t, 1, 0).time(MIDNIGHT + t * SECOND, 1000L * t);
            spans.traceState(t % 3 == 0 ? "ot=th:c" : "").attribute("SampleRate", 1L + t % 2).end();
        }
        IndexFile file = blocks.add(spans.columns(), ONE_ROW_GROUP, MEMORY);
        TimeAxis axis = TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, HOUR);

        for (String function :
                List.of(
                        "rate()",
                        "avg_over_time(duration)",
                        "histogram_over_time(duration)",
                        "quantile_over_time(duration, 0.9)")) {
            for (String hint : List.of("", " with (extrapolate=true)")) {
                assertThat(blocks.compare(file, "{ } | " + function + hint, axis))
                        .as(function + hint)
                        .isOne();
            }
        }
    }

    @Test
    void aDayFileServesItsOtherBlocksIfOneHasNoRollup() throws IOException {
        index(traces(100, _ -> "GET").columns());
        TestSpans months = new TestSpans();
        for (int hour = 1; hour < 3000; hour++) {
            months.begin(hour, 1, 0).time(MIDNIGHT + (1 - hour) * HOUR + 1, 5).end();
        }
        index(months.columns());
        TimeAxis axis = TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, HOUR);

        assertThat(blocks.compare(blocks.dayFile(), "{ } | rate()", axis)).isOne();
    }

    @ParameterizedTest
    @ValueSource(longs = {ONE_ROW_GROUP, 30_000})
    void aTierWithTooManyGroupsDropsOnlyTheDimensionThatMakesThem(long rowGroupBytes)
            throws IOException {
        IndexFile file =
                blocks.add(traces(3000, t -> "GET /orders/" + t).columns(), rowGroupBytes, MEMORY);
        TimeAxis axis = TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, HOUR);

        assertThat(blocks.compare(file, "{ } | rate() by (name)", axis)).isZero();
        assertThat(blocks.compare(file, "{ name != \"SELECT\" } | rate()", axis)).isZero();
        for (String query :
                List.of(
                        REQUESTS + " | rate() by (span:service, span:operation, span:outcome)",
                        "{ } | avg_over_time(duration) by (resource.service.version)",
                        "{ kind = client } | rate() by (name)",
                        "{ span:service = \"cart\" && name = \"SELECT\" } | rate()")) {
            assertThat(blocks.compare(file, query, axis)).as(query).isOne();
        }
    }

    @Test
    void aLargeBlockHasEnoughExemplarsForMinutes() throws IOException {
        Random random = new Random(1);
        byte[] padding = new byte[2000];
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= 1000; trace++) {
            random.nextBytes(padding);
            spans.begin(trace, 1, 0).name("GET").time(MIDNIGHT + trace * SECOND / 4, 5);
            spans.attribute("padding", HexFormat.of().formatHex(padding)).end();
        }
        TimeAxis axis = TimeAxis.range(MIDNIGHT, MIDNIGHT + 900 * SECOND, 10 * SECOND);
        String query = "{ nestedSetParent < 0 && span:operation = \"GET\" } | rate()";

        assertThat(blocks.compare(index(spans.columns()), query, axis)).isOne();
    }

    @Test
    void withoutRoomForAllExemplarsThoseForAChartOfDaysAreKept() throws IOException {
        IndexFile file = index(traces(1200, t -> "GET /" + t % 135).columns());
        TimeAxis axis = TimeAxis.range(MIDNIGHT - 12 * DAY, MIDNIGHT + DAY, HOUR);

        assertThat(blocks.compare(file, "{ } | rate()", axis)).isOne();
        assertThat(RolledUpBlocks.hasLongPeriods(file)).isTrue();
    }

    @Test
    void answerWhichServicesHaveLinks() throws IOException {
        TestSpans spans = traces(100, _ -> "GET");
        spans.begin(7777, 1, 0).time(MIDNIGHT + HOUR, 5);
        spans.link(new byte[16], new byte[] {1, 2, 3, 4, 5, 6, 7, 8}, Map.of()).end();
        String query = "{ link:spanID != nil } | count_over_time() by (span:service) | topk(20)";
        TimeAxis axis = TimeAxis.instant(MIDNIGHT + 1234 * SECOND, MIDNIGHT + 5555 * SECOND);

        assertThat(blocks.compare(index(spans.columns()), query, axis)).isOne();
    }

    @Test
    void aSpanTenDaysBackNeedsNoScanOfTheTimeBetween() throws IOException {
        TestSpans spans = traces(100, _ -> "GET");
        spans.begin(7777, 1, 0).time(MIDNIGHT - 10 * DAY, 5).end();
        IndexFile file = index(spans.columns());
        TimeAxis between = TimeAxis.instant(MIDNIGHT - 5 * DAY + 17, MIDNIGHT + DAY);

        assertThat(blocks.compare(file, "{ } | max_over_time(duration)", between)).isOne();
    }

    @Test
    void withLittleMemoryOnlyCoarseCellsAreKept() throws IOException {
        IndexFile file = blocks.add(traces(8000, _ -> "GET").columns(), ONE_ROW_GROUP, 1 << 18);
        String query = "{ } | histogram_over_time(duration) with (exemplars=false)";

        assertThat(
                        blocks.compare(
                                file,
                                query,
                                TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, 150 * SECOND)))
                .isOne();
        assertThat(
                        blocks.compare(
                                file, query, TimeAxis.range(MIDNIGHT, MIDNIGHT + DAY, 59 * SECOND)))
                .isZero();
    }
}
