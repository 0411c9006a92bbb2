package io.tempo.core.block.merge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.MemoryBlock;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

class OversizedTraceTest {

    private static final int MEGABYTE = 1_000_000;
    private static final long LIMIT = 12 * MEGABYTE;
    private static final long TRACE = 5_000;

    private enum Values {
        DISTINCT,
        REPEATED
    }

    @Test
    void namesOnlyTheBlocksWithTheLargestParts() throws IOException {
        BlockReader small = block(TRACE, 5, Values.DISTINCT);
        BlockReader large = block(TRACE, 9, Values.DISTINCT);
        BlockReader medium = block(TRACE, 6, Values.DISTINCT);

        OversizedTrace trace =
                OversizedTrace.find(List.of(small, large, medium), LIMIT).orElseThrow();

        assertThat(trace.id()).isEqualTo(new TraceId(0, TRACE));
        assertThat(trace.bytes()).isBetween(20L * MEGABYTE, 21L * MEGABYTE);
        assertThat(trace.blocks()).containsExactly(large.meta().blockId());
        assertThat(OversizedTrace.find(List.of(small, medium), LIMIT)).isEmpty();
    }

    @Test
    void largePartsOfDifferentTracesMayBeMerged() throws IOException {
        List<BlockReader> inputs =
                List.of(block(1_000, 9, Values.DISTINCT), block(9_000, 9, Values.DISTINCT));

        assertThat(OversizedTrace.find(inputs, LIMIT)).isEmpty();
    }

    @Test
    void largeTracesThatExceedTheMemoryTogetherGoIntoSeparateRowGroups() throws IOException {
        // Their ids are adjacent, so the average of either block would put them into one.
        List<BlockReader> inputs =
                List.of(block(1_000, 9, Values.DISTINCT), block(1_001, 9, Values.DISTINCT));
        List<BlockMeta> metas = inputs.stream().map(BlockReader::meta).toList();
        BlockSpec spec =
                BlockSpec.of(UUID.randomUUID(), "t", BlockVersion.VPARQUET5)
                        .withLineage(BlockLineage.of(metas));
        MemoryBlock output = new MemoryBlock();

        BlockMeta meta =
                new BlockMerger(spec, null, s -> new BlockWriter(s, output), _ -> 80 * MEGABYTE)
                        .merge(inputs)
                        .meta();

        BlockReader merged = BlockReader.open(meta, output);
        assertThat(merged.rows(0)).isEqualTo(1_000);
        assertThat(meta.totalObjects()).isEqualTo(10_000);
    }

    @Test
    void repeatedValuesCountEachTimeBecauseAMergeMayDropTheirDictionary() throws IOException {
        List<BlockReader> inputs =
                List.of(block(TRACE, 7, Values.REPEATED), block(TRACE, 7, Values.REPEATED));

        assertThat(OversizedTrace.find(inputs, LIMIT).orElseThrow().bytes())
                .isBetween(14L * MEGABYTE, 15L * MEGABYTE);
    }

    @Test
    void manySmallSpansCountToo() throws IOException {
        TestSpans spans = new TestSpans();
        for (int i = 1; i <= 20_000; i++) {
            spans.span(TRACE, i, 0, "step");
        }
        BlockReader input = open(spans);

        assertThat(OversizedTrace.find(List.of(input), MEGABYTE)).isPresent();
        assertThat(OversizedTrace.find(List.of(input), LIMIT)).isEmpty();
    }

    @Test
    void namesTheInputThatIsDamaged() throws IOException {
        MemoryBlock objects = new MemoryBlock();
        BlockMeta meta = write(spans(TRACE, 5, Values.DISTINCT), objects);
        byte[] data = objects.object("data.parquet");
        Arrays.fill(data, 100, data.length - meta.footerSize() - 8, (byte) 7);
        List<BlockReader> inputs = List.of(BlockReader.open(meta, objects));

        assertThatThrownBy(() -> OversizedTrace.find(inputs, LIMIT))
                .isInstanceOfSatisfying(
                        DamagedInputException.class,
                        e -> assertThat(e.block()).isEqualTo(meta.blockId()));
    }

    private static BlockReader block(long trace, int megabytes, Values values) throws IOException {
        return open(spans(trace, megabytes, values));
    }

    /** A trace of few large spans among many small ones, so that averages would hide it. */
    private static TestSpans spans(long trace, int megabytes, Values values) {
        TestSpans spans = new TestSpans();
        for (int i = 1; i <= 10_000; i++) {
            spans.begin(i, 1, 0).name("small").end();
        }
        for (int i = 0; i < 10 * megabytes; i++) {
            String text = "%08d".formatted(values == Values.DISTINCT ? i : 0).repeat(12_500);
            spans.begin(trace, 2 + i, 1).attribute("prompt", text).end();
        }
        return spans;
    }

    private static BlockReader open(TestSpans spans) throws IOException {
        MemoryBlock objects = new MemoryBlock();
        return BlockReader.open(write(spans, objects), objects);
    }

    private static BlockMeta write(TestSpans spans, MemoryBlock to) throws IOException {
        BlockSpec spec = BlockSpec.of(UUID.randomUUID(), "t", BlockVersion.VPARQUET5);
        return BlockWriter.write(spans.columns(), spec, to);
    }
}
