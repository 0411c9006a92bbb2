package io.tempo.core.facts;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.List;

/**
 * The part of a block's index that holds the facts of its traces, errors and spans, their sums, and
 * the route series. This class writes and reads it. Day files, which merge the indexes of many
 * blocks, have no facts of single traces, but add up the sums and the series ({@link SummedFacts}).
 *
 * <p>The version numbers in the section names change whenever the rules for names, outcomes, calls
 * or causes change. Methods that read throw {@link IOException} if the index is missing or damaged.
 */
public final class FactsPart implements IndexPart {
    /**
     * The name of the index section with the {@link TraceFacts}, in one page for each row group.
     */
    static final String ROWS = "rows.1";

    /**
     * The name of the index section that repeats the {@link TraceFacts} of the traces with errors,
     * in one page for each row group. It speeds up long time ranges.
     */
    private static final String ERRORS = "error-rows.1";

    /** The section with the {@link FactSums}, in one page for the whole block. */
    private static final String SUMS = "row-sums.2";

    /** The section with the {@link RouteSeries}, in one page for the whole block. */
    private static final String ROUTES = "route-series.1";

    /** Creates an instance, which has no state. */
    public FactsPart() {}

    /**
     * Returns whether a block's index has the sections that this class writes, in their current
     * version.
     */
    public static boolean isIn(IndexFile index) {
        return index.pageCount(SUMS) > 0;
    }

    @Override
    public boolean requiresRebuildOf(IndexFile index) {
        return !isIn(index);
    }

    /** Returns the number of bytes that {@link #head} reads for a row group. */
    public static int headBytes(IndexFile index, int rowGroup) {
        return index.pageBytes(ROWS, rowGroup);
    }

    /**
     * Reads the {@link TraceFacts} of a row group, and where its {@link SpanFacts} lie in the index
     * file.
     */
    public static StoredFacts.Head head(IndexFile index, int rowGroup) throws IOException {
        return index.decode(
                ROWS, rowGroup, page -> StoredFacts.Head.read(new PageInput(page), index.size()));
    }

    /** Reads the facts of only those traces of a row group that have errors. */
    public static TraceFacts withErrors(IndexFile index, int rowGroup) throws IOException {
        return index.decode(ERRORS, rowGroup, page -> TraceFacts.read(new PageInput(page)));
    }

    /** Reads the {@link FactSums} of the block, which have steps of one second. */
    public static CountTable sums(IndexFile index) throws IOException {
        return index.decode(SUMS, 0, CountTable::fromBytes);
    }

    /** Reads the time series of the block's routes. */
    public static RouteSeries routes(IndexFile index) throws IOException {
        return index.decode(ROUTES, 0, page -> RouteSeries.read(new PageInput(page)));
    }

    /** Returns the number of bytes that {@link #routes} reads. */
    static int routesBytes(IndexFile index) {
        return index.pageBytes(ROUTES, 0);
    }

    @Override
    public Builder builder(BlockReader block, long memoryBytes) {
        return new Builder() {
            private final CountTable sums = new CountTable(CountSpec.ofAllTimes());
            private final RouteSeriesAccumulator routes =
                    new RouteSeriesAccumulator(RouteSeries.STEP_SECONDS, RouteSeries.MAX_CELLS);
            private FactBuilder.Output facts = new FactBuilder.Output();

            @Override
            public boolean seesLogRecords() {
                return true;
            }

            @Override
            public void addSlice(TraceTable slice) {
                facts.add(slice);
            }

            @Override
            public void endRowGroup(IndexWriter out) throws IOException {
                TableFacts current = facts.build();
                facts = new FactBuilder.Output();
                FactSums.add(current, sums);
                out.pageBeyondLimit(ROWS, StoredFacts.write(current, out));
                PageOutput errors = new PageOutput();
                current.traces().withErrors().write(errors);
                out.pageBeyondLimit(ERRORS, errors.toByteArray());
                routes.add(RouteSeries.of(current));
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
    public void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes)
            throws IOException {
        SummedFactsWriter.write(blocks, out, memoryBytes, Long.MAX_VALUE);
    }

    /** Half of the room stays for the sums of the rollups. */
    @Override
    public void mergeGroup(
            List<IndexFile> blocks, IndexWriter out, long memoryBytes, long spareBytes)
            throws IOException {
        SummedFactsWriter.write(blocks, out, memoryBytes, Math.max(0, spareBytes / 2));
    }
}
