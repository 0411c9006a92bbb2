package io.tempo.core.index.flat;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TagValues;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Flat tables give the values of a scan, whatever the spans, the query and the axis. */
final class FlatTableProperties {
    private static final long SECOND = FlatColumns.SECOND_NANOS;
    private static final long HOUR = 3600 * SECOND;
    private static final long START = 1_767_312_000L * SECOND;
    private static final TimeAxis AXIS = TimeAxis.range(START, START + HOUR, 337 * SECOND);
    private static final int QUERIES = 80;

    private static final List<Object> VALUES =
            List.of(
                    "a",
                    "b",
                    "",
                    "nil",
                    1L,
                    500L,
                    -7L,
                    1.0,
                    2.5,
                    true,
                    List.of("a"),
                    List.of("b", "c"),
                    List.of(1L, 500L),
                    List.of());
    private static final List<String> ATTRIBUTES =
            List.of(
                    "span.x",
                    "span.rare",
                    "span.absent",
                    "resource.x",
                    "resource.pod",
                    "resource.absent",
                    "resource.service.name",
                    ".x",
                    ".pod");

    private BlockReader block;
    private IndexFile index;
    private long spansRead;

    @Property(tries = 10, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void answerAsAScanDoes(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        write(spans(random, 1 + random.nextInt(600)), random.nextBoolean() ? 30_000 : 100 << 20);
        assertThat(askAtRandom(random)).isGreaterThan(QUERIES / 3);
    }

    @Property(tries = 1, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void alsoInSeveralChunksAndBatches(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        write(spans(random, 20_000), 1 << 30);
        assertThat(askAtRandom(random)).isGreaterThan(QUERIES / 3);

        int all = block.table(0).spanCount();
        for (String few :
                List.of(
                        "nestedSetParent < 0",
                        "resource.service.name = \"b\" && nestedSetParent >= 0")) {
            spansRead = 0;
            assertThat(compare("{ " + few + " } | rate()", AXIS)).isTrue();
            assertThat(spansRead).as(few).isBetween(1L, all * 2L / 3);
        }
    }

    @Example
    void answerForTheChildrenOfAServiceOrAName() throws IOException {
        write(spans(new Random(1), 500), 1 << 30);

        for (String parent :
                List.of(
                        "resource.service.name = \"a\"",
                        "name != \"GET\"",
                        "name = \"\" || resource.service.name = \"\"")) {
            String query =
                    "{ " + parent + " } > { kind = server } | { status != ok } | rate() by (name)";
            assertThat(compare(query, AXIS)).as(query).isTrue();
        }
    }

    @Example
    void leaveToScansWhatTheyLack() throws IOException {
        write(spans(new Random(1), 500), 1 << 30);
        assertThat(compare("{ } | max_over_time(duration) by (resource.pod, span.x)", AXIS))
                .isTrue();
        for (String query :
                List.of(
                        "{ } >> { } | rate()",
                        "{ name = \"GET\" && kind = client } > { } | rate()",
                        "{ name = \"GET\" } !> { } | rate()",
                        "{ event:name = \"a\" } | rate()",
                        "{ parent.span.x = 1 } | rate()",
                        "{ trace.span.x = 1 } | rate()",
                        "{ } | rate() by (trace.resource.service.name)",
                        "{ } | compare({ trace.span.x = nil })",
                        "{ } | sum_over_time(span:selfTime)",
                        "{ words(\"a\") } | rate()",
                        "{ } | rate() with (sample=0.1)",
                        "{ } | compare({ status = error })")) {
            assertThat(compare(query, AXIS)).as(query).isFalse();
        }
        assertThat(compare("{ } | rate()", TimeAxis.range(START, START + HOUR, 15 * SECOND / 2)))
                .isFalse();
    }

    @Example
    void leaveToScansAnOperationThatIsNamedByTheSpansBelowIt() throws IOException {
        for (String name : List.of("GET /cart", "GET")) {
            TestSpans spans = new TestSpans();
            spans.begin(1, 1, 0).name(name).kind(TestSpans.SERVER).time(START + 1, 5).end();
            spans.begin(1, 2, 1).name("handler").kind(1).time(START + 2, 1);
            spans.attribute("http.route", "/cart").end();
            write(spans.columns(), 1 << 30);

            assertThat(compare("{ kind = server } | rate() by (span:operation)", AXIS))
                    .isEqualTo(name.contains("/"));
        }
    }

    @Example
    void takeAttributesWithManyValuesFromTheBlock() throws IOException {
        write(spans(new Random(1), 500), 1 << 30);
        assertThat(
                        compare(
                                "{ span.id =~ \".*7\" } | max_over_time(duration) by (span.id,"
                                        + " name)",
                                AXIS))
                .isTrue();
    }

    @Example
    void anAttributeBeyondTheLimitIsNotTakenForAbsent() throws IOException {
        TestSpans spans = new TestSpans();
        for (int key = 1; key <= 1100; key++) {
            spans.begin(key, 1, 0).time(START + key, 1).attribute("k" + key, "v").end();
        }
        write(spans.columns(), 1 << 30);
        assertThat(compare("{ } | rate()", AXIS)).isTrue();
        for (int key = 1; key <= 1100; key += 7) {
            compare("{ span.k" + key + " = \"v\" } | rate()", AXIS);
        }
        assertThat(compare("{ span.absent = 1 } | rate()", AXIS)).as("the block is asked").isTrue();
        assertThat(compare("{ resource.absent = 1 } | rate()", AXIS)).isFalse();
    }

    @Example
    void keepTheServiceWhenAnotherAttributeUsesUpTheResources() throws IOException {
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= DistinctResources.MAX + 100; trace++) {
            spans.resource(Map.of("device", "d" + trace / 2, "service.name", "s" + trace % 2));
            spans.begin(trace, 1, 0).time(START + trace, 1).end();
        }
        write(spans.columns(), 1 << 30);
        assertThat(compare("{ } | rate() by (resource.service.name)", AXIS)).isTrue();
    }

    /** Returns how many metrics queries a flat table has answered. */
    private int askAtRandom(Random random) throws IOException {
        int answered = 0;
        for (int q = 0; q < QUERIES; q++) {
            long start =
                    START
                            + (random.nextInt(3000) - 1000) * SECOND
                            + (random.nextInt(8) == 0 ? 17 : 0);
            long end = start + random.nextInt(1, 6000) * SECOND;
            String query =
                    random.nextInt(8) == 0
                            ? "(%s) / (%s)".formatted(query(random), query(random))
                            : query(random);
            long step = random.nextInt(100, 900) * SECOND;
            TimeAxis axis =
                    switch (random.nextInt(4)) {
                        case 0 -> TimeAxis.instant(start, end);
                        case 1 -> new TimeAxis(start, end, step);
                        default -> TimeAxis.range(start, end, step);
                    };
            answered += compare(query, axis) ? 1 : 0;
            compareValues(
                    condition(random, 1),
                    pick(random, ATTRIBUTES),
                    new SearchRequest(start, end, 0, () -> false));
        }
        return answered;
    }

    private void write(SpanColumns columns, long rowGroupBytes) throws IOException {
        BlockStore store =
                new BlockStore(new MemoryObjectStore(), 8 << 20, 0, new ColumnCache(16 << 20));
        BlockSpec spec = BlockSpec.of(new UUID(0, 1), "shop", BlockVersion.VPARQUET5);
        try (BlockWriter writer = store.create(TestBlocks.withRowGroupBytes(spec, rowGroupBytes))) {
            writer.add(new SortedTraces(columns, TraceLayout.of(columns)));
            block = store.open(writer.finish());
        }
        IndexStore indexes = new IndexStore(store, 16 << 20, List.of());
        index = indexes.open(indexes.writeBlockIndex(block.meta(), 64 << 20, () -> false));
    }

    /** Visits each row group, by its flat table if possible; returns whether one was used. */
    private boolean visit(Optional<FlatQuery> query, Consumer<TraceTable> visitor)
            throws IOException {
        boolean used = false;
        for (int g = 0; g < block.rowGroupCount(); g++) {
            TraceTable table = block.table(g);
            Optional<FlatScan> scan =
                    query.isEmpty()
                            ? Optional.empty()
                            : FlatScan.open(query.get(), index, g, table, ReadThrottle.OPEN);
            if (scan.isPresent()) {
                scan.get().fetch();
            }
            scan.ifPresentOrElse(flat -> flat.forEach(visitor), () -> visitor.accept(table));
            spansRead += scan.map(FlatScan::spans).orElse(0L);
            used |= scan.isPresent();
        }
        return used;
    }

    private boolean compare(String query, TimeAxis axis) throws IOException {
        MetricsPlan plan =
                MetricsPlan.of(
                        TraceQl.parseAndValidate(query),
                        new MetricsRequest(axis, axis.intervals() == 1, 100, 1 << 28));
        PartialSeries scanned = plan.empty();
        PartialSeries flat = plan.empty();
        visit(
                Optional.empty(),
                table -> scanned.add(plan.evaluate(table, new SearchStats(), () -> false)));
        boolean used =
                visit(
                        FlatQuery.of(plan),
                        table -> flat.add(plan.evaluate(table, new SearchStats(), () -> false)));
        assertThat(values(plan.finish(flat)))
                .as("%s on %s", query, axis)
                .isEqualTo(values(plan.finish(scanned)));
        if (plan.filters().size() == 1) {
            assertExemplarsMatch(plan, plan.finish(flat), plan.finish(scanned));
        }
        return used;
    }

    private static List<List<Object>> values(List<Series> series) {
        return series.stream()
                .map(one -> List.of(one.labels(), Arrays.toString(one.values())))
                .toList();
    }

    /** Each exemplar names a trace and the second of one of its matching spans. */
    private void assertExemplarsMatch(MetricsPlan plan, List<Series> flat, List<Series> scanned)
            throws IOException {
        Set<List<Object>> unseen = exemplars(flat);
        assertThat(unseen.isEmpty()).isEqualTo(exemplars(scanned).isEmpty());
        visit(
                Optional.empty(),
                table -> {
                    Bits found =
                            plan.filters()
                                    .getFirst()
                                    .evaluate(table, 0, 0, () -> false)
                                    .candidates();
                    long[] starts = table.numbers(TraceTable.NumberField.SPAN_START);
                    for (int span = found.next(0), trace = 0;
                            span < found.size() && !unseen.isEmpty();
                            span = found.next(span + 1)) {
                        while (table.traceSpanStart()[trace + 1] <= span) {
                            trace++;
                        }
                        unseen.remove(
                                List.of(
                                        table.traceId(trace).toTrimmedHex(),
                                        FlatColumns.second(starts[span])));
                    }
                });
        assertThat(unseen).isEmpty();
    }

    private static Set<List<Object>> exemplars(List<Series> series) {
        return series.stream()
                .flatMap(one -> one.exemplars().stream())
                .map(one ->
                        List.<Object>of(
                                one.labels().getFirst().getValue().getStringValue(),
                                FlatColumns.second(one.startNanos())))
                .collect(Collectors.toCollection(HashSet::new));
    }

    private void compareValues(String condition, String tag, SearchRequest window)
            throws IOException {
        QueryPlan filter = QueryPlan.of(TraceQl.parseAndValidate("{" + condition + "}"));
        Field field = TraceQl.parseAttribute(tag);
        TagValues scanned = new TagValues(field, filter, 0, 0);
        TagValues flat = new TagValues(field, filter, 0, 0);
        visit(Optional.empty(), table -> scanned.collect(table, window, new SearchStats()));
        visit(FlatQuery.of(filter, field), table -> flat.collect(table, window, new SearchStats()));
        assertThat(flat.sorted()).as("%s where %s", tag, condition).isEqualTo(scanned.sorted());
    }

    /** Values of mixed types, traces without a root, and times on and beside whole seconds. */
    private static SpanColumns spans(Random random, int traces) {
        TestSpans spans = new TestSpans();
        int scope = spans.scope("", "", Map.of());
        List<Integer> resources = new ArrayList<>(List.of(spans.resource(Map.of())));
        for (int r = 0; r < 400; r++) {
            resources.add(
                    spans.resource(
                            Map.of(
                                    "service.name",
                                    pick(random, List.of("a", "b", "c", "d", "e")),
                                    "pod",
                                    "p" + random.nextInt(30),
                                    random.nextBoolean() ? "x" : "y",
                                    pick(random, VALUES))));
        }
        byte[] id = new byte[60];
        for (int trace = 1; trace <= traces; trace++) {
            long start = START + random.nextInt(3600) * SECOND;
            for (int span = 1 + random.nextInt(8) / 7, last = span + random.nextInt(15);
                    span <= last;
                    span++) {
                spans.use(pick(random, resources), scope);
                long offset =
                        random.nextBoolean()
                                ? random.nextInt(3) - 1
                                : random.nextLong(300 * SECOND);
                random.nextBytes(id);
                // A few spans are their own parents, and so have no numbers.
                int parent =
                        span == 1 ? 0 : random.nextInt(50) == 0 ? span : random.nextInt(1, span);
                spans.begin(trace, span, parent)
                        .name(pick(random, List.of("GET", "PUT", "")))
                        .kind(random.nextInt(6))
                        .status(random.nextInt(3), "")
                        .time(
                                random.nextInt(500) == 0 ? 0 : start + offset,
                                (long) Math.exp(random.nextDouble(20)))
                        .attribute("id", HexFormat.of().formatHex(id));
                if (random.nextBoolean()) {
                    spans.attribute("x", pick(random, VALUES));
                }
                if (random.nextInt(traces) < 2) {
                    spans.attribute("rare", pick(random, VALUES));
                }
                spans.end();
            }
        }
        return spans.columns();
    }

    private static String query(Random random) {
        String function =
                pick(
                                random,
                                List.of(
                                        "rate()",
                                        "count_over_time()",
                                        "histogram_over_time(%s)",
                                        "quantile_over_time(%s, .5, .99)",
                                        "max_over_time(%s)",
                                        "avg_over_time(%s)"))
                        .formatted(
                                pick(
                                        random,
                                        List.of(
                                                "duration",
                                                "duration",
                                                "span.x",
                                                "trace:duration")));
        String by =
                pick(
                                random,
                                List.of(
                                        "",
                                        " by (%s)",
                                        " by (%s, status)",
                                        " by (span:outcome)",
                                        " by (name, rootName)"))
                        .formatted(pick(random, ATTRIBUTES));
        String parents = random.nextInt(4) == 0 ? "{ " + ofParent(random, 1) + " } > " : "";
        return parents + "{ " + condition(random, 2) + " } | " + function + by;
    }

    private static String ofParent(Random random, int depth) {
        return switch (random.nextInt(depth == 0 ? 4 : 7)) {
            case 0, 1, 2 ->
                    pick(random, List.of("name", "resource.service.name"))
                            + pick(
                                    random,
                                    List.of(
                                            " = \"a\"",
                                            " != \"GET\"",
                                            " = \"\"",
                                            " =~ \"P.*|b\"",
                                            " != nil"));
            case 3 -> condition(random, 0);
            default ->
                    ofParent(random, 0)
                            + pick(random, List.of(" && ", " || "))
                            + ofParent(random, 0);
        };
    }

    private static String condition(Random random, int depth) {
        return switch (random.nextInt(depth == 0 ? 3 : 7)) {
            case 0, 1 ->
                    pick(random, ATTRIBUTES)
                            + pick(
                                    random,
                                    List.of(
                                            " = \"a\"",
                                            " != \"a\"",
                                            " = \"\"",
                                            " =~ \"p1.*|b\"",
                                            " !~ \"b\"",
                                            " >= 2",
                                            " = 1",
                                            " = true",
                                            " != nil"));
            case 2 ->
                    pick(
                            random,
                            List.of(
                                    "true",
                                    "nestedSetParent < 0",
                                    "nestedSetParent > 1",
                                    "status = error",
                                    "span:outcome = \"failed\"",
                                    "kind != client",
                                    "span:requestOutcome != \"\"",
                                    "name = \"\"",
                                    "span.x = nil",
                                    "span.x = resource.service.name",
                                    "duration > 1ms",
                                    "rootServiceName = \"a\""));
            case 3, 4 ->
                    "(%s && %s)"
                            .formatted(condition(random, depth - 1), condition(random, depth - 1));
            case 5 ->
                    "(%s || %s)"
                            .formatted(condition(random, depth - 1), condition(random, depth - 1));
            default -> "!(" + condition(random, depth - 1) + ")";
        };
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
