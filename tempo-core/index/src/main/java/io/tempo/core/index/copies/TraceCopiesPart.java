package io.tempo.core.index.copies;

import io.tempo.core.block.BlockReader;
import io.tempo.core.block.RowCopier;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.RowSelection;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The part of an index with trace copies: writes and lists the copy files of a block. Day files
 * have no trace copies.
 */
public final class TraceCopiesPart implements IndexPart {

    /** The stored name of this part. Its one page lists the copy files. */
    static final String DIRECTORY = "excerpts.1";

    private static final double MAX_SHARE_OF_ROW_GROUP = 0.125;
    private static final long MAX_BYTES = 8 << 20;

    private final TraceIds split;

    private record Directory(List<TraceCopyFile> copyFiles) implements Cacheable {
        @Override
        public long memoryBytes() {
            return copyFiles.stream().mapToLong(TraceCopyFile::memoryBytes).sum();
        }
    }

    /** Creates the part for a block that shares the traces in {@code split} with other blocks. */
    public TraceCopiesPart(TraceIds split) {
        this.split = split;
    }

    /**
     * The copy files in the index of a block, by ascending row group.
     *
     * @throws IOException if the index is missing or damaged
     */
    public static List<TraceCopyFile> list(IndexFile index) throws IOException {
        return index.pageCount(DIRECTORY) == 0
                ? List.of()
                : index.decoded(
                                DIRECTORY,
                                0,
                                Directory.class,
                                page -> decode(new PageInput(page), index.size()))
                        .copyFiles;
    }

    private static Directory decode(PageInput in, long fileBytes) throws IOException {
        List<TraceCopyFile> copyFiles = new ArrayList<>();
        while (in.remaining() > 0) {
            copyFiles.add(TraceCopyFile.read(in, fileBytes));
        }
        return new Directory(List.copyOf(copyFiles));
    }

    @Override
    public Builder builder(BlockReader block, long memoryBytes) {
        return new Copier(block, Math.min(MAX_BYTES, memoryBytes / 2));
    }

    @Override
    public void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes) {}

    private final class Copier implements Builder {
        private final BlockReader block;
        private final long maxBytes;
        private final PageOutput directory = new PageOutput();
        private int rowGroup;
        private int[] rows = {};

        Copier(BlockReader block, long maxBytes) {
            this.block = block;
            this.maxBytes = maxBytes;
        }

        @Override
        public void add(int number, TraceTable table) {
            rowGroup = number;
            rows = TraceCopySelector.of(table, split);
        }

        @Override
        public void endRowGroup(IndexWriter out) throws IOException {
            if (rows.length == 0) {
                return;
            }
            int traces = block.rows(rowGroup);
            double rowGroupBytes =
                    (double) block.meta().size()
                            * traces
                            / Math.max(1, block.meta().totalObjects());
            Optional<byte[]> copy =
                    RowCopier.write(
                            block.file(),
                            rowGroup,
                            RowSelection.range(0, traces).select(rows),
                            Math.min(maxBytes, (long) (MAX_SHARE_OF_ROW_GROUP * rowGroupBytes)));
            if (copy.isPresent()) {
                TraceIds ids = block.traceIds(rowGroup);
                IndexPage page = out.appendBeyondLimit(StoredPage.raw(copy.get()));
                new TraceCopyFile(
                                rowGroup,
                                rows,
                                ids.get(rows[0]),
                                ids.get(rows[rows.length - 1]),
                                page)
                        .write(directory);
            }
        }

        @Override
        public void write(IndexWriter out) throws IOException {
            if (directory.size() > 0) {
                out.page(DIRECTORY, directory.toByteArray());
            }
        }
    }
}
