package io.tempo.core.recent;

import java.util.UUID;

/** A piece of recent data: spans in memory, or a block on the local disk. */
public sealed interface RecentPart permits LivePart, BlockPart {

    /** The block that this part is, or is going to be. */
    UUID blockId();

    /** Start of the earliest span, in unix nanoseconds, or earlier. */
    long startNanos();

    /** End of the latest span, in unix nanoseconds, or later. */
    long endNanos();

    /** See {@link io.tempo.core.block.BlockMeta#hasPossibleDuplicates}. */
    default boolean hasPossibleDuplicates() {
        return false;
    }

    /**
     * What to read for this part; it cannot be evicted, so hold it only while reading. In place of
     * spans that were evicted, this is their segment as it is now, or its block.
     */
    default RecentPart readable() {
        return this;
    }
}
