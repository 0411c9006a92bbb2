package io.tempo.core.parquet;

import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;

/**
 * Reads some rows of a file's row group for a merge. Leaf columns are prefetched in file order, a
 * limited number of bytes at a time. Not thread-safe.
 */
public final class FileRowSource implements RowSource {

    private final ParquetFile file;
    private final int rowGroup;
    private final int from;
    private final int to;
    private final long readAheadBytes;

    /** All leaves before this one have been read ahead. */
    private int readAheadTo;

    /** Leaves to read ahead at the next read; null for none. */
    private int[] wanted;

    /**
     * Rows {@code [from, to)}.
     *
     * @param file a view for these rows alone
     * @param readAheadBytes the approximate size of each read
     */
    public FileRowSource(ParquetFile file, int rowGroup, int from, int to, long readAheadBytes) {
        Objects.checkFromToIndex(from, to, file.rows(rowGroup));
        this.file = file;
        this.rowGroup = rowGroup;
        this.from = from;
        this.to = to;
        this.readAheadBytes = readAheadBytes;
    }

    @Override
    public int rows() {
        return to - from;
    }

    @Override
    public boolean mayHaveValues(int leaf) {
        return file.mayHaveValues(rowGroup, leaf);
    }

    @Override
    public boolean hasDistinctStrings(int leaf) {
        return file.hasDictionary(rowGroup, leaf);
    }

    @Override
    public LeafData read(int leaf) throws IOException {
        readAhead(leaf);
        return isWhole() ? file.read(rowGroup, leaf) : file.readRows(rowGroup, leaf, from, to);
    }

    @Override
    public LeafData readEntries(int leaf) throws IOException {
        readAhead(leaf);
        return file.readEntries(rowGroup, leaf, from, to);
    }

    @Override
    public boolean repeatsLike(int leaf, int other) {
        return file.entries(rowGroup, leaf) == file.entries(rowGroup, other);
    }

    @Override
    public RowSource only(int... leaves) {
        FileRowSource rows = new FileRowSource(file.share(), rowGroup, from, to, 0);
        rows.readAheadTo = Integer.MAX_VALUE;
        rows.wanted = leaves;
        return rows;
    }

    private boolean isWhole() {
        return from == 0 && to == file.rows(rowGroup);
    }

    /** Performs the pending read-ahead before a leaf is read. */
    void readAhead(int leaf) throws IOException {
        if (leaf >= readAheadTo) {
            wanted = next(leaf);
        }
        if (wanted == null) {
            return;
        }
        if (isWhole()) {
            file.prefetch(rowGroup, wanted);
        } else {
            file.prefetchRows(rowGroup, wanted, from, to);
        }
        wanted = null;
    }

    private int[] next(int leaf) {
        int leaves = file.schema().leaves().size();
        int[] next = new int[leaves - leaf];
        int count = 0;
        long bytes = 0;
        readAheadTo = leaf;
        while (readAheadTo < leaves && (count == 0 || bytes < readAheadBytes)) {
            if (mayHaveValues(readAheadTo)) {
                next[count++] = readAheadTo;
                bytes += file.storedBytes(rowGroup, readAheadTo);
            }
            readAheadTo++;
        }
        return Arrays.copyOf(next, count);
    }
}
