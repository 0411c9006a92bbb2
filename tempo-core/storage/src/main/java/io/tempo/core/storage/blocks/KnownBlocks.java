package io.tempo.core.storage.blocks;

import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * A snapshot of a tenant's known blocks, with the reasons why it may be incomplete.
 *
 * @param blocks the blocks that are known
 * @param missing what answers from these blocks are without, one text each: blocks that a poll
 *     found but could not take in, because their meta is damaged or they are {@linkplain
 *     StrandedBlocks stranded}, spans that are in two blocks, and blocks that may be there unknown,
 *     because the last poll that found out is too long ago
 * @param longCompacted the blocks that the last three polls have all found compacted and without a
 *     successor. Unlike the time of compaction, this does not depend on any clock
 */
public record KnownBlocks(TenantBlocks blocks, List<String> missing, Set<UUID> longCompacted) {

    /** Blocks that were not polled before. */
    public KnownBlocks(TenantBlocks blocks, List<String> missing) {
        this(blocks, missing, Set.of());
    }

    public KnownBlocks {
        missing = List.copyOf(missing);
    }
}
