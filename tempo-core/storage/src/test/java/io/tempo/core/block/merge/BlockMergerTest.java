package io.tempo.core.block.merge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import io.tempo.core.block.DedicatedColumnChooser;
import io.tempo.core.block.merge.BlockMerger.Merged;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.load.LoadShape;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.MemoryBlock;
import io.tempo.core.testing.RandomTraces;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.LongUnaryOperator;

class BlockMergerTest {

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private final MemoryBlock output = new MemoryBlock();

    @Test
    void aSpanThatIsInTwoBlocksIsKeptOnce() throws IOException {
        SpanColumns columns = columns(1);
        BlockReader first = block(columns);
        BlockReader second = block(columns);

        Merged merged = merge(List.of(first, second), null);

        assertThat(merged.joinedTraces()).isEqualTo(first.meta().totalObjects());
        assertThat(merged.meta().totalObjects()).isEqualTo(first.meta().totalObjects());
        assertThat(merged.meta().compactionLevel()).isEqualTo(1);
        assertThat(merged.meta().replaces())
                .containsExactly(first.meta().blockId(), second.meta().blockId());
        assertThat(spans(merged.meta(), output)).isEqualTo(spans(first)).isPositive();
    }

    @Test
    void differentSpansWithOneIdStayInTheOrderOfTheirBlocks() throws IOException {
        BlockReader first = block(Traces.columns(span(2, "first")));
        // Its other trace comes before, so its rows are the first that are needed.
        BlockReader second = block(Traces.columns(span(1, "other"), span(2, "second")));

        Merged merged = merge(List.of(first, second), null);

        SpanColumns trace = BlockReader.open(merged.meta(), output).findTrace(new TraceId(0, 2));
        assertThat(trace.spanCount).isEqualTo(2);
        assertThat(trace.strings.text(trace.spanName[0])).isEqualTo("first");
        assertThat(trace.strings.text(trace.spanName[1])).isEqualTo("second");
    }

    /** A request with one span, which has the trace's number as its id. */
    private static byte[] span(long trace, String name) {
        Span.Builder span =
                Span.newBuilder()
                        .setTraceId(Traces.hex("%032x".formatted(trace)))
                        .setSpanId(Traces.spanId(trace))
                        .setName(name);
        return ExportTraceServiceRequest.newBuilder()
                .addResourceSpans(
                        ResourceSpans.newBuilder()
                                .addScopeSpans(ScopeSpans.newBuilder().addSpans(span)))
                .build()
                .toByteArray();
    }

    @Test
    void spansThatGoIntoOtherColumnsAreAssembledWithinTheMemory() throws IOException {
        LoadShape load = new LoadShape(1);
        byte[][] requests = new byte[8][];
        Arrays.setAll(requests, i -> load.request(i, NOW.getEpochSecond() * 1_000_000_000));
        SpanColumns columns = Traces.columns(requests);
        BlockSpec spec = BlockSpec.of(UUID.randomUUID(), "tenant", BlockVersion.VPARQUET5);
        BlockSpec chosen =
                spec.withDedicatedColumns(new DedicatedColumnChooser().of(spec.version(), columns));
        MemoryBlock objects = new MemoryBlock();
        BlockMeta input = BlockWriter.write(columns, chosen, objects);
        BlockLineage lineage = BlockLineage.of(List.of(input));
        long memoryBytes = 1 << 20;

        BlockMeta meta =
                new BlockMerger(
                                spec.withLineage(lineage),
                                null,
                                s -> new BlockWriter(s, output),
                                _ -> memoryBytes)
                        .merge(List.of(BlockReader.open(input, objects)))
                        .meta();

        BlockReader merged = BlockReader.open(meta, output);
        assertThat(spans(merged)).isEqualTo(columns.spanCount);
        for (int group = 0; group < merged.rowGroupCount(); group++) {
            // Their columns alone take 300 bytes a span.
            assertThat(merged.table(group).spanCount() * 300L).isLessThan(memoryBytes);
        }
    }

    @Test
    void theMergedBlockIsNotPublished() throws IOException {
        merge(List.of(block(columns(1)), block(columns(2))), null);

        assertThat(output.objects())
                .containsKeys("data.parquet", "bloom-0", "index")
                .doesNotContainKey("meta.json");
    }

    @Test
    void thereIsNoBlockIfNoTraceStays() throws IOException {
        BlockReader input = block(columns(1));

        Merged merged = merge(List.of(input), table -> all(table.traceCount()));

        assertThat(merged.meta()).isNull();
        assertThat(merged.droppedTraces()).isEqualTo(input.meta().totalObjects());
        assertThat(output.objects()).isEmpty();
    }

    @Test
    void copiesRowGroupsThatTheFilterLeavesAlone() throws IOException {
        SpanColumns columns = columns(4);
        MemoryBlock objects = new MemoryBlock();
        BlockSpec spec =
                TestBlocks.withRowGroupBytes(
                        BlockSpec.of(UUID.randomUUID(), "t", BlockVersion.VPARQUET5), 500);
        BlockReader input = BlockReader.open(BlockWriter.write(columns, spec, objects), objects);
        assertThat(input.rowGroupCount()).isGreaterThan(2);
        TraceId first = input.table(0).traceId(0);

        Merged merged = merge(List.of(input), table -> only(table, first));

        assertThat(merged.droppedTraces()).isEqualTo(1);
        BlockReader result = BlockReader.open(merged.meta(), output);
        assertThat(result.findTrace(first)).isNull();
        // Merged ones would all fit into one.
        int gone = input.rows(0) > 1 ? 0 : 1;
        assertThat(result.rowGroupCount()).isEqualTo(input.rowGroupCount() - gone);
        assertThat(result.rows(result.rowGroupCount() - 1))
                .isEqualTo(input.rows(input.rowGroupCount() - 1));
    }

    private static BitSet only(TraceTable table, TraceId id) {
        BitSet found = new BitSet();
        for (int t = 0; t < table.traceCount(); t++) {
            found.set(t, table.traceId(t).equals(id));
        }
        return found;
    }

    @Test
    void namesTheInputThatIsDamaged() throws IOException {
        BlockReader good = block(columns(1));
        MemoryBlock objects = new MemoryBlock();
        BlockMeta meta = write(columns(2), objects);
        byte[] data = objects.object("data.parquet");
        Arrays.fill(data, 100, data.length - meta.footerSize() - 8, (byte) 7);
        BlockReader damaged = BlockReader.open(meta, objects);

        assertThatThrownBy(() -> merge(List.of(good, damaged), null))
                .isInstanceOfSatisfying(
                        DamagedInputException.class,
                        e -> assertThat(e.block()).isEqualTo(meta.blockId()))
                .hasMessageContaining(meta.blockId().toString());
    }

    @Test
    void endsWhenItIsInterrupted() throws IOException {
        List<BlockReader> inputs = List.of(block(columns(1)));
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> merge(inputs, null)).isInstanceOf(InterruptedIOException.class);
    }

    @Test
    void keepsOnlyTheMemoryThatARowGroupNeedsAndEndsWithinItWhenInterrupted() throws IOException {
        List<BlockReader> inputs = List.of(block(columns(1)), block(columns(2)));
        List<BlockMeta> metas = inputs.stream().map(BlockReader::meta).toList();
        BlockSpec spec =
                BlockSpec.of(UUID.randomUUID(), "t", BlockVersion.VPARQUET5)
                        .withLineage(BlockLineage.of(metas));
        LongUnaryOperator revoking =
                wanted -> {
                    if (wanted < BlockMerger.DEFAULT_MEMORY_BYTES) {
                        Thread.currentThread().interrupt();
                    }
                    return wanted;
                };
        BlockMerger merger = new BlockMerger(spec, null, s -> new BlockWriter(s, output), revoking);

        assertThatThrownBy(() -> merger.merge(inputs)).isInstanceOf(InterruptedIOException.class);
    }

    private Merged merge(List<BlockReader> inputs, DropFilter filter) throws IOException {
        List<BlockMeta> metas = inputs.stream().map(BlockReader::meta).toList();
        BlockSpec spec =
                BlockSpec.of(UUID.randomUUID(), "t", BlockVersion.VPARQUET5)
                        .withLineage(BlockLineage.of(metas));
        return new BlockMerger(spec, filter, s -> new BlockWriter(s, output)).merge(inputs);
    }

    private static BitSet all(int count) {
        BitSet all = new BitSet();
        all.set(0, count);
        return all;
    }

    @Test
    void rowGroupsEndEarlyIfNamesNeverRepeat() throws IOException {
        List<BlockReader> inputs = new ArrayList<>();
        for (int block = 0; block < 2; block++) {
            TestSpans spans = new TestSpans();
            spans.service("shop");
            for (int span = 0; span < 120_000; span++) {
                long trace = 1 + 2L * (span / 100) + block;
                spans.span(trace, span + 1, 0, "GET /" + block + "/" + span);
            }
            inputs.add(block(spans.columns()));
        }

        BlockMeta merged = merge(inputs, null).meta();

        assertThat(inputs.getFirst().rowGroupCount()).isEqualTo(2);
        assertThat(merged.totalRecords()).isEqualTo(3);
        assertThat(spans(merged, output)).isEqualTo(240_000);
    }

    @Test
    void namesThatRepeatInAllInputsDoNotEndARowGroup() throws IOException {
        List<BlockReader> inputs = new ArrayList<>();
        for (int block = 0; block < 24; block++) {
            TestSpans spans = new TestSpans();
            spans.service("shop");
            Random routes = new Random(1);
            for (int span = 0; span < 5_000; span++) {
                long trace = 1 + 24L * (span / 100) + block;
                spans.span(trace, span + 1, 0, "GET /" + routes.nextLong());
            }
            inputs.add(block(spans.columns()));
        }

        BlockMeta merged = merge(inputs, null).meta();

        assertThat(merged.totalRecords()).isOne();
        assertThat(spans(merged, output)).isEqualTo(120_000);
    }

    private static SpanColumns columns(long seed) {
        RandomTraces traces = new RandomTraces(new Random(seed));
        List<byte[]> requests = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            requests.add(traces.request().toByteArray());
        }
        return Traces.columns(requests.toArray(byte[][]::new));
    }

    private static BlockReader block(SpanColumns columns) throws IOException {
        MemoryBlock objects = new MemoryBlock();
        return BlockReader.open(write(columns, objects), objects);
    }

    private static BlockMeta write(SpanColumns columns, MemoryBlock to) throws IOException {
        BlockSpec spec = BlockSpec.of(UUID.randomUUID(), "t", BlockVersion.VPARQUET5);
        return BlockWriter.write(columns, spec, to);
    }

    private static int spans(BlockMeta meta, MemoryBlock objects) throws IOException {
        return spans(BlockReader.open(meta, objects));
    }

    private static int spans(BlockReader reader) throws IOException {
        int spans = 0;
        for (int g = 0; g < reader.rowGroupCount(); g++) {
            spans += reader.readRows(g, 0, reader.rows(g)).spanCount;
        }
        return spans;
    }
}
