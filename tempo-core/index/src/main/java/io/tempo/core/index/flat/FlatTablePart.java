package io.tempo.core.index.flat;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.model.AttributeScope;

import java.io.IOException;
import java.util.List;

/**
 * Writes the flat tables of a block, and the {@link ValueLists} of the attributes that these lack.
 * Day files have neither.
 */
public final class FlatTablePart implements IndexPart {

    /** One {@link FlatDirectory} for each row group. */
    static final String DIRECTORIES = "flat.1";

    /**
     * Replaces {@link #DIRECTORIES} for a block with log records, which flat tables omit. The
     * different name hides these tables from release 0.8, which would join their rows to the wrong
     * spans.
     */
    private static final String WITHOUT_RECORDS = "flat.2";

    private static final double SHARE_OF_BLOCK = 0.1;

    /** A table may exceed its size budget by this factor if the value index leaves space unused. */
    private static final double MAX_GROWTH = 1.5;

    /** Added to the size budget, so that small blocks get a table too. */
    private static final int LEAST_BYTES = 16 << 10;

    private static final double LISTS_SHARE_OF_BLOCK = 0.02;

    /** A row group with fewer spans has no value lists, since its columns are quick to read. */
    private static final int MIN_LISTED_SPANS = 50_000;

    /** Whether the file has flat tables, which a day file does not. */
    static boolean isIn(IndexFile file) {
        return file.pageCount(directories(file)) == file.rowGroups();
    }

    /** Returns the name of the part that holds a file's directories. */
    static String directories(IndexFile file) {
        return omitsRecords(file) ? WITHOUT_RECORDS : DIRECTORIES;
    }

    /** Whether the block may have log records, which have no rows in its flat tables. */
    static boolean omitsRecords(IndexFile file) {
        return file.pageCount(WITHOUT_RECORDS) > 0;
    }

    @Override
    public Builder builder(BlockReader block, long memoryBytes) {
        double traceBytes = (double) block.meta().size() / Math.max(1, block.meta().totalObjects());
        String part = block.mayHaveLogRecords() ? WITHOUT_RECORDS : DIRECTORIES;
        return new Builder() {
            private FlatTableBuilder current;
            private long share;

            // Null if the row group is too small.
            private ValueListsBuilder lists;

            // The row groups without lists since the last that has some.
            private int unlisted;

            @Override
            public void add(int rowGroup, TraceTable table) {
                share = (long) (SHARE_OF_BLOCK * traceBytes * table.traceCount());
                current =
                        new FlatTableBuilder(
                                table,
                                LEAST_BYTES + Math.min((long) (MAX_GROWTH * share), memoryBytes));
                long listBytes = (long) (LISTS_SHARE_OF_BLOCK * traceBytes * table.traceCount());
                lists =
                        table.spanCount() < MIN_LISTED_SPANS
                                ? null
                                : new ValueListsBuilder(table, listBytes, memoryBytes);
            }

            @Override
            public void addAttribute(
                    AttributeScope scope, String key, TraceTable.AttributeEntries entries) {
                current.addAttribute(scope, key, entries);
                if (lists != null && current.mayLack(scope, key)) {
                    lists.add(scope, key, entries);
                }
            }

            @Override
            public void omitAttributes() {
                current.omitAttributes();
            }

            @Override
            public void endRowGroup(IndexWriter out) throws IOException {
                FlatDirectory flat = current.write(out, LEAST_BYTES + share + out.unusedBytes());
                out.headPage(part, flat.encode());
                byte[] directory = lists == null ? new byte[0] : lists.write(flat, out);
                if (directory.length == 0) {
                    unlisted++;
                } else {
                    for (; unlisted > 0; unlisted--) {
                        out.headPage(ValueLists.PART, new byte[0]);
                    }
                    out.headPage(ValueLists.PART, directory);
                }
                current = null;
                lists = null;
            }

            @Override
            public void write(IndexWriter out) {}
        };
    }

    @Override
    public void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes) {}
}
