package io.tempo.core.index.tracerows;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.List;

/**
 * Writes and opens the rows of a block, and their sums. Day files have none. The versions in the
 * names change with the rules for names, outcomes, calls and causes. Methods that read throw {@link
 * IOException} if the index is missing or damaged.
 */
public final class RowsPart implements IndexPart {
    /** A page for each row group. */
    static final String ROWS = "rows.1";

    /** A page for each row group with only its traces that have errors, for long ranges. */
    private static final String ERRORS = "error-rows.1";

    /** One page for the block. */
    private static final String SUMS = "row-sums.2";

    /** One page for the block. */
    private static final String ROUTES = "route-series.1";

    /** Creates the part; it has no state. */
    public RowsPart() {}

    /** Whether the index of a block has this version of the part. */
    public static boolean isIn(IndexFile index) {
        return index.pageCount(SUMS) > 0;
    }

    /** The bytes that {@link #head} reads. */
    public static int headBytes(IndexFile index, int rowGroup) {
        return index.pageBytes(ROWS, rowGroup);
    }

    /** The traces of a row group, and where its spans are. */
    public static StoredRows.Head head(IndexFile index, int rowGroup) throws IOException {
        return index.decode(
                ROWS, rowGroup, page -> StoredRows.Head.read(new PageInput(page), index.size()));
    }

    /** The traces of a row group that have errors. */
    public static TraceRows withErrors(IndexFile index, int rowGroup) throws IOException {
        return index.decode(ERRORS, rowGroup, page -> TraceRows.read(new PageInput(page)));
    }

    /** The {@link RowSums} of the block, for each second. */
    public static CountTable sums(IndexFile index) throws IOException {
        return index.decode(SUMS, 0, CountTable::fromBytes);
    }

    /** The series of the block's routes. */
    public static RouteSeries routes(IndexFile index) throws IOException {
        return index.decode(ROUTES, 0, page -> RouteSeries.read(new PageInput(page)));
    }

    @Override
    public Builder builder(BlockReader block, long memoryBytes) {
        return new Builder() {
            private final CountTable sums = new CountTable(CountPlan.ofAllTimes());
            private final SeriesList routes =
                    new SeriesList(RouteSeries.STEP_SECONDS, RouteSeries.MAX_CELLS);
            private TableRows current;

            @Override
            public void add(int rowGroup, TraceTable table) {
                current = TableRows.of(table);
                RowSums.add(current, sums);
            }

            @Override
            public void endRowGroup(IndexWriter out) throws IOException {
                out.pageBeyondLimit(ROWS, StoredRows.write(current, out));
                PageOutput errors = new PageOutput();
                current.traces().withErrors().write(errors);
                out.pageBeyondLimit(ERRORS, errors.toByteArray());
                routes.add(RouteSeries.of(current));
                current = null;
            }

            @Override
            public void write(IndexWriter out) throws IOException {
                out.pageBeyondLimit(SUMS, sums.toBytes());
                PageOutput page = new PageOutput();
                routes.sum().write(page);
                out.pageBeyondLimit(ROUTES, page.toByteArray());
            }
        };
    }

    @Override
    public void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes) {}
}
