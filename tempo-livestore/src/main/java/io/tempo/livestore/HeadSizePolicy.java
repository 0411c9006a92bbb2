package io.tempo.livestore;

import io.tempo.core.columns.ColumnSizes;

import java.util.Optional;

/**
 * Decides when a tenant's head is full, and with how much room the next one begins. Columns that
 * grow by doubling allocate up to four times what they hold, so a head that follows a large one
 * gets its final size at once. Guarded by the tenant's lock.
 */
final class HeadSizePolicy {

    /** The ratio of a block's size to the size of its requests, until one has been written. */
    private static final double FIRST_GUESS = 0.3;

    /** A head is full when its spans use this fraction of the memory that it may hold. */
    private static final double USED_PART = 0.65;

    /**
     * A new head is allocated up to this fraction. That is more than it will use, since the mix of
     * spans varies.
     */
    private static final double ROOM_PART = 0.68;

    /** A new head is allocated at most this multiple of a full segment's size. */
    private static final double GROWTH = 1.05;

    /**
     * After a head was cut for its age, the next is allocated this multiple of its size, since
     * further spans of its traces arrive after the cut.
     */
    private static final double GROWTH_BY_AGE = 1.25;

    /**
     * The smallest head whose size is planned. Smaller columns grow cheaply, and thousands of
     * tenants may have such heads.
     */
    private static final long LEAST_PLANNED_BYTES = 4 << 20;

    /**
     * A head is cut when its traces are expected to fill this share of it; the rest is a margin.
     */
    private static final double EXPECTED_FILL = 0.85;

    /**
     * A head is never cut below this share, since its traces may be smaller than the previous ones.
     */
    private static final double LEAST_FILL = 0.2;

    private final long maxBlockBytes;
    private final long maxMemoryBytes;
    private double blockBytesPerWireByte = FIRST_GUESS;
    private double fillPerTrace;

    /**
     * The column sizes of the last closed segment, if it was large. Partly received traces have
     * other proportions.
     */
    private Optional<ColumnSizes> proportions = Optional.empty();

    private ColumnSizes next = ColumnSizes.SMALL;

    HeadSizePolicy(long maxBlockBytes, long maxMemoryBytes) {
        this.maxBlockBytes = maxBlockBytes;
        this.maxMemoryBytes = maxMemoryBytes;
    }

    /** Whether a segment may take no more spans. */
    boolean isFull(Segment segment) {
        return fill(segment) >= 1 || segment.memoryBytes() >= maxMemoryBytes;
    }

    /** Whether a head needs the rest of its room for the traces that it has. */
    boolean hasEnoughTraces(Segment head) {
        double fill = fill(head);
        return fill >= LEAST_FILL
                && Math.max(fill, fillPerTrace * head.columns().traceCount) >= EXPECTED_FILL;
    }

    private double fill(Segment segment) {
        return Math.max(
                segment.wireBytes() * blockBytesPerWireByte / maxBlockBytes,
                segment.sizes().memoryBytes() / (maxMemoryBytes * USED_PART));
    }

    /** Notes the final size of a segment's traces. */
    void closed(Segment segment) {
        proportions = Optional.of(segment.sizes()).filter(_ -> fill(segment) >= EXPECTED_FILL / 2);
        fillPerTrace = fill(segment) / Math.max(1, segment.columns().traceCount);
    }

    /** Notes a head that was cut for its size. */
    void filled(Segment head) {
        plan(head, GROWTH / Math.min(1, fill(head)));
    }

    /** Notes a head that was cut because its time was over. */
    void aged(Segment head) {
        if (head.sizes().memoryBytes() >= LEAST_PLANNED_BYTES) {
            plan(head, Math.min(GROWTH_BY_AGE, GROWTH / Math.min(1, fill(head))));
        }
    }

    private void plan(Segment head, double growth) {
        ColumnSizes used = head.sizes();
        double bytes = Math.min(used.memoryBytes() * growth, maxMemoryBytes * ROOM_PART);
        next = proportions.orElse(used).scaledTo((long) bytes);
    }

    /** Notes that no span has followed the last head, whose size so says little about the next. */
    void paused() {
        next = ColumnSizes.SMALL;
    }

    /** Heap bytes that the next head will begin with. */
    long nextRoomBytes() {
        return next.memoryBytes();
    }

    /** The room for a new head; little if the memory may be needed by others. */
    ColumnSizes takeRoom(LiveMemory memory) {
        ColumnSizes room = next;
        next = ColumnSizes.SMALL;
        return memory.isInReserveWith(room.memoryBytes()) ? ColumnSizes.SMALL : room;
    }

    /** Notes the size of the block that a segment has become. */
    void written(Segment segment, long blockBytes) {
        if (segment.wireBytes() > 1 << 20) {
            double seen = (double) blockBytes / segment.wireBytes();
            blockBytesPerWireByte = Math.max(0.01, (blockBytesPerWireByte + seen) / 2);
        }
    }
}
