package io.tempo.core.storage.blocks;

import io.tempo.core.block.BlockMeta;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A snapshot of one tenant's blocks, in which each span is in one live block. A block that another
 * one {@linkplain BlockMeta#replaces replaces} is no longer live, even if it is not marked yet.
 * Immutable.
 */
public final class TenantBlocks {

    /** No blocks. */
    public static final TenantBlocks NONE = new TenantBlocks(List.of(), List.of());

    private final List<BlockMeta> live;
    private final List<BlockMeta> unmarked;
    private final List<CompactedBlock> compacted;
    private final BlockIdSet replaced;

    /** The IDs of the live blocks, computed on first use. */
    private volatile Set<UUID> liveIds;

    /** The IDs of the compacted blocks, computed on first use. */
    private volatile BlockIdSet compactedIds;

    /** The blocks that exist and are not live; null until it is needed. */
    private volatile Set<UUID> otherIds;

    /** The overlaps between blocks, computed on first use. */
    private volatile List<Overlap> overlaps;

    /** The possibly duplicate blocks, computed on first use. */
    private volatile List<PossiblyDuplicateBlock> possibleDuplicates;

    /**
     * Two live blocks that both have the spans of an input: one was missing for a while, so that
     * the input became live again. Neither can be left out, since each may have further spans.
     */
    public record Overlap(BlockMeta first, BlockMeta second, UUID input) {}

    /**
     * Blocks as they are marked.
     *
     * @param live with a {@code meta.json}
     * @param compacted with a {@code meta.compacted.json}
     */
    public TenantBlocks(Collection<BlockMeta> live, Collection<CompactedBlock> compacted) {
        BlockIdSet merged = new BlockIdSet(live.stream().map(BlockMeta::replaces));
        List<BlockMeta> current = new ArrayList<>(live.size());
        List<BlockMeta> past = new ArrayList<>();
        for (BlockMeta meta : live) {
            (merged.contains(meta.blockId()) ? past : current).add(meta);
        }
        this.live = List.copyOf(current);
        this.unmarked = List.copyOf(past);
        this.compacted = List.copyOf(compacted);
        this.replaced = merged;
    }

    /** Blocks to be searched, in no particular order. */
    public List<BlockMeta> live() {
        return live;
    }

    /**
     * Blocks that live ones replace but that are not marked as compacted yet. They stay in this
     * state if a compaction was interrupted.
     */
    public List<BlockMeta> unmarked() {
        return unmarked;
    }

    /** Blocks marked as compacted, by compaction or by retention. */
    public List<CompactedBlock> compacted() {
        return compacted;
    }

    /**
     * Whether a block's content is in a live block, or was dropped from it on purpose. The block
     * may have been deleted since; polls forget such blocks after a day.
     */
    public boolean isReplaced(UUID block) {
        return replaced.contains(block);
    }

    /** The exceptions to the rule that each span is in one live block; normally none. */
    public List<Overlap> overlaps() {
        List<Overlap> found = overlaps;
        if (found == null) {
            found = findOverlaps();
            overlaps = found;
        }
        return found;
    }

    /**
     * The live blocks that may have a second copy of spans; see {@link
     * PossiblyDuplicateBlock#among}.
     */
    public List<PossiblyDuplicateBlock> possibleDuplicates() {
        List<PossiblyDuplicateBlock> found = possibleDuplicates;
        if (found == null) {
            found = PossiblyDuplicateBlock.among(live);
            possibleDuplicates = found;
        }
        return found;
    }

    private List<Overlap> findOverlaps() {
        List<BlockMeta> merged = live.stream().filter(meta -> !meta.replaces().isEmpty()).toList();
        BlockIdSet inputs =
                unmarked.isEmpty()
                        ? replaced
                        : new BlockIdSet(merged.stream().map(BlockMeta::replaces));
        List<Overlap> found = new ArrayList<>();
        for (int i = 0; i < merged.size(); i++) {
            for (UUID input : merged.get(i).replaces()) {
                int first = inputs.firstListWith(input);
                if (first != i) {
                    found.add(new Overlap(merged.get(first), merged.get(i), input));
                    break;
                }
            }
        }
        return List.copyOf(found);
    }

    /** Whether a block is among those that are {@link #live}. */
    public boolean isLive(UUID block) {
        Set<UUID> ids = liveIds;
        if (ids == null) {
            ids = live.stream().map(BlockMeta::blockId).collect(Collectors.toUnmodifiableSet());
            liveIds = ids;
        }
        return ids.contains(block);
    }

    /** Whether a block is {@linkplain #compacted marked}, or was merged into one that is. */
    public boolean isCompacted(UUID block) {
        BlockIdSet ids = compactedIds;
        if (ids == null) {
            List<BlockMeta> metas = compacted.stream().map(CompactedBlock::meta).toList();
            ids =
                    new BlockIdSet(
                            Stream.concat(
                                    Stream.of(metas.stream().map(BlockMeta::blockId).toList()),
                                    metas.stream().map(BlockMeta::replaces)));
            compactedIds = ids;
        }
        return ids.contains(block);
    }

    /**
     * The metas of blocks that are about to be rewritten. Those that ended more than a day ago name
     * only the replaced blocks that still exist, so that the new block inherits no needless ids.
     */
    public List<BlockMeta> asInputs(List<BlockMeta> blocks, Instant now) {
        Set<UUID> existing = ids();
        List<BlockMeta> inputs = new ArrayList<>();
        for (BlockMeta block : blocks) {
            if (block.endTime().isAfter(now.minus(TenantBlockPoller.REMEMBERED))) {
                inputs.add(block);
            } else {
                List<UUID> kept = block.replaces().stream().filter(existing::contains).toList();
                inputs.add(block.withReplaces(kept));
            }
        }
        return inputs;
    }

    public boolean isEmpty() {
        return live.isEmpty() && unmarked.isEmpty() && compacted.isEmpty();
    }

    /** Whether a block is among the {@link #ids}. */
    public boolean exists(UUID block) {
        Set<UUID> others = otherIds;
        if (others == null) {
            others =
                    Stream.concat(unmarked.stream(), compacted.stream().map(CompactedBlock::meta))
                            .map(BlockMeta::blockId)
                            .collect(Collectors.toUnmodifiableSet());
            otherIds = others;
        }
        return others.contains(block) || isLive(block);
    }

    /** Ids of all existing blocks, live or not. */
    public Set<UUID> ids() {
        Set<UUID> ids = new HashSet<>();
        live.forEach(meta -> ids.add(meta.blockId()));
        unmarked.forEach(meta -> ids.add(meta.blockId()));
        compacted.forEach(block -> ids.add(block.meta().blockId()));
        return ids;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TenantBlocks blocks
                && blocks.live.equals(live)
                && blocks.unmarked.equals(unmarked)
                && blocks.compacted.equals(compacted);
    }

    @Override
    public int hashCode() {
        return Objects.hash(live, unmarked, compacted);
    }

    @Override
    public String toString() {
        return "live " + live + ", unmarked " + unmarked + ", compacted " + compacted;
    }
}
