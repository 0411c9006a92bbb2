package io.tempo.querier;

import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.JobRunner;

import java.util.List;

/** Queriers outside of a server. */
public final class TestQueriers {

    private TestQueriers() {}

    public static Querier of(BlockStore store) {
        return of(store, Querier.NO_PARTITIONS);
    }

    public static Querier of(BlockStore store, JobRunner partitions) {
        return new Querier(
                store,
                partitions,
                scheduler(),
                new IndexStore(store, 1 << 20, List.of(new FactsPart())),
                false);
    }

    /** It has half of the heap, and any number of processors. */
    public static ScanScheduler scheduler() {
        long bytes = Runtime.getRuntime().maxMemory() / 2;
        return new ScanScheduler(
                new MemoryPool(bytes, 0, new CompositeMeterRegistry()), Integer.MAX_VALUE);
    }
}
