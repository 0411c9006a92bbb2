package io.tempo.cost;

import io.tempo.core.block.BlockMeta;
import io.tempo.querier.frontend.IndexKit;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the jobs and the bucket reads of requests on generated blocks. The counts repeat only in a
 * {@link Measurement}, where time is simulated and jobs run one at a time.
 */
final class BlockWork {

    private final AtomicInteger jobs = new AtomicInteger();
    private final Figures figures;

    /** Counts for the servers that the kit makes from now on. */
    BlockWork(IndexKit kit, Figures figures) {
        this.figures = figures;
        kit.onJob(_ -> jobs.incrementAndGet());
    }

    /** Indexes a block without adding it to a day file, as for the blocks of the last hours. */
    static void index(IndexKit kit, BlockMeta block) throws IOException {
        kit.indexes.writeBlockIndex(block, 64 << 20, () -> false);
    }

    /** Adds a row with the work since the last one. */
    void record(String row, IndexKit.Server server) {
        figures.put(row, "jobs", jobs.getAndSet(0));
        figures.put(row, "reads", server.reads.take().size());
    }
}
