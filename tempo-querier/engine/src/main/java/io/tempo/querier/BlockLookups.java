package io.tempo.querier;

import com.google.common.collect.Lists;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.TraceLocation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the blocks that have some trace ids. It reads the Bloom filters and the pages of ids in
 * parallel, because each takes a request to the bucket. Thread-safe.
 */
record BlockLookups(BlockStore store) {

    private static final int PARALLEL_READS = 32;

    /** The usual size of a filter's shard. */
    private static final long SHARD_BYTES = 100 << 10;

    /**
     * The result of looking up traces in blocks.
     *
     * @param sources in the order of the blocks
     * @param unknown blocks that could not be asked
     */
    record Found(List<TraceLocation> sources, List<BlockMeta> unknown) {

        boolean mayHaveAny(BlockMeta block) {
            return unknown.contains(block)
                    || sources.stream().anyMatch(source -> source.block().equals(block.blockId()));
        }
    }

    /** A batch of adjacent trace ids, which are likely to be on the same pages. */
    private record Probe(BlockMeta block, List<TraceId> ids) {}

    Found find(List<BlockMeta> blocks, List<TraceId> ids, JobResources job) {
        List<Probe> probes = new ArrayList<>();
        int idsPerProbe = Math.max(1, Math.ceilDiv(ids.size(), PARALLEL_READS));
        for (List<TraceId> some : Lists.partition(ids.stream().sorted().toList(), idsPerProbe)) {
            blocks.forEach(block -> probes.add(new Probe(block, some)));
        }
        Set<TraceLocation> found = ConcurrentHashMap.newKeySet();
        Set<UUID> failed = ConcurrentHashMap.newKeySet();
        try {
            int reads = Math.min(PARALLEL_READS, probes.size());
            // About one block is opened for each id.
            long footerBytes = blocks.stream().mapToLong(BlockMeta::footerSize).max().orElse(0);
            job.begin(
                    MemoryCategory.LOOKUP,
                    SHARD_BYTES * reads + footerBytes * Math.min(reads, ids.size()));
            Concurrently.forEach(
                    probes,
                    PARALLEL_READS,
                    probe -> {
                        UUID block = probe.block.blockId();
                        if (failed.contains(block) || job.isCancelled() || !ask(probe, found)) {
                            failed.add(block);
                        }
                    });
        } catch (IOException interrupted) {
            return new Found(List.of(), blocks);
        } finally {
            job.end();
        }
        return new Found(
                blocks.stream()
                        .map(BlockMeta::blockId)
                        .filter(block -> !failed.contains(block))
                        .flatMap(block -> ids.stream().map(id -> new TraceLocation(id, block)))
                        .filter(found::contains)
                        .toList(),
                blocks.stream().filter(block -> failed.contains(block.blockId())).toList());
    }

    private boolean ask(Probe probe, Set<TraceLocation> found) {
        try {
            for (TraceId id : probe.ids) {
                if (store.mayContain(probe.block, id) && store.open(probe.block).contains(id)) {
                    found.add(new TraceLocation(id, probe.block.blockId()));
                }
            }
            return true;
        } catch (IOException | UncheckedIOException e) {
            // The job asks this block again, and reports the error.
            return false;
        }
    }
}
