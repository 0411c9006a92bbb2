package io.tempo.querier;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.memory.Purpose;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.Task;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Asks the bloom filters of a job's blocks with parallel requests. Thread-safe. */
record BloomLookups(BlockStore store) {

    private static final int PARALLEL_READS = 32;

    /** The usual size of a filter's shard. */
    private static final long SHARD_BYTES = 100 << 10;

    /** The blocks that may have a trace of the task, or whose filter could not be read. */
    List<BlockMeta> candidates(List<BlockMeta> blocks, Task.OfTraces<?> task, JobResources job) {
        List<TraceId> ids =
                switch (task) {
                    case Task.FindTraces find -> find.ids();
                    case Task.ReadTrace read -> List.of(read.id());
                    case Task.ReadOutline read -> List.of(read.id());
                };
        Set<UUID> excluded = ConcurrentHashMap.newKeySet();
        try {
            job.begin(Purpose.LOOKUP, SHARD_BYTES * Math.min(PARALLEL_READS, blocks.size()));
            Concurrently.forEach(
                    blocks,
                    PARALLEL_READS,
                    block -> {
                        if (!job.isCancelled() && !mayHaveAny(block, ids)) {
                            excluded.add(block.blockId());
                        }
                    });
        } catch (IOException e) {
            // Such a block stays a candidate: the job asks it again, and reports the error.
        } finally {
            job.end();
        }
        return blocks.stream().filter(block -> !excluded.contains(block.blockId())).toList();
    }

    private boolean mayHaveAny(BlockMeta block, List<TraceId> ids) throws IOException {
        for (TraceId id : ids) {
            if (store.mayContain(block, id)) {
                return true;
            }
        }
        return false;
    }
}
