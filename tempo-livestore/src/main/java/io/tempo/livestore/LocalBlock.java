package io.tempo.livestore;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.storage.blocks.BlockStore;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A finished block on the local disk. The fields that are not final are guarded by the tenant's
 * lock.
 */
final class LocalBlock {

    /** Heap bytes of this object and its meta, about. The footer is in the store's cache. */
    static final int MEMORY_BYTES = 512;

    private final BlockStore store;
    private final BlockMeta meta;

    /** When it was written; earlier if the clock has been set back since. */
    volatile Instant completedAt;

    /** The tenant's moment when it took the place of its segment, which never goes back. */
    long completedMoment;

    /** The block in object storage that its spans are, or will be, in. */
    final UUID storedBlock;

    /** The section that all its spans are of; empty where the span log is not read. */
    final Optional<Section> section;

    /** When copying it may be tried again. */
    final Retry retry = new Retry();

    /** When it was copied to object storage; null before. */
    volatile Instant copiedAt;

    /** Whether its index was skipped under pressure, and nobody has begun to make it since. */
    boolean lacksIndex;

    /** Views that show it. */
    int views;

    /** When it was let go; null before. */
    Instant letGoAt;

    /** A block that was made of a segment. */
    LocalBlock(BlockStore store, BlockMeta meta, Instant completedAt, SegmentLog madeFrom) {
        this.store = store;
        this.meta = meta;
        this.completedAt = completedAt;
        this.storedBlock = madeFrom.storedBlock();
        this.section = madeFrom.section();
    }

    /** A block that an earlier process left. */
    LocalBlock(BlockStore store, BlockMeta meta, Instant completedAt) {
        this.store = store;
        this.meta = meta;
        this.completedAt = completedAt;
        this.completedMoment = completedAt.toEpochMilli();
        this.storedBlock = meta.blockId();
        this.section = Optional.empty();
    }

    /** Moves times that lie in the future to now, so that ages grow after the clock was set back. */
    void notAfter(Instant now) {
        completedAt = earlier(completedAt, now);
        copiedAt = earlier(copiedAt, now);
        letGoAt = earlier(letGoAt, now);
    }

    private static Instant earlier(Instant time, Instant limit) {
        return time != null && time.isAfter(limit) ? limit : time;
    }

    BlockMeta meta() {
        return meta;
    }

    /** The block as a view shows it. The caller holds the tenant's lock. */
    BlockPart part() {
        return new BlockPart(store, meta, copiedAt != null);
    }

    /** Whether copying it takes little more than the fixed cost of a block. */
    boolean isSmall() {
        return meta.size() < 256 << 10;
    }

    UUID blockId() {
        return meta.blockId();
    }
}
