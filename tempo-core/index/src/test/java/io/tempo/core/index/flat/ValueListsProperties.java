package io.tempo.core.index.flat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.index.file.DamagedIndexException;
import io.tempo.core.index.file.IndexCache;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;

/** A value list has exactly the traces that a scan finds. */
final class ValueListsProperties {
    private static final TenantId TENANT = new TenantId("shop");
    private static final int TRACES = 1200;
    private static final int VALUES = 150;
    private static final long AMPLE = 1 << 24;
    private static final long LARGE = 1L << 53;

    /** Only spans have "own", only resources "pod", and both have "both". */
    private static final List<String> FIELDS =
            List.of(
                    "span.own",
                    "resource.pod",
                    ".own",
                    ".pod",
                    "span.both",
                    "resource.both",
                    ".both",
                    "span.pod",
                    "event.own",
                    "parent.span.own",
                    "span.large");

    private final MemoryObjectStore objects = new MemoryObjectStore();

    @Property(tries = 3, shrinking = ShrinkingMode.OFF)
    void aListEqualsAScanAndEveryRareValueInSeveralStripesHasOne(@ForAll long seed)
            throws IOException {
        Random random = new Random(seed);
        TraceTable table = table(random);
        IndexFile file = open(index(table, AMPLE, AMPLE));
        int listed = 0;
        for (int i = 0; i < 600; i++) {
            String field = FIELDS.get(random.nextInt(FIELDS.size()));
            String literal = literal(random);
            Pipeline filter = filter(field + (i % 20 == 0 ? " != " : " = ") + literal);
            BitSet scanned = MatchingTraces.of(filter).find(table);
            Optional<BitSet> rows = find(filter, file, table);
            rows.ifPresent(found -> assertThat(found).as(field + literal).isEqualTo(scanned));
            if (FIELDS.indexOf(field) < 6 && i % 20 > 0 && !literal.matches("\\d{16}.*|.*ns")) {
                assertThat(rows.isPresent()).as(field + literal).isEqualTo(needsList(scanned));
            }
            listed += rows.isPresent() ? 1 : 0;
        }
        assertThat(listed).isGreaterThan(100);
    }

    @Property(tries = 4, shrinking = ShrinkingMode.OFF)
    void wholeAttributesAreLeftOutBeyondTheLimits(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        TraceTable table = table(random);
        byte[] whole = index(table, AMPLE, AMPLE);
        int maxBytes = random.nextInt(whole.length - 500);
        byte[] cut = index(table, maxBytes, random.nextBoolean() ? AMPLE : random.nextInt(1 << 19));
        assertThat(cut.length).isLessThanOrEqualTo(maxBytes + index(table, 0, AMPLE).length + 4);
        IndexFile all = open(whole);
        IndexFile some = open(cut);
        for (String field : List.of("span.own", "span.both", "resource.pod", "resource.both")) {
            List<BitSet> expected = new ArrayList<>();
            List<BitSet> found = new ArrayList<>();
            for (int value = 0; value < VALUES; value++) {
                Pipeline filter = filter(field + " = `" + value + '`');
                find(filter, all, table).ifPresent(expected::add);
                find(filter, some, table).ifPresent(found::add);
            }
            assertThat(expected).isNotEmpty();
            assertThat(found).isIn(List.of(), expected);
        }
    }

    @Property(tries = 1, shrinking = ShrinkingMode.OFF)
    void aDamagedPageIsReported(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        TraceTable table = table(random);
        byte[] bytes = index(table, AMPLE, AMPLE);
        IntStream.range(0, bytes.length / 100 - 5).forEach(at -> bytes[100 * at] ^= 1);
        IndexFile file = open(bytes);
        assertThatThrownBy(() -> find(filter("span.own = `7`"), file, table))
                .isInstanceOf(DamagedIndexException.class);
    }

    private static boolean needsList(BitSet rows) {
        return !rows.isEmpty()
                && rows.cardinality() <= TRACES / ValueLists.FEW
                && IntStream.range(0, Stripes.COUNT)
                        .mapToObj(stripe -> new Stripes(stripe, stripe + 1))
                        .noneMatch(one ->
                                one.fromRow(TRACES) <= rows.nextSetBit(0)
                                        && rows.length() <= one.toRow(TRACES));
    }

    private static Pipeline filter(String condition) {
        return (Pipeline) TraceQl.parseAndValidate("{ " + condition + " }").body();
    }

    private static Optional<BitSet> find(Pipeline filter, IndexFile file, TraceTable table)
            throws IOException {
        return ValueLists.find(
                SpanRelations.conditions(filter).getFirst(), file, 0, table, ReadThrottle.OPEN);
    }

    /** Small numbers are frequent, and large ones are in one trace or none. */
    private static long skewed(Random random) {
        return (long) Math.pow(VALUES, random.nextDouble()) - 1;
    }

    private static String literal(Random random) {
        long number = skewed(random);
        return switch (random.nextInt(12)) {
            case 0, 1, 2 -> "`" + number + '`';
            case 3, 4 -> Long.toString(number);
            case 5 -> number + ".0";
            case 6 -> number + ".5";
            case 7 -> Long.toString(LARGE - 2 + random.nextInt(6));
            case 8 -> (LARGE - 2 + random.nextInt(6)) + ".0";
            case 9 -> number + "ns";
            default -> List.of("true", "false", "``", "`äö`", "-0.0", "-3").get(random.nextInt(6));
        };
    }

    private static Object value(Random random) {
        long number = skewed(random);
        List<Object> special =
                List.of(true, false, "", "äö", -0.0, -3.0, Double.NaN, List.of(), List.of(true));
        return switch (random.nextInt(10)) {
            case 0, 1 -> Long.toString(number);
            case 2 -> (Object) number;
            case 3 -> (Object) (double) number;
            case 4 -> (Object) (number + 0.5);
            case 5 -> List.of("" + number, "" + skewed(random), "" + number);
            case 6 -> List.of(number, skewed(random));
            case 7 -> List.of((double) number, skewed(random) + 0.5);
            case 8 -> (Object) (LARGE - 2 + random.nextInt(20));
            default -> special.get(random.nextInt(special.size()));
        };
    }

    /** Some resources, and some whole traces, have only log records. */
    private TraceTable table(Random random) throws IOException {
        TestSpans out = new TestSpans();
        for (int trace = 1; trace <= TRACES; trace++) {
            for (int span = 1, spans = 1 + random.nextInt(3); span <= spans; span++) {
                Map<String, Object> resource = new HashMap<>(Map.of("pod", value(random)));
                if (random.nextBoolean()) {
                    resource.put("both", value(random));
                }
                out.resource(resource);
                out.begin(trace, span, span - 1L).attribute("own", value(random));
                if (random.nextBoolean()) {
                    out.attribute("both", value(random));
                } else {
                    long large = LARGE + random.nextInt(60);
                    out.attribute("large", span == 1 ? (Object) large : (Object) (double) large);
                }
                if (random.nextInt(8) == 0) {
                    out.name(LogRecordSpans.SPAN_NAME).status(LogRecordSpans.STATUS, "");
                }
                out.event(0, "exception", Map.of("own", value(random))).end();
            }
        }
        UUID id = new UUID(0, random.nextLong());
        BlockVersion version =
                random.nextBoolean() ? BlockVersion.VPARQUET4 : BlockVersion.VPARQUET5;
        BlockMeta meta =
                BlockWriter.write(
                        out.columns(),
                        BlockSpec.of(id, TENANT.value(), version),
                        name ->
                                new ByteArrayOutputStream() {
                                    @Override
                                    public void close() {
                                        objects.put(
                                                BlockStore.key(TENANT, id, name), toByteArray());
                                    }
                                });
        return new BlockStore(objects, 0, 0, new ColumnCache(AMPLE)).open(meta).table(0);
    }

    /** Lists all attributes of spans and resources, as if the flat table had none. */
    private static byte[] index(TraceTable stored, long maxBytes, long memoryBytes)
            throws IOException {
        IndexPart.Builder builder =
                new IndexPart.Builder() {
                    private ValueListsBuilder lists;

                    @Override
                    public void add(int rowGroup, TraceTable table) {
                        lists = new ValueListsBuilder(table, maxBytes, memoryBytes);
                    }

                    @Override
                    public void addAttribute(
                            AttributeScope scope, String key, AttributeEntries entries) {
                        if (FlatColumns.name(scope, key).isPresent()) {
                            lists.add(scope, key, entries);
                        }
                    }

                    @Override
                    public void write(IndexWriter out) throws IOException {
                        FlatDirectory flat = new FlatDirectory(0, List.of(), Map.of(), true);
                        out.headPage(ValueLists.PART, lists.write(flat, out));
                    }
                };
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter writer = new IndexWriter(bytes, () -> false);
        IndexPart.addRowGroup(List.of(builder), 0, stored, Integer.MAX_VALUE, writer);
        builder.write(writer);
        writer.finish(List.of(new IndexFile.Member(new UUID(0, 0), 0, TRACES, 0, 1)));
        return bytes.toByteArray();
    }

    private IndexFile open(byte[] bytes) throws IOException {
        String key = "index-" + bytes.length;
        objects.put(key, bytes);
        return IndexFile.open(key, objects.open(key), new IndexCache(AMPLE));
    }
}
