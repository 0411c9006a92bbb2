package io.tempo.livestore;

import io.tempo.core.columns.ColumnSizes;

/**
 * Decides when a tenant's head is full, and with how much room the next one begins. Columns that
 * grow by doubling allocate up to four times what they hold, so a head that follows a full one gets
 * its final size at once. Guarded by the tenant's lock.
 */
final class HeadSize {

    /** The ratio of a block's size to the size of its requests, until one has been written. */
    private static final double FIRST_GUESS = 0.3;

    /** A head is full when its spans use this fraction of the memory that it may hold. */
    private static final double USED_PART = 0.65;

    /** It begins with up to this fraction: more than it will use, as the mix of spans varies. */
    private static final double ROOM_PART = 0.72;

    /** It begins with at most this multiple of the previous head's size. */
    private static final double GROWTH = 1.25;

    private final long maxBlockBytes;
    private final long maxMemoryBytes;
    private double blockBytesPerWireByte = FIRST_GUESS;
    private ColumnSizes next = ColumnSizes.SMALL;

    HeadSize(long maxBlockBytes, long maxMemoryBytes) {
        this.maxBlockBytes = maxBlockBytes;
        this.maxMemoryBytes = maxMemoryBytes;
    }

    boolean isFull(Segment head) {
        return head.wireBytes() * blockBytesPerWireByte >= maxBlockBytes
                || head.sizes().memoryBytes() >= maxMemoryBytes * USED_PART
                || head.memoryBytes() >= maxMemoryBytes;
    }

    /** Notes a head that was cut because it was full. */
    void filled(Segment head) {
        ColumnSizes used = head.sizes();
        next =
                used.scaledTo(
                        (long) Math.min(used.memoryBytes() * GROWTH, maxMemoryBytes * ROOM_PART));
    }

    /** The room for a new head; little if the memory may be needed by others. */
    ColumnSizes takeRoom(LiveMemory memory) {
        ColumnSizes room = next;
        next = ColumnSizes.SMALL;
        return memory.isNearlyFullWith(room.memoryBytes()) ? ColumnSizes.SMALL : room;
    }

    /** Notes the size of the block that a segment has become. */
    void written(Segment segment, long blockBytes) {
        if (segment.wireBytes() > 1 << 20) {
            double seen = (double) blockBytes / segment.wireBytes();
            blockBytesPerWireByte = Math.max(0.01, (blockBytesPerWireByte + seen) / 2);
        }
    }
}
