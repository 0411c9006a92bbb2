package io.tempo.core.block;

import java.util.UUID;

/**
 * The cache key of a block. The ID alone is not enough: a volume that was restored from a snapshot
 * can have an earlier state of a stored block, with fewer spans.
 *
 * @param size as {@link BlockMeta#size}
 * @param totalObjects as {@link BlockMeta#totalObjects}
 */
public record BlockIdentity(UUID blockId, long size, long totalObjects) {}
