package io.tempo.backend.scheduler.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.SizeThresholds;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Chooses the large blocks for the next <em>group</em>, which is a day file of large blocks. Groups
 * are limited in size, so that one is cheap to rebuild after a block is redacted or deleted.
 *
 * <p>New blocks first go into small groups, which a full group later replaces. A day file is
 * deleted as soon as any of its blocks is, so a full group is split into small ones again when its
 * oldest block expires. A block's index is therefore copied about three times in its life.
 *
 * <p>Each instance plans one day. If each of several hash ranges has enough blocks to fill a group
 * within hours, every group covers one range, so that a lookup by trace ID skips most groups.
 */
final class IndexGroupPlanner {

    private static final int FULL_BLOCKS = SizeThresholds.get("fullGroupBlocks", 128);
    private static final int SMALL_BLOCKS = SizeThresholds.get("smallGroupBlocks", 16);

    /** Larger blocks are not grouped, since their own index is already as large as a group. */
    private static final long MAX_BLOCK_BYTES = 4L << 30;

    /** Blocks that expire within this time are not worth a full group. */
    private static final Duration FULL_LIFETIME = Duration.ofHours(6);

    /**
     * Blocks that expire within this time are not grouped. It is the default delay until an expired
     * block and its group are deleted.
     */
    private static final Duration SMALL_LIFETIME = Duration.ofHours(1);

    /**
     * A hash range gets its own groups only if it fills a full group within this time. A group that
     * spans longer would hardly help a query over a few hours, and its small groups would fill
     * slowly.
     */
    private static final Duration FILL_TIME = Duration.ofHours(12);

    private final Set<UUID> inSmall = new HashSet<>();
    private final Set<UUID> inFull = new HashSet<>();
    private final Instant expiredUntil;

    /**
     * Creates a planner from the day's existing files.
     *
     * @param lasting the day files that have no expired block
     * @param expiredUntil the end time of the oldest live block; {@link Instant#MIN} if no block
     *     has expired
     */
    IndexGroupPlanner(List<IndexEntry> lasting, Instant expiredUntil) {
        this.expiredUntil = expiredUntil;
        for (IndexEntry file : lasting) {
            (file.blocks().size() > SMALL_BLOCKS ? inFull : inSmall).addAll(file.blocks());
        }
    }

    /**
     * Returns the blocks of the next group; empty if no group is due.
     *
     * @param large the large blocks, sorted by end time
     * @param isReady whether a block is indexed and not in a job
     * @param isClosed whether the day has ended, so that groups need not wait for more blocks
     */
    List<BlockMeta> next(List<BlockMeta> large, Predicate<BlockMeta> isReady, boolean isClosed) {
        int bits = rangeBits(large);
        Map<HashRange, List<BlockMeta>> byRange = new LinkedHashMap<>();
        for (BlockMeta block : large) {
            byRange.computeIfAbsent(block.hashRange().nearestPart(bits), _ -> new ArrayList<>())
                    .add(block);
        }
        return byRange.values().stream()
                .map(ofRange -> nextIn(ofRange, isReady, isClosed))
                .filter(group -> !group.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    /** Returns the base-2 logarithm of the number of hash ranges to group by. */
    private static int rangeBits(List<BlockMeta> large) {
        if (large.isEmpty()) {
            return 0;
        }
        long seconds =
                Duration.between(large.getFirst().endTime(), large.getLast().endTime()).toSeconds();
        double inFillTime =
                (double) large.size()
                        * (double) FILL_TIME.toSeconds()
                        / (double) Math.max(3600, seconds);
        return Math.max(0, Math.getExponent(inFillTime / FULL_BLOCKS));
    }

    private List<BlockMeta> nextIn(
            List<BlockMeta> large, Predicate<BlockMeta> isReady, boolean isClosed) {
        List<BlockMeta> waiting =
                large.stream()
                        .filter(b -> b.size() <= MAX_BLOCK_BYTES && !inFull.contains(b.blockId()))
                        .filter(b -> lasts(b, SMALL_LIFETIME))
                        .toList();
        List<BlockMeta> ready = waiting.stream().filter(isReady).toList();
        boolean isComplete = isClosed && ready.size() == waiting.size();
        List<BlockMeta> lasting = ready.stream().filter(b -> lasts(b, FULL_LIFETIME)).toList();
        if (lasting.size() >= FULL_BLOCKS
                || (isComplete && lasting.size() == ready.size() && ready.size() > SMALL_BLOCKS)) {
            return lasting.stream().limit(FULL_BLOCKS).toList();
        }
        List<BlockMeta> loose = ready.stream().filter(b -> !inSmall.contains(b.blockId())).toList();
        if (loose.size() >= SMALL_BLOCKS) {
            return loose.subList(0, SMALL_BLOCKS);
        }
        List<BlockMeta> rest = loose.stream().filter(b -> lasts(b, FULL_LIFETIME)).toList();
        return isComplete && rest.size() > 1 ? rest : List.of();
    }

    private boolean lasts(BlockMeta block, Duration time) {
        return !block.endTime().isBefore(expiredUntil.plus(time));
    }
}
