package io.tempo.core.index.rollup;

import io.tempo.core.block.BlockReader;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes a block's rollup to its index, and copies the rollups of a day's blocks to their day file.
 */
public final class RollupPart implements IndexPart {

    /** One {@link RollupDirectory} for each member; an empty page for a member without a rollup. */
    static final String DIRECTORIES = "rollup.directories.3";

    /**
     * For each {@link RollupSection}, one page for each member, so that a query reads one range. An
     * empty page is a section that was left out.
     */
    static final String SECTIONS = "rollup.sections.3";

    /** Creates the part; it has no state. */
    public RollupPart() {}

    /** Whether a day file was written by {@link #mergeGroup}. */
    public static boolean isSummedIn(IndexFile file) {
        return SummedRollups.areIn(file);
    }

    /**
     * Whether a day file has all rollup sections of its blocks. Otherwise the rest are only in the
     * blocks' own indexes.
     *
     * @throws IOException if the file is missing or damaged
     */
    public static boolean isWholeIn(IndexFile file) throws IOException {
        return SummedRollups.of(file).hasAllSections();
    }

    /** Returns the stored bytes by which a block's rollup exceeds its main size budget. */
    public static long bytesBeyondShare(IndexFile block) {
        long share = RollupBuilder.usualBytes(block.members().getFirst().dataBytes());
        return Math.max(0, block.bytes(SECTIONS, 0, block.pageCount(SECTIONS)) - share);
    }

    static boolean isIn(IndexFile file) {
        return file.pageCount(DIRECTORIES) == file.members().size();
    }

    @Override
    public Builder builder(BlockReader block, long memoryBytes) {
        return new RollupBuilder(block, memoryBytes);
    }

    @Override
    public void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes)
            throws IOException {
        copy(blocks, RollupSection.ALL.size(), out, memoryBytes);
        for (IndexFile block : blocks) {
            out.headPage(DIRECTORIES, directory(block));
        }
    }

    /**
     * Writes the sums, and fills the remaining space with the blocks' own sections, most important
     * first.
     */
    @Override
    public void mergeGroup(
            List<IndexFile> blocks, IndexWriter out, long memoryBytes, long spareBytes)
            throws IOException {
        long start = out.size();
        List<SummedRollups.Run> runs =
                new SummedRollupsBuilder(
                                blocks, Math.min(spareBytes, memoryBytes / 2), out::checkCancelled)
                        .write(out);
        long room = spareBytes - (out.size() - start);
        for (IndexFile block : blocks) {
            room -= block.bytes(DIRECTORIES, 0, block.pageCount(DIRECTORIES));
        }
        int sections = RollupSection.ALL.size();
        while (sections > 0 && bytes(blocks, 0, sections) > room) {
            sections--;
        }
        copy(blocks, sections, out, memoryBytes);
        for (IndexFile block : blocks) {
            out.page(DIRECTORIES, directory(block));
        }
        out.headPage(
                SummedRollups.PART,
                new SummedRollups(runs, sections == RollupSection.ALL.size()).encode());
    }

    private static byte[] directory(IndexFile block) throws IOException {
        return isIn(block) ? content(block.page(DIRECTORIES, 0)) : new byte[0];
    }

    /** Copies the first sections of each block. */
    private static void copy(
            List<IndexFile> blocks, int sections, IndexWriter out, long memoryBytes)
            throws IOException {
        for (int from = 0; from < sections; ) {
            int to = from + 1;
            while (to < sections && bytes(blocks, from, to + 1) <= memoryBytes / 2) {
                to++;
            }
            copy(blocks, from, to, out);
            from = to;
        }
    }

    private static long bytes(List<IndexFile> blocks, int from, int to) {
        return blocks.stream()
                .mapToLong(block -> block.bytes(SECTIONS, from, end(block, from, to)))
                .sum();
    }

    /** Returns the exclusive end of the sections in {@code [from, to)} that a block's index has. */
    private static int end(IndexFile block, int from, int to) {
        return Math.clamp(block.pageCount(SECTIONS), from, to);
    }

    /**
     * Copies the sections {@code [from, to)} with one read per block. A single section may exceed
     * the memory limit.
     */
    private static void copy(List<IndexFile> blocks, int from, int to, IndexWriter out)
            throws IOException {
        List<List<ByteBuffer>> pages = new ArrayList<>();
        for (int section = from; section < to; section++) {
            for (int b = 0; b < blocks.size(); b++) {
                if (section == from) {
                    IndexFile block = blocks.get(b);
                    int end = end(block, from, to);
                    pages.add(end > from ? block.pages(SECTIONS, from, end) : List.of());
                }
                List<ByteBuffer> own = section == to - 1 ? pages.set(b, null) : pages.get(b);
                int at = section - from;
                out.page(SECTIONS, at < own.size() ? content(own.get(at)) : new byte[0]);
            }
        }
    }

    static byte[] content(ByteBuffer page) {
        byte[] bytes = new byte[page.remaining()];
        page.duplicate().get(bytes);
        return bytes;
    }
}
