package io.tempo.core.storage.blocks;

import com.google.common.math.LongMath;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockOrigin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.Stream;

/**
 * A block whose spans may also be in other blocks. Tempo 2 stored a span once for each ingester
 * that had it, in blocks without a replication factor. With {@code flush_to_storage}, a
 * metrics-generator stored it once more, in a block with the factor 1. Any of these blocks can have
 * spans that the others lack, so only a comparison of the spans can tell what is a duplicate.
 *
 * <p>Replicas can store a retried request twice, and then {@linkplain
 * BlockMeta#hasPossibleDuplicates mark} at least one of the two blocks. A marked block may share
 * spans with any block of its time.
 *
 * <p>Of two blocks that {@linkplain #mayShareSpans may share spans}, exactly one is an original of
 * the other, and there are no cycles. So one copy of each span remains if all blocks leave out what
 * their originals have.
 *
 * <p>The job that removes a block's duplicates waits while an overlapping block is in another job
 * or might still be restored. Otherwise both blocks could drop a span, or both could keep it.
 *
 * @param block a block that is marked as a possible duplicate, or whose origin is {@link
 *     BlockOrigin#UNKNOWN}
 * @param originals the blocks that may share spans with it, and that keep them
 */
public record PossiblyDuplicateBlock(BlockMeta block, List<BlockMeta> originals) {

    /**
     * A block ends about when its spans arrived, so two copies are in blocks that end within this
     * time of each other. Without the limit, a span from 1970 would involve all blocks.
     */
    private static final long MAX_APART_NANOS = Duration.ofDays(1).toNanos();

    /**
     * Orders blocks so that the original comes first. The block that ends later also expires later.
     */
    private static final Comparator<BlockMeta> ORIGINALS_FIRST =
            Comparator.comparing(BlockMeta::hasPossibleDuplicates)
                    .thenComparing(BlockOrigin::of)
                    .thenComparing(block -> block.replicationFactor() != 0)
                    .thenComparing(BlockMeta::endTime, Comparator.reverseOrder())
                    .thenComparing(BlockMeta::blockId);

    public PossiblyDuplicateBlock {
        originals = List.copyOf(originals);
    }

    /** A block with its originals among the live blocks of its tenant; there may be none. */
    public static PossiblyDuplicateBlock of(BlockMeta block, List<BlockMeta> live) {
        return new PossiblyDuplicateBlock(
                block,
                live.stream()
                        .filter(other -> mayShareSpans(block, other))
                        .filter(other -> ORIGINALS_FIRST.compare(other, block) < 0)
                        .toList());
    }

    /** Whether a span may be in both of two blocks, by their metas. */
    public static boolean mayShareSpans(BlockMeta a, BlockMeta b) {
        return !a.blockId().equals(b.blockId())
                && (mayShareRetries(a, b) || mayShareRetries(b, a) || mayShareSpansOfTempo(a, b));
    }

    private static boolean mayShareRetries(BlockMeta marked, BlockMeta other) {
        return marked.hasPossibleDuplicates()
                && marked.version() != null
                && other.version() != null
                && other.startNanos() <= marked.startsByNanos()
                && other.startsByNanos() >= earliestEnd(marked.startNanos(), marked.endNanos());
    }

    /**
     * The earliest end of a block that shares a retried request with a source of these times. All
     * are unix nanoseconds.
     */
    public static long earliestEnd(long startNanos, long endNanos) {
        return Math.max(startNanos, LongMath.saturatedSubtract(endNanos, MAX_APART_NANOS));
    }

    private static boolean mayShareSpansOfTempo(BlockMeta a, BlockMeta b) {
        return (a.replicationFactor() == 0 || b.replicationFactor() == 0)
                && a.overlaps(b.startNanos(), b.endNanos())
                && (BlockOrigin.of(a) == BlockOrigin.UNKNOWN
                        || BlockOrigin.of(b) == BlockOrigin.UNKNOWN)
                && mayBeOfTempo(a)
                && mayBeOfTempo(b);
    }

    private static boolean mayBeOfTempo(BlockMeta block) {
        return BlockOrigin.of(block) != BlockOrigin.RECEIVED && block.version() != null;
    }

    /** The block, then its originals. */
    public List<BlockMeta> blocks() {
        List<BlockMeta> all = new ArrayList<>(originals);
        all.addFirst(block);
        return all;
    }

    /** The bytes of the data files of all {@link #blocks}. */
    public long size() {
        return block.size() + originals.stream().mapToLong(BlockMeta::size).sum();
    }

    /**
     * Finds the marked ones of a tenant's live blocks, then the others that have originals, newest
     * first.
     */
    static List<PossiblyDuplicateBlock> among(List<BlockMeta> live) {
        return Stream.concat(
                        live.stream()
                                .filter(BlockMeta::hasPossibleDuplicates)
                                .map(block -> of(block, live)),
                        ofTempo(live).stream())
                .toList();
    }

    private static List<PossiblyDuplicateBlock> ofTempo(List<BlockMeta> live) {
        if (live.stream().noneMatch(meta -> meta.replicationFactor() == 0)) {
            return List.of();
        }
        List<BlockMeta> newestFirst =
                live.stream()
                        .filter(block -> mayBeOfTempo(block) && !block.hasPossibleDuplicates())
                        .sorted(
                                Comparator.comparingLong(BlockMeta::endNanos)
                                        .thenComparing(BlockMeta::blockId)
                                        .reversed())
                        .toList();
        IdentityHashMap<BlockMeta, List<BlockMeta>> originals = new IdentityHashMap<>();
        // A sweep backwards in time, since there can be tens of thousands of each kind.
        List<BlockMeta> ofIngesters = new ArrayList<>();
        List<BlockMeta> others = new ArrayList<>();
        for (BlockMeta block : newestFirst) {
            pair(block, ofIngesters, originals);
            if (block.replicationFactor() == 0) {
                pair(block, others, originals);
                ofIngesters.add(block);
            } else {
                others.add(block);
            }
        }
        return newestFirst.stream()
                .filter(originals::containsKey)
                .map(block -> new PossiblyDuplicateBlock(block, originals.get(block)))
                .toList();
    }

    /** Pairs a block with some that end later, and removes those that begin after its end. */
    private static void pair(
            BlockMeta block,
            List<BlockMeta> later,
            IdentityHashMap<BlockMeta, List<BlockMeta>> originals) {
        later.removeIf(other -> other.startNanos() > block.endNanos());
        for (BlockMeta other : later) {
            if (mayShareSpans(block, other)) {
                boolean isOriginal = ORIGINALS_FIRST.compare(block, other) < 0;
                originals
                        .computeIfAbsent(isOriginal ? other : block, _ -> new ArrayList<>())
                        .add(isOriginal ? block : other);
            }
        }
    }
}
