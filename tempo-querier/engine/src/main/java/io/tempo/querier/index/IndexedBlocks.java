package io.tempo.querier.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/**
 * An index file, and those of its blocks that a query covers.
 *
 * @param source supplies the open file. If a query lacks the memory to keep all its files open, it
 *     reopens the file for each use
 * @param openBytes the heap that it takes to open the file; 0 if the query keeps the file open
 */
record IndexedBlocks(
        Source source,
        boolean isDayFile,
        long openBytes,
        List<IndexFile.Member> members,
        List<Block> blocks) {

    @FunctionalInterface
    interface Source {
        IndexFile open() throws IOException;
    }

    /** A block, and its number among the file's members. */
    record Block(BlockMeta meta, int member) {}

    /**
     * Creates an entry for a file that the query keeps open, with those of some blocks that it
     * covers.
     */
    static IndexedBlocks of(IndexFile file, boolean isDayFile, List<BlockMeta> expected) {
        return new IndexedBlocks(
                () -> file,
                isDayFile,
                0,
                file.members(),
                expected.stream()
                        .map(meta -> new Block(meta, file.memberOf(meta)))
                        .filter(block -> block.member() >= 0)
                        .toList());
    }

    /** Creates an entry for a block's own index, which takes memory only while it is queried. */
    static IndexedBlocks unopened(
            IndexStore indexes, IndexEntry entry, BlockMeta meta, int rowGroups) {
        List<IndexFile.Member> expected =
                List.of(
                        new IndexFile.Member(
                                meta.blockId(), meta.size(), meta.totalObjects(), 0, rowGroups));
        return new IndexedBlocks(null, false, 0, expected, List.of(new Block(meta, 0)))
                .reopened(indexes, entry);
    }

    /** These blocks with a file that is opened for each use. */
    IndexedBlocks reopened(IndexStore indexes, IndexEntry entry) {
        // The source must not refer to this record, which may hold the file.
        List<IndexFile.Member> expected = members;
        Source opening =
                () -> {
                    IndexFile file = indexes.open(entry);
                    if (!file.members().equals(expected)) {
                        throw new IOException(
                                entry.key() + " no longer covers the expected blocks");
                    }
                    return file;
                };
        return new IndexedBlocks(opening, isDayFile, IndexStore.openBytes(entry), members, blocks);
    }

    /** The same file with other blocks. */
    IndexedBlocks with(List<Block> others) {
        return new IndexedBlocks(source, isDayFile, openBytes, members, others);
    }

    IndexFile.Member member(Block block) {
        return members.get(block.member);
    }

    /** Whether a block has one of some row groups of the file. */
    boolean hasAny(Block block, BitSet rowGroups) {
        int next = rowGroups.nextSetBit(member(block).firstRowGroup());
        return next >= 0 && next < member(block).endRowGroup();
    }

    /** The files that have wanted blocks, each with only these. */
    static List<IndexedBlocks> only(List<IndexedBlocks> files, Predicate<BlockMeta> wanted) {
        List<IndexedBlocks> left = new ArrayList<>();
        for (IndexedBlocks file : files) {
            List<Block> blocks =
                    file.blocks.stream().filter(block -> wanted.test(block.meta())).toList();
            if (!blocks.isEmpty()) {
                left.add(file.with(blocks));
            }
        }
        return left;
    }
}
