package io.tempo.backend.scheduler;

import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.scheduler.state.BlockExpiry;
import io.tempo.core.block.BlockMeta;

import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Finds blocks in which some traces have expired and others have not. */
final class PartlyExpiredBlocks {

    /**
     * Blocks in which a worker found no expired traces, with the signature of those that it looked
     * for. Not stored: a new lease holder scans them again, which is cheaper than rewriting them.
     */
    private final Map<UUID, String> clean = new ConcurrentHashMap<>();

    /** Notes that a worker found nothing to drop from a block; callable from any thread. */
    void isClean(UUID block, ExpiredTraces sought) {
        clean.put(block, sought.signature());
    }

    /** Forgets all blocks but these. */
    void retain(Set<UUID> blocks) {
        clean.keySet().retainAll(blocks);
    }

    /** Whether a block must be rewritten to drop expired traces. */
    boolean test(BlockMeta block, BlockExpiry lifetime, Instant now) {
        if (lifetime.traces().isEmpty() || lifetime.isOver(now) || block.version() == null) {
            return false;
        }
        ExpiredTraces expired = lifetime.expired(now);
        return expired != null
                && !expired.areCoveredBy(block.retentionApplied())
                && !expired.areCoveredBy(clean.getOrDefault(block.blockId(), ""));
    }
}
