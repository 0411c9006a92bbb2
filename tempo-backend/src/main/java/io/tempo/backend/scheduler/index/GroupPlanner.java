package io.tempo.backend.scheduler.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.SizeSettings;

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
 * Chooses the large blocks that share the next day file, which is called a group. Groups are
 * bounded, so that redacting or deleting a block makes little work.
 *
 * <p>New blocks are first put into small groups, which a full one later replaces. A file is deleted
 * with the first of its blocks, so small groups replace a full one again when that block expires.
 * The index of a block is therefore copied about three times in its life.
 *
 * <p>An instance sees one day. If the day has so many blocks that each of several hash ranges fills
 * a group within hours, groups keep to a range, so that a lookup by trace ID skips most of them.
 */
final class GroupPlanner {

    private static final int FULL_BLOCKS = SizeSettings.get("fullGroupBlocks", 128);
    private static final int SMALL_BLOCKS = SizeSettings.get("smallGroupBlocks", 16);

    /** The index of a larger block is a group's size by itself. */
    private static final long MAX_BLOCK_BYTES = 4L << 30;

    /** Blocks that expire within this time are not worth a full group. */
    private static final Duration FULL_LIFETIME = Duration.ofHours(6);

    /** By default, an expired block and its group are deleted after this time. */
    private static final Duration SMALL_LIFETIME = Duration.ofHours(1);

    /**
     * A range must fill a full group within this time. A longer group would be of little use to a
     * query over some hours, and its small groups would take long to fill.
     */
    private static final Duration FILL_TIME = Duration.ofHours(12);

    private final Set<UUID> inSmall = new HashSet<>();
    private final Set<UUID> inFull = new HashSet<>();
    private final Instant expiredUntil;

    /**
     * Begins with the day files that exist.
     *
     * @param lasting the day's files, without those that have an expired block
     * @param expiredUntil the end of the oldest live block; {@link Instant#MIN} if none has expired
     */
    GroupPlanner(List<IndexEntry> lasting, Instant expiredUntil) {
        this.expiredUntil = expiredUntil;
        for (IndexEntry file : lasting) {
            (file.blocks().size() > SMALL_BLOCKS ? inFull : inSmall).addAll(file.blocks());
        }
    }

    /**
     * The blocks of the next group; empty if none is due.
     *
     * @param large the large blocks, by their end
     * @param isReady whether a block has its index, and is in no job
     * @param isClosed whether the day has ended, so that no group waits for more blocks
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

    /** Returns into how many ranges the day is divided, as a power of two. */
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
