package io.tempo.livestore;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.livestore.bucketlog.BucketLog;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;

/** Whether other instances query a live store, and where its log is. */
sealed interface LiveStoreMode {

    /** Whether a redaction whose spans are all stored now has to delete a local block. */
    boolean purges(LocalBlock block);

    /**
     * Whether a copied block is released now.
     *
     * @param oldest a single process releases the blocks that were completed before this
     */
    boolean releases(LocalBlock block, Instant oldest, Instant now);

    /** Returns the source of the write-ahead logs for a tenant's head segments. */
    default SegmentLog.Source logs(TenantId tenant, LocalSegmentLog.Files local) {
        return local;
    }

    /** Called when a block's files are copied; its meta is published only if this returns. */
    default void commit(TenantId tenant, BlockMeta meta, RequestFingerprintFiles requests)
            throws IOException {}

    /** Called when a block is published, before its segment counts as stored. */
    default void published(TenantId tenant, UUID block) {}

    /** The mode of a single process without replicas. */
    record Alone() implements LiveStoreMode {
        @Override
        public boolean purges(LocalBlock block) {
            return true;
        }

        @Override
        public boolean releases(LocalBlock block, Instant oldest, Instant now) {
            return block.completedAt.isBefore(oldest);
        }
    }

    /** The modes of a replica. */
    sealed interface AmongPeers extends LiveStoreMode {

        /** A block stays at least this long after its copy, until all instances have listed it. */
        Duration keptAfterCopy();

        FlushedBlocks flushed();

        @Override
        default void published(TenantId tenant, UUID block) {
            flushed().add(tenant, block);
        }

        /** Others may not know a block that was copied later; it has only later spans. */
        @Override
        default boolean purges(LocalBlock block) {
            return block.copiedAt != null;
        }

        @Override
        default boolean releases(LocalBlock block, Instant oldest, Instant now) {
            return block.completedAt.isBefore(oldest)
                    && block.copiedAt.isBefore(now.minus(keptAfterCopy()))
                    && !flushed().isRecent(block.blockId());
        }
    }

    /** {@code peers.log: local}. */
    record LocalLog(Duration keptAfterCopy, FlushedBlocks flushed) implements AmongPeers {}

    /** {@code peers.log: bucket}. */
    record LogInBucket(
            Duration keptAfterCopy,
            FlushedBlocks flushed,
            BucketLog log,
            UUID incarnation,
            BucketRequestFingerprints lists)
            implements AmongPeers {
        @Override
        public SegmentLog.Source logs(TenantId tenant, LocalSegmentLog.Files local) {
            return new BucketSegmentLog.Heads(log, tenant, local.requestFiles());
        }

        @Override
        public void commit(TenantId tenant, BlockMeta meta, RequestFingerprintFiles requests)
                throws IOException {
            BucketSegmentLog.commit(log, tenant, meta);
            // A takeover writes the lists only of blocks that are not published.
            requests.content(tenant, meta.blockId())
                    .ifPresent(list -> lists.write(incarnation, tenant, meta.blockId(), list));
        }
    }
}
