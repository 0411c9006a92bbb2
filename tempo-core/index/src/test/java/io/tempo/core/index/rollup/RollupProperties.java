package io.tempo.core.index.rollup;

import static io.tempo.core.index.rollup.RolledUpBlocks.HOUR;
import static io.tempo.core.index.rollup.RolledUpBlocks.MIDNIGHT;
import static io.tempo.core.index.rollup.RolledUpBlocks.ONE_PER_TRACE;
import static io.tempo.core.index.rollup.RolledUpBlocks.SECOND;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.TimeAxis;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Rollups give the answer of a scan, whatever the spans, the query, the axis and the memory. */
class RollupProperties {

    private static final String SERVICE = "resource.service.name";
    private static final String CALLER = "span:parentService";
    private static final int QUERIES = 60;

    @Property(tries = 12, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void answerAsAScanDoes(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        RolledUpBlocks blocks = new RolledUpBlocks();
        int count = 2 + random.nextInt(3);
        for (int b = 0; b < count; b++) {
            // With little memory, only coarse layers are built.
            long memory = random.nextInt(3) == 0 ? 1 << 17 : 64 << 20;
            blocks.add(spans(random, b), random.nextBoolean() ? 30_000 : 100 << 20, memory);
        }
        IndexFile day = blocks.dayFile();
        int answered = 0;
        for (int q = 0; q < QUERIES; q++) {
            BitSet live = new BitSet();
            live.set(0, count);
            live.clear(random.nextInt(3 * count));
            answered += blocks.compare(day, live, query(random), axis(random));
        }
        assertThat(answered).isGreaterThan(QUERIES / 4);
    }

    @Property(tries = 4, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void sumsAnswerAsAScanDoes(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        RolledUpBlocks blocks = new RolledUpBlocks();
        int count = pick(random, 5, 9, 19);
        for (int b = 0; b < count; b++) {
            long memory = random.nextInt(8) == 0 ? 1 << 17 : 64 << 20;
            blocks.add(spans(random, b / 4), 100 << 20, memory);
        }
        IndexFile group = blocks.group(pick(random, 0.6, 10.0, 10.0));
        assertThat(SummedRollups.of(group).runs()).isNotEmpty();
        int answered = 0;
        for (int q = 0; q < QUERIES; q++) {
            BitSet live = new BitSet();
            live.set(0, count);
            live.clear(random.nextInt(3 * count));
            answered += blocks.compare(group, live, query(random), axis(random));
        }
        assertThat(answered).isGreaterThan(QUERIES / 4);
    }

    @Property(tries = 200)
    void countsAreReadBackAndDamagedOnesEndCleanly(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        GroupCounts counts = new GroupCounts();
        Map<Long, Long> expected = new TreeMap<>();
        long cells = 1L << random.nextInt(33);
        int bins = 1 << random.nextInt(13);
        long most = 1L << Math.max(0, random.nextInt(30) - 12);
        for (int i = random.nextInt(300); i >= 0; i--) {
            long cell = random.nextLong(cells);
            int bin = random.nextInt(1 - bins, bins);
            long count = 1 + random.nextLong(most);
            counts.add(cell, bin, count);
            expected.merge(cell * 100_000 + bin, count, Long::sum);
        }
        counts.sort();
        byte[] encoded = counts.encode();

        assertThat(decode(encoded)).isEqualTo(expected);

        encoded[random.nextInt(encoded.length)] ^= (byte) (1 + random.nextInt(255));
        try {
            assertThat(decode(encoded).size()).isLessThanOrEqualTo(Byte.SIZE * encoded.length);
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("rollup");
        }
    }

    private static Map<Long, Long> decode(byte[] encoded) throws IOException {
        Map<Long, Long> found = new TreeMap<>();
        for (GroupCounts.Reader in = new GroupCounts.Reader(ByteBuffer.wrap(encoded));
                in.next(); ) {
            found.merge(in.cell * 100_000 + in.bin, in.count, Long::sum);
        }
        return found;
    }

    /** Untidy traces. Ids and times repeat between blocks, and times fall on the edges of cells. */
    private static SpanColumns spans(Random random, int block) {
        TestSpans spans = new TestSpans();
        int scope = spans.scope("", "", Map.of());
        List<Integer> services =
                List.of(
                        spans.service("a"),
                        spans.resource(
                                Map.of(
                                        "service.name",
                                        "b",
                                        "service.namespace",
                                        "n",
                                        "service.version",
                                        pick(random, (Object) "1.2", "1.3", 7L))),
                        spans.resource(Map.of("x", 1L)));
        // So many that tiers drop the name, the operation or both.
        List<String> varying = pick(random, List.of(), List.of("/a/%d"), List.of("/a/%d", "%dth"));
        long grain = pick(random, 1L, 1L, SECOND, 150 * SECOND);
        boolean broken = random.nextInt(4) == 0;
        for (int traces = 20 + random.nextInt(varying.isEmpty() ? 300 : 1200);
                traces > 0;
                traces--) {
            long trace = random.nextLong(1, 2000);
            long start = MIDNIGHT + 2 * HOUR * block + random.nextLong(3 * HOUR);
            start -= start % grain + (random.nextInt(100) == 0 ? 240 * HOUR : 0);
            for (int id = 1 + random.nextInt(8) / 7, last = id + random.nextInt(7);
                    id <= last;
                    id++) {
                spans.use(services.get(random.nextInt(3)), scope);
                long duration = duration(random, broken);
                long offset = random.nextBoolean() ? 0 : random.nextLong(200 * SECOND);
                spans.begin(trace, id, id == 1 ? 0 : 1 + random.nextInt(id - 1))
                        .name(
                                varying.isEmpty() || random.nextInt(8) == 0
                                        ? pick(random, "GET", "PUT", "", "nil")
                                        : varying.get(random.nextInt(varying.size()))
                                                .formatted(random.nextInt(999)))
                        .kind(pick(random, 1, 2, 3, 3, 5))
                        .status(pick(random, 0, 0, 1, 2), "")
                        .time(broken && random.nextInt(300) == 0 ? 0 : start + offset, duration);
                if (random.nextBoolean()) {
                    spans.attribute("db.system", pick(random, "redis", ""));
                }
                if (random.nextBoolean()) {
                    boolean number = broken && random.nextInt(50) == 0;
                    spans.attribute("server.address", number ? (Object) 7L : "bank");
                }
                if (random.nextBoolean()) {
                    boolean odd = broken && random.nextInt(50) == 0;
                    spans.attribute(
                            "server.port",
                            odd ? pick(random, (Object) "80", -1L) : pick(random, 0L, 443L));
                }
                // Weights that are powers of two give the same bits in any order of addition.
                if (block % 2 == 1 && trace % 3 == 0) {
                    spans.traceState(id % 2 == 0 ? "ot=th:c" : "").attribute("SampleRate", "8");
                }
                spans.end();
            }
        }
        return spans.columns();
    }

    private static long duration(Random random, boolean broken) {
        return switch (random.nextInt(20)) {
            case 0 -> random.nextInt(4);
            case 1 -> (1L << random.nextInt(34)) + random.nextInt(2);
            case 2 -> broken && random.nextInt(10) == 0 ? -random.nextLong(HOUR) : 1000;
            default -> (long) Math.exp(14 + 2 * random.nextGaussian());
        };
    }

    private static TimeAxis axis(Random random) {
        long grain = pick(random, HOUR, 150 * SECOND, SECOND, 1L);
        long start = MIDNIGHT - 4 * HOUR + random.nextLong(8 * HOUR);
        start -= start % grain + (random.nextInt(8) == 0 ? 240 * HOUR : 0);
        long end = Math.max(start, MIDNIGHT) + HOUR + random.nextLong(12 * HOUR) / grain * grain;
        long step = pick(random, 3600, 7200, 1350, 1800, 300, 9450, 977) * SECOND;
        return switch (random.nextInt(4)) {
            case 0 -> TimeAxis.instant(start, end);
            case 1 -> new TimeAxis(start, end, step);
            default -> TimeAxis.range(start, end, step);
        };
    }

    private static String query(Random random) {
        String query =
                switch (random.nextInt(8)) {
                    case 0 ->
                            pick(
                                                    random,
                                                    "{ %s }",
                                                    "{ (%s) && " + SERVICE + " != \"a\" }",
                                                    "({ status = error } && { %1$s }) | { %1$s }")
                                            .formatted(ONE_PER_TRACE)
                                    + function(
                                            random,
                                            "trace:duration",
                                            SERVICE,
                                            "status",
                                            "trace:outcome");
                    case 1, 2 ->
                            "{ span:callTarget != \"\"%s }"
                                            .formatted(
                                                    pick(
                                                            random,
                                                            "",
                                                            " && " + CALLER + " = \"b\"",
                                                            " && span:callOutcome = \"failed\"",
                                                            " && span:callTarget =~"
                                                                    + " \"database:.*\""))
                                    + function(
                                            random,
                                            "duration",
                                            CALLER,
                                            "span:service",
                                            "span:callTarget",
                                            "span:callOutcome");
                    case 3 -> "(%s) / (%s)".formatted(operations(random), operations(random));
                    case 4 ->
                            "{ %s }".formatted(RollupTest.OPEN_REQUESTS)
                                    + " | count_over_time() by (span:service)";
                    default -> operations(random);
                };
        return query
                + pick(
                        random,
                        "",
                        " with (extrapolate=true)",
                        " with (sample=true)",
                        " with (exemplars=false)",
                        " with (exemplars=7)");
    }

    private static String operations(Random random) {
        String filter = "{ " + condition(random, 2) + " }";
        return (random.nextInt(5) == 0 ? filter + " | { " + condition(random, 1) + " }" : filter)
                + function(
                        random,
                        "duration",
                        SERVICE,
                        pick(random, "name", "span:operation"),
                        pick(random, "span:service", "resource.service.version"),
                        pick(random, "kind", "status", "span:outcome"));
    }

    private static String condition(Random random, int depth) {
        return switch (depth == 0 ? 3 : random.nextInt(6)) {
            case 0 ->
                    "("
                            + condition(random, depth - 1)
                            + " && "
                            + condition(random, depth - 1)
                            + ")";
            case 1 ->
                    "("
                            + condition(random, depth - 1)
                            + " || "
                            + condition(random, depth - 1)
                            + ")";
            case 2 -> "!(" + condition(random, depth - 1) + ")";
            default ->
                    pick(
                            random,
                            "true",
                            "nestedSetParent<0",
                            "nestedSetParent < 0",
                            "nestedSetParent < 3",
                            "status = error",
                            "span:outcome != \"ok\"",
                            "span:status != ok",
                            "span:requestOutcome != \"\"",
                            "span:requestOutcome = \"failed\"",
                            "kind = server",
                            "kind != client",
                            "name = \"GET\"",
                            "span:operation = \"GET\"",
                            "span:service != \"n/b\"",
                            "resource.service.version != nil",
                            "name =~ \"P.*|\"",
                            "name > " + SERVICE,
                            SERVICE + " = \"a\"",
                            SERVICE + " != \"\"",
                            SERVICE + " != nil",
                            SERVICE + " = 1",
                            "duration > 1ms");
        };
    }

    private static String function(Random random, String measure, String... fields) {
        List<String> by = new ArrayList<>(List.of(fields));
        by.removeIf(_ -> random.nextInt(3) > 0);
        String function =
                pick(
                        random,
                        "rate()",
                        "count_over_time()",
                        "histogram_over_time(%s)",
                        "histogram_over_time(%s)",
                        "quantile_over_time(%s, 0, .5, .99)",
                        "quantile_over_time(%s, .9)",
                        pick(random, "min", "max", "sum", "avg") + "_over_time(%s)");
        return " | "
                + function.formatted(measure)
                + (by.isEmpty() ? "" : " by (" + String.join(", ", by) + ")");
    }

    @SafeVarargs
    private static <T> T pick(Random random, T... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
