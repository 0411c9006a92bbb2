package io.tempo.querier.frontend.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.file.IndexFile;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * An index file, and those of its blocks that a query covers.
 *
 * @param source gives the file. A query that cannot hold all its files opens them for each use
 */
record IndexedBlocks(Source source, List<IndexFile.Member> members, List<Block> blocks) {

    @FunctionalInterface
    interface Source {
        IndexFile open() throws IOException;
    }

    /** A block, and its number among the file's members. */
    record Block(BlockMeta meta, int member) {}

    IndexFile.Member member(Block block) {
        return members.get(block.member);
    }

    /** The files that have wanted blocks, each with only these. */
    static List<IndexedBlocks> only(List<IndexedBlocks> files, Predicate<BlockMeta> wanted) {
        List<IndexedBlocks> left = new ArrayList<>();
        for (IndexedBlocks file : files) {
            List<Block> blocks =
                    file.blocks.stream().filter(block -> wanted.test(block.meta())).toList();
            if (!blocks.isEmpty()) {
                left.add(new IndexedBlocks(file.source, file.members, blocks));
            }
        }
        return left;
    }
}
