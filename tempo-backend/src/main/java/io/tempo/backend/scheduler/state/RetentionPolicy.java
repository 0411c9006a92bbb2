package io.tempo.backend.scheduler.state;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.OverrideLimits.TraceRetention;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The retention of a tenant.
 *
 * @param blocks time after the last span of a block; zero for ever
 * @param key the configuration key that sets it; "" for the default
 * @param traces other retentions for the traces that queries find
 * @param maxBytes the limit on the size of all the tenant's blocks; 0 for no limit
 * @param yieldsToFullDisk whether its oldest blocks are deleted early if the disk is nearly full
 * @param sparesEarlierBlocks whether {@code blocks} does not apply to the blocks of Tempo and of
 *     versions without retention
 */
public record RetentionPolicy(
        Duration blocks,
        String key,
        List<TraceRetention> traces,
        long maxBytes,
        boolean yieldsToFullDisk,
        boolean sparesEarlierBlocks) {

    public RetentionPolicy {
        traces = List.copyOf(traces);
    }

    /** A policy that spares earlier blocks only if it is the default. */
    public RetentionPolicy(
            Duration blocks,
            String key,
            List<TraceRetention> traces,
            long maxBytes,
            boolean yieldsToFullDisk) {
        this(blocks, key, traces, maxBytes, yieldsToFullDisk, key.isEmpty());
    }

    /** Returns a copy with {@link #sparesEarlierBlocks} set. */
    public RetentionPolicy sparingEarlierBlocks() {
        return new RetentionPolicy(blocks, key, traces, maxBytes, yieldsToFullDisk, true);
    }

    /**
     * The lifetime of a block.
     *
     * @param since see {@link RetentionState#since}
     */
    public BlockExpiry of(BlockMeta block, Instant since) {
        return new BlockExpiry(
                block.endTime(), isSpared(block, since) ? Duration.ZERO : blocks, traces);
    }

    /** Whether a block is exempt because only the default retention is in force. */
    public boolean isSpared(BlockMeta block, Instant since) {
        return sparesEarlierBlocks && block.endTime().isBefore(since);
    }
}
