package io.tempo.core.block.merge;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.block.merge.BlockMerger.Merged;
import io.tempo.core.columns.NestedSets;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.split.DuplicateSpans;
import io.tempo.core.split.SplitTraceBatches;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;
import io.tempo.core.testing.MemoryBlock;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.RandomTraces;
import io.tempo.core.testing.TableContents;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.Traces;

import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A merged block equals a block that was written from all spans at once. */
class BlockMergerProperties {

    /** Children of a span have no order of their own, so their numbers may differ. */
    private static final Pattern PLACE_IN_TREE = Pattern.compile("SPAN_NESTED_SET_\\w+=-?\\d+ ");

    private record Input(BlockMeta meta, MemoryBlock objects) {
        BlockReader open() throws IOException {
            return BlockReader.open(meta, objects);
        }
    }

    @Property(tries = 30)
    void aMergedBlockIsLikeOneOfAllSpans(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        List<Input> inputs = inputs(random);
        BlockSpec spec = spec(random);
        DropFilter filter = random.nextInt(3) == 0 ? BlockMergerProperties::withErrors : null;
        Input expected = allAtOnce(inputs, spec, filter);

        MemoryBlock output = new MemoryBlock();
        List<BlockReader> readers = new ArrayList<>();
        for (Input input : inputs) {
            readers.add(input.open());
        }
        BlockSpec lineage =
                spec.withLineage(BlockLineage.of(inputs.stream().map(Input::meta).toList()));
        long memory = random.nextBoolean() ? BlockMerger.DEFAULT_MEMORY_BYTES : 10_000;
        Merged merged =
                new BlockMerger(lineage, filter, s -> new BlockWriter(s, output), _ -> memory)
                        .merge(readers);

        if (expected == null) {
            assertThat(merged.meta()).isNull();
            return;
        }
        assertThat(merged.meta().totalObjects()).isEqualTo(expected.meta().totalObjects());
        Map<TraceId, List<String>> wanted = contents(expected.open());
        Map<TraceId, List<String>> found = contents(BlockReader.open(merged.meta(), output));
        assertThat(found.keySet()).isEqualTo(wanted.keySet());
        for (TraceId id : wanted.keySet()) {
            assertThat(found.get(id)).hasSameSizeAs(wanted.get(id));
            for (int i = 0; i < wanted.get(id).size(); i++) {
                assertThat(found.get(id).get(i)).isEqualTo(wanted.get(id).get(i));
            }
            SpanColumns trace = BlockReader.open(merged.meta(), output).findTrace(id);
            assertThat(trace.spanCount).isEqualTo(wanted.get(id).size() - 1);
        }
    }

    @Property(tries = 30)
    void aBlockWithoutDuplicatesIsLikeOneOfItsOtherSpans(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        BlockStore store =
                new BlockStore(new MemoryObjectStore(), 1 << 20, 1 << 20, new ColumnCache(1 << 20));
        // The requests of the block, of its two originals, and of the block alone.
        List<List<byte[]>> requests =
                Stream.<List<byte[]>>generate(ArrayList::new).limit(4).toList();
        List<ByteString> traceIds = List.of(id(random, 16), id(random, 16), id(random, 16));
        List<ByteString> spanIds = new ArrayList<>(List.of(id(random, 8)));
        RandomTraces traces = new RandomTraces(random, false);
        for (int i = 0; i < 24; i++) {
            byte[] request = shared(traces.request(), traceIds, spanIds, random).toByteArray();
            // A span without an id repeats none.
            SpanColumns columns = Traces.columns(request);
            if (Arrays.stream(columns.spanId, 0, columns.spanCount).allMatch(id -> id != 0)) {
                int blocks = 1 + random.nextInt(7);
                IntStream.range(0, 4)
                        .filter(b -> b < 3 ? (blocks & (1 << b)) != 0 : blocks == 1)
                        .forEach(b -> requests.get(b).add(request));
            }
        }
        List<SpanColumns> spans =
                requests.stream().map(r -> Traces.columns(r.toArray(byte[][]::new))).toList();
        Assume.that(spans.stream().allMatch(columns -> columns.spanCount > 0));
        // Some layouts store an array of one string as the string, so all blocks have the same.
        BlockSpec layout = spec(random);
        List<BlockMeta> blocks = new ArrayList<>();
        for (SpanColumns columns : spans) {
            try (BlockWriter block = store.create(like(layout, random))) {
                block.add(SortedTraces.of(columns));
                blocks.add(block.finish());
                block.publish();
            }
        }
        BlockMeta input = blocks.getFirst();
        PossiblyDuplicateBlock candidate = new PossiblyDuplicateBlock(input, blocks.subList(1, 3));
        long memory = random.nextBoolean() ? SplitTraceBatches.MAX_BYTES : 1000;
        SpanDropFilter filter = DuplicateSpans.of(store, candidate, memory)::in;
        BlockSpec spec = like(layout, random).withLineage(BlockLineage.of(List.of(input)));

        BlockMeta rest =
                new BlockMerger(spec, filter, store::create)
                        .merge(List.of(store.open(input)))
                        .meta();

        assertThat(contents(store.open(rest))).isEqualTo(contents(store.open(blocks.getLast())));
        assertThat(DuplicateSpans.areAll(store, candidate)).isFalse();
        assertThat(
                        DuplicateSpans.areAll(
                                store,
                                new PossiblyDuplicateBlock(
                                        input, List.of(rest, blocks.get(1), blocks.get(2)))))
                .isTrue();
    }

    private static BlockSpec like(BlockSpec layout, Random random) {
        BlockSpec spec = BlockSpec.of(new UUID(1, random.nextLong()), "t", layout.version());
        return TestBlocks.withRowGroupBytes(spec, 200L << random.nextInt(14))
                .withDedicatedColumns(layout.dedicatedColumns());
    }

    private static ByteString id(Random random, int bytes) {
        byte[] id = new byte[bytes];
        random.nextBytes(id);
        return ByteString.copyFrom(id);
    }

    /** Blocks that share some traces and some spans. */
    private static List<Input> inputs(Random random) throws IOException {
        List<ByteString> traceIds = new ArrayList<>();
        List<ByteString> spanIds = new ArrayList<>();
        RandomTraces traces = new RandomTraces(random, false);
        byte[] id = new byte[16];
        for (int i = 0; i < 12; i++) {
            random.nextBytes(id);
            id[0] = (byte) random.nextInt(2);
            traceIds.add(ByteString.copyFrom(id));
            spanIds.add(ByteString.copyFrom(id, 4, 8));
        }
        List<Input> inputs = new ArrayList<>();
        byte[] repeated = shared(traces.request(), traceIds, spanIds, random).toByteArray();
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
            byte[][] requests = new byte[1 + random.nextInt(8)][];
            for (int r = 0; r < requests.length; r++) {
                requests[r] =
                        random.nextInt(10) == 0
                                ? repeated
                                : shared(traces.request(), traceIds, spanIds, random).toByteArray();
            }
            SpanColumns columns = Traces.columns(requests);
            if (columns.spanCount > 0) {
                inputs.add(write(columns, spec(random)));
            }
        }
        return inputs.isEmpty() ? inputs(random) : inputs;
    }

    /**
     * A request with spans of traces that others have, too, and now and then with a parent or an id
     * of theirs. No span ends before it starts: a block would store its duration as 0.
     */
    private static ExportTraceServiceRequest shared(
            ExportTraceServiceRequest request,
            List<ByteString> traceIds,
            List<ByteString> spanIds,
            Random random) {
        ExportTraceServiceRequest.Builder result = request.toBuilder();
        for (ResourceSpans.Builder resource : result.getResourceSpansBuilderList()) {
            for (ScopeSpans.Builder scope : resource.getScopeSpansBuilderList()) {
                for (Span.Builder span : scope.getSpansBuilderList()) {
                    span.setEndTimeUnixNano(
                            Math.max(span.getStartTimeUnixNano(), span.getEndTimeUnixNano()));
                    if (random.nextBoolean()) {
                        continue;
                    }
                    span.setTraceId(traceIds.get(random.nextInt(traceIds.size())));
                    spanIds.add(span.getSpanId());
                    if (random.nextInt(4) > 0) {
                        span.setParentSpanId(spanIds.get(random.nextInt(spanIds.size())));
                    }
                    if (random.nextInt(20) == 0) {
                        span.setSpanId(spanIds.get(random.nextInt(spanIds.size())));
                    }
                }
            }
        }
        return result.build();
    }

    private static BlockSpec spec(Random random) {
        BlockVersion version =
                random.nextInt(4) == 0 ? BlockVersion.VPARQUET4 : BlockVersion.VPARQUET5;
        BlockSpec spec =
                TestBlocks.withRowGroupBytes(
                        BlockSpec.of(new UUID(random.nextLong(), random.nextLong()), "t", version),
                        200L << random.nextInt(14));
        if (random.nextInt(3) > 0) {
            return spec;
        }
        return spec.withDedicatedColumns(
                List.of(
                        new DedicatedColumn(AttributeScope.SPAN, "a", DedicatedColumn.Type.STRING),
                        new DedicatedColumn(
                                AttributeScope.RESOURCE,
                                "http.method",
                                DedicatedColumn.Type.STRING)));
    }

    /** Null if no trace stays. */
    private static Input allAtOnce(List<Input> inputs, BlockSpec spec, DropFilter filter)
            throws IOException {
        SpanColumnsBuilder builder = new SpanColumnsBuilder();
        for (Input input : inputs) {
            BlockReader reader = input.open();
            for (int g = 0; g < reader.rowGroupCount(); g++) {
                SpanColumns columns = reader.readRows(g, 0, reader.rows(g));
                copy(columns, builder);
            }
        }
        SpanColumns all = builder.columns();
        if (filter == null) {
            return write(all, spec);
        }
        SortedTraces traces = SortedTraces.of(all);
        BitSet dropped = filter.dropped(new SpanTable(all, traces.layout));
        SpanColumnsBuilder kept = new SpanColumnsBuilder();
        SpanCopier copier = new SpanCopier(all, kept);
        for (int t = dropped.nextClearBit(0); t < traces.count(); t = dropped.nextClearBit(t + 1)) {
            int end = traces.layout.traceSpanStart[t + 1];
            for (int s = traces.layout.traceSpanStart[t]; s < end; s++) {
                copier.copy(traces.layout.spans[s]);
            }
        }
        return kept.spanCount() == 0 ? null : write(kept.columns(), spec);
    }

    private static void copy(SpanColumns from, SpanColumnsBuilder to) {
        SpanCopier copier = new SpanCopier(from, to);
        for (int s = 0; s < from.spanCount; s++) {
            copier.copy(s);
        }
    }

    private static Input write(SpanColumns columns, BlockSpec spec) throws IOException {
        MemoryBlock objects = new MemoryBlock();
        return new Input(BlockWriter.write(columns, spec, objects), objects);
    }

    private static BitSet withErrors(TraceTable table) throws IOException {
        BitSet found = new BitSet();
        long[] status = table.numbers(NumberField.SPAN_STATUS);
        for (int t = 0; t < table.traceCount(); t++) {
            for (int s = table.traceSpanStart()[t]; s < table.traceSpanStart()[t + 1]; s++) {
                if (status[s] == 2) {
                    found.set(t);
                }
            }
        }
        return found;
    }

    /** The stored summary of each trace; the place of spans in the tree is checked on the way. */
    private static Map<TraceId, List<String>> contents(BlockReader reader) throws IOException {
        Map<TraceId, List<String>> contents = new TreeMap<>();
        for (int g = 0; g < reader.rowGroupCount(); g++) {
            TraceTable table = reader.table(g);
            checkTree(table);
            TableContents.of(table)
                    .forEach((id, texts) -> {
                        List<String> sorted = new ArrayList<>();
                        for (String text : texts.subList(1, texts.size())) {
                            sorted.add(PLACE_IN_TREE.matcher(text).replaceAll(""));
                        }
                        sorted.sort(null);
                        sorted.addFirst(trace(texts));
                        assertThat(contents.put(id, sorted)).isNull();
                    });
        }
        return contents;
    }

    /** The trace-level columns; with several roots, any of them may be named. */
    private static String trace(List<String> texts) {
        long roots = texts.stream().filter(s -> s.contains("SPAN_PARENT_ID=0 ")).count();
        String trace = texts.getFirst();
        return roots > 1 ? trace.replaceFirst(" root .* of .* stats", "") : trace;
    }

    private static void checkTree(TraceTable table) throws IOException {
        NestedSets sets = NestedSets.of(table, t -> true);
        long[] left = table.numbers(NumberField.SPAN_NESTED_SET_LEFT);
        long[] right = table.numbers(NumberField.SPAN_NESTED_SET_RIGHT);
        long[] parent = table.numbers(NumberField.SPAN_NESTED_SET_PARENT);
        for (int s = 0; s < table.spanCount(); s++) {
            assertThat(left[s]).isEqualTo(sets.left[s]);
            assertThat(right[s]).isEqualTo(sets.right[s]);
            assertThat(parent[s]).isEqualTo(sets.parent[s]);
        }
    }
}
