package io.tempo.integration;

import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Compacts the blocks of a running Tempo as another process on the same store would, and deletes
 * the inputs much sooner than usual, while a test runs queries.
 */
public final class BlockMerges implements AutoCloseable {

    private static final TenantId TENANT = TenantId.SINGLE_TENANT;
    private static final int MAX_INPUTS = 5;

    private final BlockStore store;
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final List<UUID> marked = new ArrayList<>();
    private int merged;

    /**
     * @param objects Tempo's object store; closed with this
     */
    public BlockMerges(ObjectStore objects) {
        store = new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
    }

    /** The queries of a test; fails if an answer is wrong. */
    public interface Questions {
        void ask() throws Exception;
    }

    /**
     * Merges some blocks and deletes the inputs of earlier merges, and runs the queries meanwhile,
     * at least once. A query may overlap the end of one round, never of several.
     */
    public void whileAsking(Questions questions) throws Exception {
        Future<?> round =
                thread.submit(() -> {
                    merge();
                    return null;
                });
        do {
            questions.ask();
        } while (!round.isDone());
        round.get();
        questions.ask();
    }

    /** How many blocks of received data have been merged until now. */
    public int merged() {
        return merged;
    }

    private void merge() throws IOException {
        for (UUID block : marked) {
            store.delete(TENANT, block);
        }
        marked.clear();
        List<BlockMeta> inputs = inputs();
        if (inputs.isEmpty()) {
            return;
        }
        List<BlockReader> readers = new ArrayList<>();
        for (BlockMeta input : inputs) {
            readers.add(store.open(input));
        }
        BlockSpec spec =
                BlockSpec.of(UUID.randomUUID(), TENANT.value(), inputs.getFirst().version())
                        .withLineage(BlockLineage.of(inputs));
        store.publish(new BlockMerger(spec, null, store::create).merge(readers).meta());
        for (BlockMeta input : inputs) {
            store.markCompacted(TENANT, input.blockId());
            marked.add(input.blockId());
            merged += input.compactionLevel() == 0 ? 1 : 0;
        }
    }

    /** New blocks first. */
    private List<BlockMeta> inputs() throws IOException {
        List<BlockMeta> metas = new ArrayList<>();
        for (UUID block : store.list(TENANT).live()) {
            if (!store.has(TENANT, block, BlockStore.NO_COMPACT_FLAG)) {
                metas.add(store.meta(TENANT, block));
            }
        }
        metas.sort((a, b) -> Integer.compare(a.compactionLevel(), b.compactionLevel()));
        return metas.subList(0, Math.min(MAX_INPUTS, metas.size()));
    }

    @Override
    public void close() {
        thread.close();
        store.close();
    }
}
