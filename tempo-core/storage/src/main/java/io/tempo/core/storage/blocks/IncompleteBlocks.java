package io.tempo.core.storage.blocks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Finds merged or rewritten blocks whose data file is absent or has the wrong size, and whose
 * inputs can all be restored. Deleting such a block loses no span: its inputs are then {@linkplain
 * StrandedBlocks stranded}, and the scheduler restores them. Thread-safe.
 */
public final class IncompleteBlocks {

    private final BlockStore store;
    private final TenantId tenant;

    public IncompleteBlocks(BlockStore store, TenantId tenant) {
        this.store = store;
        this.tenant = tenant;
    }

    /**
     * The live blocks that look incomplete in a listing and may still have their inputs. Sends no
     * request. A listing is no proof, so check each with {@link #canBeWithdrawn}.
     */
    public static List<UUID> suspects(TenantListing listing, TenantBlocks blocks) {
        return blocks.live().stream()
                .filter(meta -> !meta.replaces().isEmpty())
                .filter(meta -> listing.dataSize(meta.blockId()) != meta.size())
                .filter(meta ->
                        meta.replaces().stream()
                                .anyMatch(input -> listing.has(input, BlockStore.SUCCESSOR)))
                .map(BlockMeta::blockId)
                .toList();
    }

    /**
     * Whether a live block is incomplete, and every block that it replaces is either a complete
     * input or an ancestor of one. False if a meta is missing or damaged.
     *
     * @throws IOException if a request fails, which says nothing about the block
     */
    public boolean canBeWithdrawn(UUID block) throws IOException {
        try {
            // Block lists drop deleted blocks from "replaces", so only the stored meta shows them.
            BlockMeta merged = store.meta(tenant, block);
            if (merged.replaces().isEmpty() || merged.size() <= 0 || store.hasAllData(merged)) {
                return false;
            }
            Set<UUID> covered = new HashSet<>();
            for (UUID id : merged.replaces()) {
                if (store.successor(tenant, id).equals(Optional.of(block))) {
                    BlockMeta input = store.compactedMeta(tenant, id);
                    // An input that is not fully marked would be live without waiting for
                    // redactions.
                    if (!store.hasAllData(input) || store.has(tenant, id, BlockStore.META)) {
                        return false;
                    }
                    covered.add(id);
                    covered.addAll(input.replaces());
                }
            }
            return covered.containsAll(merged.replaces());
        } catch (NoSuchObjectException | DamagedBlockException unproven) {
            return false;
        }
    }
}
