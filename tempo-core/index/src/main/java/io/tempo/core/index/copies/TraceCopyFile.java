package io.tempo.core.index.copies;

import com.google.common.primitives.Ints;

import io.tempo.core.block.RowCopier;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ParquetFile;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * Describes the copy file of a row group: which traces it has, and where it is in the index file.
 * Immutable.
 */
public final class TraceCopyFile {

    private static final int FIXED_BYTES = 200;

    private final int rowGroup;
    private final int[] rows;
    private final TraceId first;
    private final TraceId last;
    private final IndexPage page;

    TraceCopyFile(int rowGroup, int[] rows, TraceId first, TraceId last, IndexPage page) {
        this.rowGroup = rowGroup;
        this.rows = rows;
        this.first = first;
        this.last = last;
        this.page = page;
    }

    static TraceCopyFile read(PageInput in, long fileBytes) throws IOException {
        int rowGroup = in.readVarint(IndexFile.MAX_ROW_GROUPS);
        int[] rows = new int[in.readCount()];
        for (int i = 0, row = 0; i < rows.length; i++) {
            row += in.readVarint(Integer.MAX_VALUE - row);
            rows[i] = row;
        }
        return new TraceCopyFile(
                rowGroup,
                rows,
                new TraceId(in.readLong(), in.readLong()),
                new TraceId(in.readLong(), in.readLong()),
                IndexPage.read(in, 0, fileBytes));
    }

    void write(PageOutput out) {
        out.writeVarint(rowGroup);
        out.writeVarint(rows.length);
        int before = 0;
        for (int row : rows) {
            out.writeVarint((long) row - before);
            before = row;
        }
        for (TraceId id : List.of(first, last)) {
            out.writeLong(id.high());
            out.writeLong(id.low());
        }
        page.write(out, 0);
    }

    public int rowGroup() {
        return rowGroup;
    }

    /**
     * The position in the copy file of a row of the row group; negative if that row was not copied.
     */
    public int positionOf(int row) {
        return Arrays.binarySearch(rows, row);
    }

    /** Whether any of some ids lies between the first and the last trace id of the copy file. */
    public boolean mayHaveAny(TraceIds ids) {
        return !ids.between(first, last).isEmpty();
    }

    /**
     * The heap bytes that {@link #fetch} needs: the page, and as much again for its copy and its
     * footer.
     */
    public int bytes() {
        return Ints.saturatedCast(2L * page.rawLength());
    }

    /**
     * Reads the traces with one request, for {@code BlockReader.table}.
     *
     * @throws IOException if the index is missing or damaged
     */
    public ParquetFile fetch(IndexFile index) throws IOException {
        return RowCopier.open(
                index.fetch(TraceCopiesPart.DIRECTORY, List.of(page)).getFirst().content());
    }

    long memoryBytes() {
        return FIXED_BYTES + (long) Integer.BYTES * rows.length;
    }
}
