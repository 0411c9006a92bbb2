package io.tempo.app.blocks;

import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.storage.blocks.TenantListing;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * Finds lost blocks: those that are not live, although no live block contains their traces. Blocks
 * that a server is writing or deleting also lack {@code meta.json}, and must not be reported.
 */
record LostBlockFinder(BlockStore store, TenantId tenant, TenantBlocks blocks) {

    /** An upload writes the meta within this time after the other files. */
    private static final Duration MAX_PUBLISH_DELAY = Duration.ofSeconds(5);

    private static final int SAMPLED_TRACES = 16;

    /** Passes each lost block to a consumer, with the reason. */
    void find(BiConsumer<UUID, String> lost) throws IOException {
        TenantListing listing = TenantListing.of(store.objects(), tenant);
        Set<UUID> suspects = listing.having(BlockStore.DATA);
        suspects.removeAll(listing.having(BlockStore.META));
        suspects.removeIf(blocks::isReplaced);
        Set<UUID> compacted = listing.having(BlockStore.COMPACTED_META);
        Set<UUID> published = listing.having(BlockStore.META_COPY);
        Set<UUID> unpublished = new HashSet<>();
        for (UUID id : suspects) {
            if (compacted.contains(id)) {
                Optional<UUID> successor = store.successor(tenant, id);
                // Before a successor is deleted on purpose, the links to it are removed.
                if (successor.isPresent()
                        && !store.hasMeta(tenant, successor.get())
                        && store.has(tenant, id, BlockStore.SUCCESSOR)) {
                    lost.accept(id, "its successor " + successor.get() + " is lost");
                }
            } else if (published.contains(id)) {
                if (lacksMeta(id)) {
                    lost.accept(id, "its meta.json is lost: copy meta.copy.json to that name");
                }
            } else if (store.has(tenant, id, BlockStore.INDEX) && !isCopyOfLiveTraces(id)) {
                unpublished.add(id);
            }
        }
        if (!unpublished.isEmpty()) {
            Uninterruptibles.sleepUninterruptibly(MAX_PUBLISH_DELAY);
        }
        for (UUID id : unpublished) {
            if (lacksMeta(id)) {
                lost.accept(id, "it has no meta.json, and other blocks lack its traces");
            }
        }
    }

    private boolean lacksMeta(UUID id) throws IOException {
        return !store.hasMeta(tenant, id) && store.has(tenant, id, BlockStore.DATA);
    }

    /**
     * Returns whether a block is the output of a compaction, whose {@code meta.json} may come late
     * or never.
     */
    private boolean isCopyOfLiveTraces(UUID id) {
        try {
            ParquetFile file =
                    ParquetFile.open(
                            store.objects().open(BlockStore.key(tenant, id, BlockStore.DATA)), 0);
            LeafData ids = file.read(0, file.schema().leaf("TraceID").ordinal());
            long[] starts =
                    file.read(0, file.schema().leaf("StartTimeUnixNano").ordinal()).numbers();
            for (int row = 0; row < Math.min(SAMPLED_TRACES, ids.valueCount()); row++) {
                if (!isLive(TraceId.fromBytes(ids.strings().get(ids.ids()[row]), 0), starts[row])) {
                    return false;
                }
            }
            return true;
        } catch (IOException | IllegalArgumentException unreadable) {
            return false;
        }
    }

    private boolean isLive(TraceId trace, long startNanos) throws IOException {
        List<BlockMeta> live = blocks.live();
        // A block's time range may exclude spans whose clock was wrong.
        boolean isCovered = live.stream().anyMatch(block -> block.overlaps(startNanos, startNanos));
        for (BlockMeta block : live) {
            if ((!isCovered || block.overlaps(startNanos, startNanos))
                    && store.mayContain(block, trace)
                    && store.open(block).contains(trace)) {
                return true;
            }
        }
        return false;
    }
}
