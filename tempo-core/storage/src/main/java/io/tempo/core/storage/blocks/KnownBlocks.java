package io.tempo.core.storage.blocks;

import java.util.List;

/**
 * What is known of a tenant's blocks at one moment.
 *
 * @param blocks those that are known
 * @param missing what answers from these blocks are without, one text each: blocks that a poll
 *     found but could not take in, because their meta is damaged or they are {@linkplain
 *     StrandedBlocks stranded}, spans that are in two blocks, and blocks that may be there
 *     unknown, because the last poll that found out is too long ago
 */
public record KnownBlocks(TenantBlocks blocks, List<String> missing) {

    public KnownBlocks {
        missing = List.copyOf(missing);
    }
}
