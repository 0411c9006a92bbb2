package io.tempo.livestore;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.livestore.bucketlog.BucketLog;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * How a live store differs when other instances query it.
 *
 * @param keptAfterCopy a block stays at least this long after its copy, until all have listed it
 * @param log takes the place of the local write-ahead log
 */
record Sharing(Duration keptAfterCopy, Optional<BucketLog> log) {

    /** A single process. */
    static final Sharing NONE = new Sharing(Duration.ZERO, Optional.empty());

    /** Allows for clocks that differ. */
    private static final Duration NAMED = RecentPartitions.KEPT_AT_MOST.minusHours(1);

    /**
     * Whether a redaction deletes a local block. All instances have listed the blocks since {@code
     * storedAt}, but may not know one that was copied later; it has only later spans.
     */
    boolean purges(LocalBlock block, Instant storedAt) {
        Instant since = keptAfterCopy.isZero() ? block.completedAt : block.copiedAt;
        return since != null && !since.isAfter(storedAt);
    }

    /** Where the heads of a tenant are logged. */
    SegmentLog.Source logs(TenantId tenant, SegmentLog.Source local) {
        return log.isPresent() ? new BucketSegmentLog.Heads(log.get(), tenant) : local;
    }

    /** Called when a block's files are copied; its meta is published only if this returns. */
    void commit(TenantId tenant, BlockMeta meta) throws IOException {
        if (log.isPresent()) {
            new BucketSegmentLog(log.get(), tenant, meta.blockId()).commit(meta);
        }
    }

    /**
     * Whether a copied block is released now.
     *
     * @param oldest a single process releases the blocks that were completed before this
     */
    boolean releases(LocalBlock block, Instant oldest, Instant now) {
        boolean expired = block.completedAt.isBefore(oldest);
        if (keptAfterCopy.isZero()) {
            return expired;
        }
        // Queries do not name old blocks as stored, and would count their spans twice.
        return block.meta().endTime().isBefore(now.minus(NAMED))
                || (expired && block.copiedAt.isBefore(now.minus(keptAfterCopy)));
    }
}
