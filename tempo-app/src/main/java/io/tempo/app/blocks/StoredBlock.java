package io.tempo.app.blocks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.UUID;

/**
 * Identifies one block in object storage, by tenant and ID.
 *
 * @param compacted whether other blocks have replaced it
 */
record StoredBlock(TenantId tenant, UUID id, boolean compacted) {

    /**
     * Reads the block's metadata.
     *
     * @throws IOException naming the object, if it cannot be read or is damaged
     */
    BlockMeta meta(BlockStore store) throws IOException {
        if (!compacted) {
            try {
                return store.meta(tenant, id);
            } catch (NoSuchObjectException replacedMeanwhile) {
                // The block was compacted after the listing.
            }
        }
        return store.compactedMeta(tenant, id);
    }

    /**
     * Returns whether a server has deleted the block since the listing. Deletion removes the
     * metadata first.
     */
    boolean isDeleted(BlockStore store) throws IOException {
        return !store.hasMeta(tenant, id);
    }

    /** Returns the block's folder, as it appears in error messages. */
    @Override
    public String toString() {
        return tenant.value() + "/" + id;
    }
}
