package io.tempo.querier.frontend.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.file.IndexFile;

import java.io.IOException;
import java.util.List;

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
}
