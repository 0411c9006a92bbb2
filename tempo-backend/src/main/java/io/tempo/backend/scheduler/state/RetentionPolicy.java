package io.tempo.backend.scheduler.state;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.Limits.TraceRetention;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The retention of a tenant.
 *
 * @param blocks time after the last span of a block; zero for ever
 * @param key the configuration key that sets it; "" for the default, which spares blocks of Tempo
 *     and of versions without retention
 * @param traces other retentions for the traces that queries find
 * @param maxBytes of all its blocks; 0 for no limit
 * @param yieldsToFullDisk whether its oldest blocks are deleted early if the disk is nearly full
 */
public record RetentionPolicy(
        Duration blocks,
        String key,
        List<TraceRetention> traces,
        long maxBytes,
        boolean yieldsToFullDisk) {

    public RetentionPolicy {
        traces = List.copyOf(traces);
    }

    /**
     * The lifetime of a block.
     *
     * @param since as {@link RetentionState#since}
     */
    public Lifetime of(BlockMeta block, Instant since) {
        return new Lifetime(
                block.endTime(), isSpared(block, since) ? Duration.ZERO : blocks, traces);
    }

    /** Whether a block is exempt because only the default retention is in force. */
    public boolean isSpared(BlockMeta block, Instant since) {
        return key.isEmpty() && block.endTime().isBefore(since);
    }
}
