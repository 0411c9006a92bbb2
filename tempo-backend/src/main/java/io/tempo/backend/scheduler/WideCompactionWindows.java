package io.tempo.backend.scheduler;

import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.OverrideLimits.TraceRetention;

import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * The windows in which a tenant's small blocks are merged when the store has many blocks. With one
 * block an hour, thousands of quiet tenants would outgrow the block list within days.
 *
 * <p>A block expires with its last span, so a window delays the deletion of spans by up to its
 * length. Each window is a multiple of the next narrower one, so these delays do not add up.
 *
 * <p>There are two lengths because only a merge of blocks older than a day shortens {@link
 * BlockMeta#replaces}, which would otherwise keep the id of every received block in memory.
 *
 * @param recent the window length for blocks that ended within the last day
 * @param old the window length for older blocks
 * @param smallBytes blocks below this size are small
 */
record WideCompactionWindows(Duration recent, Duration old, long smallBytes) {

    private static final Duration LONGEST_RECENT = Duration.ofHours(6);
    private static final Duration LONGEST_OLD = Duration.ofDays(1);
    private static final int WINDOWS_PER_RETENTION = 14;
    private static final long SMALL_BYTES = 8 << 20;

    /** A merged block is at most 1/n of a size limit, since that limit deletes whole blocks. */
    private static final int BLOCKS_PER_SIZE_LIMIT = 100;

    /** Windows that are as long as that of {@code limits}, or as long as the retention allows. */
    static WideCompactionWindows of(MergeLimits limits, RetentionPolicy retention) {
        long longest =
                Stream.concat(
                                Stream.of(retention.blocks()),
                                retention.traces().stream().map(TraceRetention::retention))
                        .filter(Duration::isPositive)
                        .min(Comparator.naturalOrder())
                        .map(shortest -> shortest.toSeconds() / WINDOWS_PER_RETENTION)
                        .filter(seconds -> seconds < LONGEST_OLD.toSeconds())
                        .orElse(LONGEST_OLD.toSeconds());
        long window = limits.window().toSeconds();
        long wanted = Math.min(LONGEST_RECENT.toSeconds(), longest / 2);
        long recent = window * Math.max(1, Math.ceilDiv(wanted, window));
        long old = recent * Math.max(1, longest / recent);
        long share = retention.maxBytes() / BLOCKS_PER_SIZE_LIMIT / limits.maxInputs();
        return new WideCompactionWindows(
                Duration.ofSeconds(recent),
                Duration.ofSeconds(old),
                retention.maxBytes() == 0 ? SMALL_BYTES : Math.min(SMALL_BYTES, share));
    }

    boolean isSmall(BlockMeta block) {
        return block.size() < smallBytes;
    }
}
