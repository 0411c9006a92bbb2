package io.tempo.core.storage.blocks;

import io.tempo.core.block.BlockMeta;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A block whose spans may also be in other blocks. With {@code flush_to_storage}, Tempo 2 stored
 * spans twice: its ingesters in blocks without a replication factor, and its metrics-generators in
 * blocks with the factor 1. Either kind can have spans that the other lacks, so only a comparison
 * of the spans can tell what is a duplicate.
 *
 * <p>Blocks with bloom checksums were written by this project, and are never suspected. So a
 * rewritten block must stay without them as long as it may have duplicates.
 *
 * @param block a block with a replication factor and without bloom checksums
 * @param originals the blocks without a replication factor that overlap it in time; at least one
 */
public record PossibleDuplicate(BlockMeta block, List<BlockMeta> originals) {

    public PossibleDuplicate {
        originals = List.copyOf(originals);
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

    /** Finds the possible duplicates among the live blocks of a tenant, newest first. */
    static List<PossibleDuplicate> among(List<BlockMeta> live) {
        List<BlockMeta> newestFirst =
                live.stream().anyMatch(meta -> meta.replicationFactor() == 0)
                        ? live.stream()
                                .filter(meta -> meta.version() != null)
                                .sorted(
                                        Comparator.comparing(BlockMeta::endTime)
                                                .thenComparing(BlockMeta::blockId)
                                                .reversed())
                                .toList()
                        : List.of();
        List<BlockMeta> originals =
                newestFirst.stream().filter(meta -> meta.replicationFactor() == 0).toList();
        List<PossibleDuplicate> found = new ArrayList<>();
        // A sweep backwards in time, since there can be tens of thousands of each kind.
        List<BlockMeta> open = new ArrayList<>();
        int next = 0;
        for (BlockMeta block : newestFirst) {
            if (block.replicationFactor() == 0 || !block.bloomChecksums().isEmpty()) {
                continue;
            }
            long start = block.startNanos();
            long end = block.endNanos();
            while (next < originals.size() && originals.get(next).endNanos() >= start) {
                open.add(originals.get(next++));
            }
            open.removeIf(original -> original.startTime().isAfter(block.endTime().plusSeconds(1)));
            List<BlockMeta> overlapping =
                    open.stream().filter(original -> original.overlaps(start, end)).toList();
            if (!overlapping.isEmpty()) {
                found.add(new PossibleDuplicate(block, overlapping));
            }
        }
        return List.copyOf(found);
    }
}
