package io.tempo.core.block;

import io.tempo.core.parquet.ParquetException;

import java.io.IOException;

/**
 * Reads single rows of a row group, and decides when that is cheaper than whole columns. Not
 * thread-safe.
 */
final class SingleRows {

    /** A row costs a page of each column, and most columns have fewer pages than start times. */
    private static final int START_PAGES_A_ROW = 3;

    /** Single rows may read this many times the bytes of all span ids and start times. */
    private static final int MAX_BYTES_FACTOR = 2;

    private final RowRange rows;

    /** Bytes read from the file before the first single row; -1 until then. */
    private long bytesBefore = -1;

    SingleRows(RowRange rows) {
        this.rows = rows;
    }

    RowRange row(int row) {
        if (bytesBefore < 0) {
            bytesBefore = rows.file.bytesRead();
        }
        return rows.row(row);
    }

    /** How many single rows cost as much as the same columns of all. */
    int worthReading() throws IOException {
        if (hasReadTooMuch()) {
            return 0;
        }
        try {
            return rows.file.seekablePages(rows.rowGroup, rows.schema.spanStart)
                    / START_PAGES_A_ROW;
        } catch (ParquetException damagedIndex) {
            return 0; // whole columns are read without it
        }
    }

    /** A dictionary that is too large for the cache is read again for each row. */
    private boolean hasReadTooMuch() {
        long columnBytes =
                rows.file.storedBytes(rows.rowGroup, rows.schema.spanId)
                        + rows.file.storedBytes(rows.rowGroup, rows.schema.spanStart);
        return bytesBefore >= 0
                && rows.file.bytesRead() - bytesBefore > MAX_BYTES_FACTOR * columnBytes;
    }
}
