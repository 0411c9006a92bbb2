package io.tempo.core.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;
import io.tempo.core.testing.MemoryBlock;
import io.tempo.core.testing.RandomTraces;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.Traces;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** A block is the same for its readers, however its traces were divided into pieces. */
class BlockPiecesProperties {

    private static final BlockSpec SPEC = BlockSpec.of(new UUID(3, 4), "t", BlockVersion.VPARQUET5);

    private static SpanColumns columns(Random random) {
        RandomTraces traces = new RandomTraces(random);
        byte[][] requests = new byte[1 + random.nextInt(12)][];
        for (int i = 0; i < requests.length; i++) {
            requests[i] = traces.request().toByteArray();
        }
        return Traces.columns(requests);
    }

    @Property(tries = 150)
    void piecesDoNotShow(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        SortedTraces whole = SortedTraces.of(columns(random));
        BlockVersion version =
                random.nextBoolean() ? BlockVersion.VPARQUET5 : BlockVersion.VPARQUET4;
        BlockSpec spec =
                TestBlocks.withRowGroupBytes(
                        BlockSpec.of(new UUID(3, 4), "t", version), 200L << random.nextInt(14));
        MemoryBlock one = new MemoryBlock();
        BlockMeta expected = BlockWriter.write(whole.columns, whole.layout, spec, one);

        MemoryBlock several = new MemoryBlock();
        BlockMeta actual = writeInPieces(whole, spec, several, random, Long.MAX_VALUE);
        assertThat(actual)
                .usingRecursiveComparison()
                .ignoringFields("size", "footerSize")
                .isEqualTo(expected);
        assertThat(several.objects().keySet()).containsExactlyElementsOf(one.objects().keySet());
        for (String name : one.objects().keySet()) {
            if (!name.equals(BlockSource.DATA_OBJECT_NAME) && !name.equals("meta.json")) {
                assertThat(several.object(name)).as(name).isEqualTo(one.object(name));
            }
        }
        assertThat(rowGroups(several, actual)).isEqualTo(rowGroups(one, expected));
    }

    @Property(tries = 30)
    void copiesThatTakeTooMuchMemoryAreWrittenEarly(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        SortedTraces whole = SortedTraces.of(columns(random));
        MemoryBlock block = new MemoryBlock();
        BlockMeta meta = writeInPieces(whole, SPEC, block, random, 1);
        assertThat(meta.totalObjects()).isEqualTo(whole.count());
        BlockReader reader = BlockReader.open(meta, block);
        int spans = 0;
        for (int t = 0; t < whole.count(); t++) {
            spans += reader.findTrace(whole.id(t)).spanCount;
        }
        assertThat(spans).isEqualTo(whole.layout.spanCount);
    }

    private static BlockMeta writeInPieces(
            SortedTraces whole, BlockSpec spec, MemoryBlock to, Random random, long mostCopied)
            throws IOException {
        try (BlockWriter writer = new BlockWriter(spec, to, mostCopied)) {
            for (int from = 0; from < whole.count(); ) {
                int end = from + 1 + random.nextInt(Math.min(20, whole.count() - from));
                if (random.nextBoolean()) {
                    writer.add(whole, from, end);
                } else {
                    writer.add(SortedTraces.of(select(whole, from, end)));
                }
                from = end;
            }
            BlockMeta meta = writer.finish();
            writer.publish();
            return meta;
        }
    }

    /** Some traces in columns of their own, with all spans that came, repeated ones included. */
    private static SpanColumns select(SortedTraces whole, int from, int end) {
        int[] traces = Arrays.copyOfRange(whole.layout.traces, from, end);
        Arrays.sort(traces);
        int[] spans = new int[whole.columns.spanCount];
        int n = 0;
        for (int s = 0; s < spans.length; s++) {
            if (Arrays.binarySearch(traces, whole.columns.spanTrace[s]) >= 0) {
                spans[n++] = s;
            }
        }
        return SpanCopier.select(whole.columns, spans, n);
    }

    /** The values read from each leaf of each row group. */
    private static List<String> rowGroups(MemoryBlock block, BlockMeta meta) throws IOException {
        ParquetFile file = ParquetFile.open(block.data(), meta.footerSize());
        List<String> content = new ArrayList<>();
        for (int g = 0; g < file.rowGroupCount(); g++) {
            for (Leaf leaf : file.schema().leaves()) {
                LeafData data = file.read(g, leaf.ordinal());
                content.add(
                        "%d %s %d %s %s %s"
                                .formatted(
                                        g,
                                        leaf.path(),
                                        data.entries(),
                                        levels(data.repetition(), data.entries()),
                                        levels(data.definition(), data.entries()),
                                        values(leaf, data)));
            }
        }
        return content;
    }

    private static String levels(byte[] levels, int entries) {
        return levels == null ? "" : HexFormat.of().formatHex(levels, 0, entries);
    }

    private static List<Object> values(Leaf leaf, LeafData data) {
        List<Object> values = new ArrayList<>();
        for (int v = 0; v < data.valueCount(); v++) {
            values.add(
                    leaf.type() == PhysicalType.BYTE_ARRAY
                            ? HexFormat.of().formatHex(data.strings().get(data.ids()[v]))
                            : data.numbers()[v]);
        }
        return values;
    }

    @Example
    void tracesThatDoNotFollowAreRefused() throws IOException {
        SortedTraces traces;
        Random random = new Random(5);
        do {
            traces = SortedTraces.of(columns(random));
        } while (traces.count() < 2);
        SortedTraces some = traces;
        try (BlockWriter writer = new BlockWriter(SPEC, new MemoryBlock())) {
            writer.add(some, 1, 2);
            assertThatThrownBy(() -> writer.add(some, 1, 2))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(some.id(1).toString());
            assertThatThrownBy(() -> writer.add(some, 0, 1))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(some.id(0).toString());
        }
    }

    @Example
    void aBlockExistsWhenItIsPublished() throws IOException {
        MemoryBlock block = new MemoryBlock();
        try (BlockWriter writer = new BlockWriter(SPEC, block)) {
            assertThatThrownBy(writer::publish).isInstanceOf(IllegalStateException.class);
            writer.finish();
            assertThat(block.objects()).containsKey("data.parquet").doesNotContainKey("meta.json");
            writer.publish();
            assertThat(block.objects()).containsKey("meta.json");
        }
    }
}
