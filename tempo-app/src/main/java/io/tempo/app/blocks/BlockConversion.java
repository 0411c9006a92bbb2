package io.tempo.app.blocks;

import io.tempo.app.terminal.CommandFailedException;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVerifier;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.config.BlockConfig;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.List;
import java.util.UUID;

/**
 * Rewrites blocks. A block is replaced only after the new one was verified. It stays readable,
 * marked as compacted, until retention deletes it.
 */
final class BlockConversion {

    private final BlockStore store;
    private final BlockConfig config;
    private final BlockVersion version;
    private final List<DedicatedColumn> columns;

    /**
     * @param config the sizes of row groups and bloom filters
     * @param version the format version of the new blocks; null to keep each block's own
     * @param columns the dedicated columns of the new blocks; null to keep each block's own
     */
    BlockConversion(
            BlockStore store,
            BlockConfig config,
            BlockVersion version,
            List<DedicatedColumn> columns) {
        this.store = store;
        this.config = config;
        this.version = version;
        this.columns = columns;
    }

    /** Writes a block to another storage. */
    BlockMeta copy(StoredBlock block, BlockStore to) throws IOException, CommandFailedException {
        BlockMeta written = write(block, to);
        to.publish(written);
        return written;
    }

    /** Rewrites a block within its store, replacing the original. */
    BlockMeta replace(StoredBlock block) throws IOException, CommandFailedException {
        if (store.has(block.tenant(), block.id(), BlockStore.NO_COMPACT_FLAG)) {
            throw new CommandFailedException(
                    "%s is still being written, it has a %s: try again later"
                            .formatted(block, BlockStore.NO_COMPACT_FLAG));
        }
        BlockMeta written = write(block, store);
        try {
            List<String> damage = BlockVerifier.run(written, store.source(written));
            if (!damage.isEmpty()) {
                throw new IOException("the new block is damaged: " + damage.getFirst());
            }
            // A concurrent compaction has already copied the block's traces.
            if (!store.has(block.tenant(), block.id(), BlockStore.META)) {
                throw new NoSuchObjectException(block + "/" + BlockStore.META);
            }
        } catch (IOException e) {
            store.delete(block.tenant(), written.blockId());
            throw new CommandFailedException(
                    "%s was not replaced: %s"
                            .formatted(
                                    block,
                                    e instanceof NoSuchObjectException
                                            ? "another process compacted or deleted it"
                                            : e.getMessage()),
                    e);
        }
        // From here on the new block is never deleted: a server may already rely on it, even if a
        // request seems to fail.
        store.publish(written);
        try {
            store.markCompacted(block.tenant(), block.id());
        } catch (NoSuchObjectException e) {
            // A backend-scheduler has seen the new block and marked the old one.
        }
        return written;
    }

    /** Writes all objects of the new block except {@code meta.json}. */
    private BlockMeta write(StoredBlock block, BlockStore to)
            throws IOException, CommandFailedException {
        BlockMeta meta = block.meta(store);
        UUID id = UUID.randomUUID();
        BlockMerger merger =
                new BlockMerger(
                        spec(meta, id),
                        null,
                        to::create,
                        _ -> Runtime.getRuntime().maxMemory() / 4);
        BlockMeta written = null;
        try {
            written = merger.merge(List.of(store.open(meta))).meta();
        } finally {
            if (written == null) {
                to.delete(block.tenant(), id);
            }
        }
        if (written == null) {
            throw new CommandFailedException(block + " has no traces");
        }
        return written;
    }

    private BlockSpec spec(BlockMeta meta, UUID id) {
        BlockVersion own = meta.version();
        BlockVersion kept = own != null && own.isWritable() ? own : BlockVersion.VPARQUET5;
        return new BlockSpec(
                        id,
                        meta.tenantId(),
                        version == null ? kept : version,
                        columns == null ? meta.dedicatedColumns() : columns,
                        config.bloomFilterFalsePositive(),
                        config.bloomFilterShardSizeBytes(),
                        config.parquetRowGroupSizeBytes(),
                        meta.compactionLevel(),
                        null,
                        null)
                .withLineage(BlockLineage.of(List.of(meta)));
    }
}
