package io.tempo.core.storage.blocks;

import java.time.Instant;
import java.util.List;

/**
 * A tenant's list of blocks as one process wrote it for the others.
 *
 * @param createdAt when it was written
 * @param damaged why blocks are left out, one text each; only the protobuf form has these
 */
public record TenantIndex(Instant createdAt, TenantBlocks blocks, List<String> damaged) {

    public TenantIndex {
        damaged = List.copyOf(damaged);
    }

    /** A complete list. */
    public TenantIndex(Instant createdAt, TenantBlocks blocks) {
        this(createdAt, blocks, List.of());
    }
}
