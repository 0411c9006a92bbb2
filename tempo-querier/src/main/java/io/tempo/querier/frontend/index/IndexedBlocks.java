package io.tempo.querier.frontend.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.file.IndexFile;

import java.util.List;

/** An open index file, and those of a query's blocks that it has. */
record IndexedBlocks(IndexFile file, List<Block> blocks) {
    /** A block, and its number among the members of the file. */
    record Block(BlockMeta meta, int member) {}

    IndexFile.Member member(Block block) {
        return file.members().get(block.member);
    }
}
