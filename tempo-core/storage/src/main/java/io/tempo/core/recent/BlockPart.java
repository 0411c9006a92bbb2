package io.tempo.core.recent;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.UUID;

/**
 * A finished block on the local disk, readable until the view is closed.
 *
 * @param store has the block's files, and caches its footer and bloom filter within a budget
 * @param copied whether the block had been copied to object storage, and this process' list of
 *     blocks knew it, when the view was opened
 */
public record BlockPart(BlockStore store, BlockMeta meta, boolean copied) implements RecentPart {

    /**
     * Opens the block; reads its footer unless that is cached.
     *
     * @throws IOException naming the block, if it cannot be read or is damaged
     */
    public BlockReader reader() throws IOException {
        return store.open(meta);
    }

    /** The number of row groups. It is exact, because a live-store wrote the meta. */
    public int rowGroupCount() {
        return meta.totalRecords();
    }

    @Override
    public UUID blockId() {
        return meta().blockId();
    }

    @Override
    public boolean hasPossibleDuplicates() {
        return meta.hasPossibleDuplicates();
    }

    @Override
    public long startNanos() {
        return meta().startNanos();
    }

    @Override
    public long endNanos() {
        return meta().endNanos();
    }
}
