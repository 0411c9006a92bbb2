package io.tempo.backend.scheduler;

import io.tempo.core.block.BlockMeta;

import java.time.Instant;
import java.util.UUID;

/**
 * Ids of rewritten blocks, which record the time as of which expired traces were dropped. They are
 * UUIDs of version 8 (RFC 9562) with that time, in unix milliseconds, in the last 48 bits. All
 * other bits are random.
 */
final class RewrittenBlocks {

    private static final long VERSION = 0x8000L;
    private static final long VERSION_MASK = 0xF000L;
    private static final long MILLIS = 0xFFFF_FFFF_FFFFL;

    private RewrittenBlocks() {}

    /**
     * The id of a new block.
     *
     * @param asOf traces that had expired by then are dropped from it
     */
    static UUID id(Instant asOf) {
        UUID random = UUID.randomUUID();
        return new UUID(
                (random.getMostSignificantBits() & ~VERSION_MASK) | VERSION,
                (random.getLeastSignificantBits() & ~MILLIS) | (asOf.toEpochMilli() & MILLIS));
    }

    /** Whether compaction or retention of this project has written a block. */
    static boolean isRewritten(BlockMeta block) {
        return block.blockId().version() == 8;
    }

    /** When expired traces were last left out of a block; its end if they never were. */
    static Instant withoutExpired(BlockMeta block) {
        UUID id = block.blockId();
        return isRewritten(block)
                ? Instant.ofEpochMilli(id.getLeastSignificantBits() & MILLIS)
                : block.endTime();
    }
}
