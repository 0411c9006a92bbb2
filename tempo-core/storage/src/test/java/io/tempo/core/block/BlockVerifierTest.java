package io.tempo.core.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.load.LoadShape;
import io.tempo.core.model.HashRange;
import io.tempo.core.parquet.FileSummary;
import io.tempo.core.testing.GoldenTraces;
import io.tempo.core.testing.MemoryBlock;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

class BlockVerifierTest {

    private static final String GOLDEN = "single-tenant/ca1b6b2a-615d-48c8-a951-f6b51b5d1924/";

    @ParameterizedTest
    @ValueSource(strings = {"vParquet4", "vParquet5"})
    void findsNothingInABlockOfTempo(String version) throws IOException {
        assertThat(check(MemoryBlock.golden(version))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"VPARQUET4", "VPARQUET5"})
    void findsNothingInABlockOfOurs(BlockVersion version) throws IOException {
        assertThat(check(severalRowGroups(version))).isEmpty();
    }

    @Test
    void namesEachDamagedColumn() throws IOException {
        MemoryBlock block = MemoryBlock.golden("vParquet5");
        byte[] data = block.object("data.parquet");
        FileSummary file = FileSummary.read(block.data(), 0);
        long start = 4;
        for (FileSummary.Column column : file.columns()) {
            String path = column.leaf().path();
            if (path.equals("rs.ss.Spans.Name") || path.equals("rs.ss.Spans.NestedSetLeft")) {
                // The header of the column's first page.
                Arrays.fill(data, (int) start, (int) start + 8, (byte) 0x7f);
            }
            start += column.bytes();
        }
        block.put("data.parquet", data);

        assertThat(check(block))
                .satisfiesExactly(
                        damage ->
                                assertThat(damage)
                                        .startsWith(GOLDEN + "data.parquet: row group 0, column")
                                        .contains(" rs.ss.Spans.NestedSetLeft,"),
                        damage -> assertThat(damage).contains(" rs.ss.Spans.Name,"));
    }

    @Test
    void namesObjectsThatAreMissingOrOfAnotherBlock() throws IOException {
        MemoryBlock block = MemoryBlock.golden("vParquet5");
        MemoryBlock other = new MemoryBlock();
        BlockWriter.write(
                Traces.columns(new LoadShape(1).request(0, 1)),
                BlockSpec.of(UUID.randomUUID(), "t", BlockVersion.VPARQUET5),
                other);
        block.put("index", other.object("index"));
        block.put("bloom-0", other.object("bloom-0"));
        assertThat(check(block))
                .satisfiesExactlyInAnyOrder(
                        damage -> assertThat(damage).startsWith(GOLDEN + "index: "),
                        damage -> assertThat(damage).startsWith(GOLDEN + "bloom-*: "));

        block.remove("index");
        block.remove("bloom-0");
        assertThat(check(block))
                .satisfiesExactlyInAnyOrder(
                        damage -> assertThat(damage).contains(GOLDEN + "index"),
                        damage -> assertThat(damage).contains(GOLDEN + "bloom-0"));
    }

    @Test
    void comparesTheMetaWithTheFile() throws IOException {
        MemoryBlock block = MemoryBlock.golden("vParquet5");
        String meta = new String(block.object("meta.json"), StandardCharsets.UTF_8);
        String wrong =
                meta.replace("\"totalObjects\":320", "\"totalObjects\":321")
                        .replace("\"totalRecords\":1", "\"totalRecords\":0")
                        .replace("\"bloomShards\":1", "\"bloomShards\":2000000000");
        block.put("meta.json", wrong.getBytes(StandardCharsets.UTF_8));
        assertThat(check(block))
                .hasSizeLessThan(20)
                .contains(
                        GOLDEN + "meta.json: says 321 traces, data.parquet has 320",
                        GOLDEN + "meta.json: says 0 row groups, data.parquet has 1");
    }

    @Test
    void reportsTracesOutsideTheHashRange() throws IOException {
        MemoryBlock block = severalRowGroups(BlockVersion.VPARQUET5);
        BlockMeta meta = BlockMetaJson.read(block.object("meta.json"), "meta.json");
        HashRange range = meta.hashRange();
        assertThat(BlockVerifier.run(meta, block)).isEmpty();

        HashRange narrower = new HashRange(range.seed(), range.min() + 1, range.max() - 1);
        assertThat(BlockVerifier.run(meta.withHashRange(narrower), block))
                .singleElement()
                .asString()
                .contains("meta.json: 2 traces are outside its hashRange " + narrower.toText())
                .contains("index.pb.zst");
    }

    @Test
    void saysThatAFileIsCut() throws IOException {
        MemoryBlock block = MemoryBlock.golden("vParquet5");
        block.put("data.parquet", Arrays.copyOf(block.object("data.parquet"), 1000));
        assertThat(check(block))
                .singleElement()
                .asString()
                .startsWith(GOLDEN + "data.parquet: has 1000 bytes");
    }

    @Test
    void endsWhenItIsInterrupted() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> check(MemoryBlock.golden("vParquet5")))
                .isInstanceOf(InterruptedIOException.class);
    }

    private static List<String> check(MemoryBlock block) throws IOException {
        return BlockVerifier.run(BlockMetaJson.read(block.object("meta.json"), "meta.json"), block);
    }

    private static MemoryBlock severalRowGroups(BlockVersion version) throws IOException {
        MemoryBlock block = new MemoryBlock();
        BlockMeta meta =
                BlockWriter.write(
                        Traces.columns(
                                GoldenTraces.requests().stream()
                                        .map(request -> request.toByteArray())
                                        .toArray(byte[][]::new)),
                        TestBlocks.withRowGroupBytes(
                                BlockSpec.of(UUID.randomUUID(), "t", version), 100_000),
                        block);
        assertThat(meta.totalRecords()).isGreaterThan(2);
        return block;
    }
}
