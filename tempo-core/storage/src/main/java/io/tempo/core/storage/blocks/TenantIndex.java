package io.tempo.core.storage.blocks;

import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * A tenant's list of blocks, which one process stores so that the others need not list the bucket.
 *
 * @param createdAt when it was written
 * @param damaged why blocks are left out, one text each; only the protobuf form has these
 * @param noCompact the live blocks with a {@value BlockStore#NO_COMPACT_FLAG}. It is written for
 *     Tempo's scheduler, and not read: ours looks for the flags itself
 */
public record TenantIndex(
        Instant createdAt, TenantBlocks blocks, List<String> damaged, List<UUID> noCompact) {

    public TenantIndex {
        damaged = List.copyOf(damaged);
        noCompact = List.copyOf(noCompact);
    }

    /** Creates the index of a complete block list. */
    public TenantIndex(Instant createdAt, TenantBlocks blocks) {
        this(createdAt, blocks, List.of(), List.of());
    }
}
