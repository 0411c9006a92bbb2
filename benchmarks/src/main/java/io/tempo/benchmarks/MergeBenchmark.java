package io.tempo.benchmarks;

import com.sun.management.OperatingSystemMXBean;

import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.block.merge.BlockMerger.Merged;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The cost of merging the blocks of a directory that {@link StoredBlocks} made.
 *
 * <p>{@code java -Xmx512m -cp benchmarks.jar io.tempo.benchmarks.MergeBenchmark DIRECTORY [ROUNDS
 * [BLOCKS]]} merges the first {@code BLOCKS} of them (all) in each round, and throws the result
 * away.
 */
final class MergeBenchmark {

    private MergeBenchmark() {}

    public static void main(String[] args) throws IOException {
        if (args.length < 1 || args.length > 3) {
            System.err.println("expected: DIRECTORY [ROUNDS [BLOCKS]]");
            System.exit(2);
        }
        int rounds = args.length > 1 ? Integer.parseInt(args[1]) : 2;
        int blocks = args.length > 2 ? Integer.parseInt(args[2]) : Integer.MAX_VALUE;
        for (int round = 0; round < rounds; round++) {
            BlockStore store = StoredBlocks.open(Path.of(args[0]), new ReadCount());
            List<BlockMeta> metas = StoredBlocks.metas(store);
            merge(store, metas.subList(0, Math.min(blocks, metas.size())));
        }
    }

    private static void merge(BlockStore store, List<BlockMeta> metas) throws IOException {
        var process = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long cpu = process.getProcessCpuTime();
        long ownCpu = threads.getCurrentThreadCpuTime();
        long wall = System.nanoTime();
        List<BlockReader> inputs = new ArrayList<>();
        long before = 0;
        for (BlockMeta meta : metas) {
            inputs.add(BlockReader.open(meta, store.source(meta), new ColumnCache(1 << 20)));
            before += meta.size();
        }
        BlockSpec spec =
                BlockSpec.of(UUID.randomUUID(), "single-tenant", BlockVersion.VPARQUET5)
                        .withDedicatedColumns(metas.getFirst().dedicatedColumns())
                        .withLineage(BlockLineage.of(metas, Instant.now(), Duration.ofDays(1)));
        BlockMerger.Output output =
                s -> new BlockWriter(s, name -> OutputStream.nullOutputStream());
        Merged merged = new BlockMerger(spec, null, output).merge(inputs);
        double cpuSeconds = (process.getProcessCpuTime() - cpu) / 1e9;
        double ownCpuSeconds = (threads.getCurrentThreadCpuTime() - ownCpu) / 1e9;
        double seconds = (System.nanoTime() - wall) / 1e9;
        double millionSpans = spans(inputs) / 1e6;
        System.out.printf(
                "%d blocks, %.1f million spans, %d joined traces: %.2f CPU s a million spans (%.2f"
                        + " without JIT and GC), %.1f s, %.1f bytes a span (%.1f before), %d row"
                        + " groups%n",
                metas.size(),
                millionSpans,
                merged.joinedTraces(),
                cpuSeconds / millionSpans,
                ownCpuSeconds / millionSpans,
                seconds,
                merged.meta().size() / 1e6 / millionSpans,
                before / 1e6 / millionSpans,
                merged.meta().totalRecords());
    }

    private static long spans(List<BlockReader> inputs) throws IOException {
        long spans = 0;
        for (BlockReader input : inputs) {
            for (int group = 0; group < input.rowGroupCount(); group++) {
                spans += input.table(group).spanCount();
            }
        }
        return spans;
    }
}
