package io.tempo.core.block.merge;

import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSchema;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.RowGroupNameCounter;
import io.tempo.core.block.RowGroupSizeEstimate;
import io.tempo.core.block.RowRange;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.parquet.FileRowSource;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.RowGroupCopier;
import io.tempo.core.parquet.RowMerger;
import io.tempo.core.parquet.RowSizeEstimator;
import io.tempo.core.parquet.RowSource;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.BitSet;

/**
 * A cursor over one input block of a merge. Holds the trace ids and sizes of one row group. Not
 * thread-safe.
 */
final class MergeInput {

    /**
     * Rows are measured individually if their row group needs more memory than this, since averages
     * could hide large traces.
     */
    private static final long MEASURED_BYTES = 16 << 20;

    /**
     * Traces of this size are measured individually. Smaller ones use the average, which also
     * covers their pages.
     */
    private static final long LARGE_TRACE_BYTES = 2 << 20;

    private final BlockReader reader;
    private final BlockSchema merged;
    private final DropFilter filter;
    private final long rowGroupBytes;
    private final RowGroupNameCounter.OfMerge names;
    private final boolean hasSameColumns;
    private final RowGroupCopier copier;

    private int rowGroup = -1;
    private int rows;
    private int at;
    private long[] ids;
    private int[] spans;
    private RowGroupSizeEstimate weight;

    /** The sizes of the rows; null if the row group is small. */
    private RowSizeEstimator measured;

    /** Traces that the filter drops, as far as this block has them; null if all stay. */
    private BitSet dropped;

    /** Traces of which a {@link SpanDropFilter} drops any span. */
    private BitSet trimmed = new BitSet();

    /**
     * @param spec the specification of the merged block
     * @param merged the schema of the merged block
     * @param filter selects the traces to drop; null keeps all
     * @param names shared by all inputs
     */
    MergeInput(
            BlockReader reader,
            BlockSpec spec,
            BlockSchema merged,
            DropFilter filter,
            RowGroupNameCounter.OfMerge names) {
        this.reader = reader;
        this.merged = merged;
        this.filter = filter;
        this.rowGroupBytes = spec.rowGroupBytes();
        this.names = names;
        this.hasSameColumns =
                reader.meta().version() == spec.version()
                        && reader.meta().dedicatedColumns().equals(spec.dedicatedColumns())
                        && reader.schema().hasLeavesOf(merged);
        this.copier = reader.rowGroupCount() == 0 ? null : new RowGroupCopier(reader.file());
    }

    /**
     * Loads the current trace. Has to be called first, and after {@link #next}.
     *
     * @return false at the end of the block
     */
    boolean load() throws IOException {
        while (at == rows) {
            if (rowGroup + 1 >= reader.rowGroupCount()) {
                ids = null;
                return false;
            }
            if (Thread.interrupted()) {
                throw new InterruptedIOException("a merge was interrupted");
            }
            rowGroup++;
            at = 0;
            rows = reader.rows(rowGroup);
            try {
                read();
            } catch (IOException e) {
                throw damaged(e);
            }
        }
        return true;
    }

    private void read() throws IOException {
        RowRange range = reader.range(rowGroup, 0, rows);
        ids = range.traceIds();
        for (int i = 1; i < rows; i++) {
            if (compare(ids, i - 1, ids, i) >= 0) {
                throw range.damaged(
                        range.schema.traceId, "does not ascend in row " + i + ", as ids must");
            }
        }
        spans = spans(range);
        weight =
                RowGroupSizeEstimate.of(
                        range, spans, !hasSameColumns, rowGroupBytes * names.add(range));
        measured =
                weight.memoryPerSpan() * rowGroupSpans() > MEASURED_BYTES
                        ? RowSizeEstimator.of(range.file, rowGroup, spans, LARGE_TRACE_BYTES)
                        : null;
        if (filter instanceof SpanDropFilter ofSpans) {
            TraceTable table = reader.table(rowGroup);
            BitSet droppedSpans = ofSpans.droppedSpans(table);
            dropped = SpanDropFilter.tracesWithOnly(droppedSpans, table);
            trimmed = SpanDropFilter.tracesWith(droppedSpans, table);
        } else {
            dropped = filter == null ? null : filter.dropped(reader.table(rowGroup));
        }
    }

    /** How many spans each trace has. */
    static int[] spans(RowRange range) throws IOException {
        int leaf = range.schema.serviceStatsSpanCount;
        int[] spans = new int[range.rows()];
        long total = 0;
        if (range.mayHaveValues(leaf)) {
            LeafData counts = range.read(leaf);
            int[] start = range.starts(leaf, counts, 0, range.rows());
            for (int row = 0; row < spans.length; row++) {
                for (int i = start[row]; i < start[row + 1]; i++) {
                    spans[row] += (int) Math.min(counts.numbers()[i], Integer.MAX_VALUE / 2);
                }
                total += spans[row];
            }
        }
        if (total != range.file.values(range.rowGroup, range.schema.spanStart)) {
            // The writer's service statistics disagree with the spans in the file.
            int[] start = range.structure().traceSpanStart();
            for (int row = 0; row < spans.length; row++) {
                spans[row] = start[row + 1] - start[row];
            }
        }
        return spans;
    }

    /**
     * Whether nothing of the next trace's row group was taken yet, and a copy of it may go into the
     * merged block: it has the same columns, and the filter drops none of its traces.
     */
    boolean hasWholeRowGroup() {
        return at == 0
                && hasSameColumns
                && copier.canCopy()
                && trimmed.isEmpty()
                && (dropped == null || dropped.isEmpty());
    }

    /** The estimated size of the row group's traces. */
    double rowGroupSize() {
        return weight.sizePerSpan() * rowGroupSpans();
    }

    private long rowGroupSpans() {
        long sum = 0;
        for (int row : spans) {
            sum += row;
        }
        return sum;
    }

    /** Whether the next trace has a smaller id than that of another input. */
    boolean isBefore(MergeInput other) {
        return compare(ids, at, other.ids, other.at) < 0;
    }

    /**
     * Whether all traces of the row group have smaller ids than the next trace of another input.
     */
    boolean endsBefore(MergeInput other) {
        return compare(ids, rows - 1, other.ids, other.at) < 0;
    }

    /** Copies the row group into a block, and advances past it. */
    void copyRowGroup(BlockWriter block) throws IOException {
        try {
            block.addRowGroup(out -> copier.copy(rowGroup, out), ids, rows);
        } catch (RowMerger.SourceException e) {
            throw damaged(e.getCause());
        }
        at = rows;
    }

    BlockReader reader() {
        return reader;
    }

    int rowGroup() {
        return rowGroup;
    }

    /** The trace's row in its row group. */
    int row() {
        return at;
    }

    long idHigh() {
        return ids[2 * at];
    }

    long idLow() {
        return ids[2 * at + 1];
    }

    /**
     * The trace's estimated size in a row group, as {@link io.tempo.core.block.RowGroupSizes} has
     * it.
     */
    double size() {
        return weight.size(spans[at]);
    }

    /** Approximate heap bytes needed to merge the trace. */
    double memoryBytes() {
        double average = weight.memoryBytes(spans[at]);
        long bytes = measured == null ? 0 : measured.likely(at);
        return bytes > LARGE_TRACE_BYTES
                ? Math.max(average, (double) OversizedTrace.COPIES * bytes)
                : average;
    }

    int spans() {
        return spans[at];
    }

    /** Whether the filter drops the trace, provided that no other block has a fragment of it. */
    boolean isDropped() {
        return dropped != null && dropped.get(at);
    }

    /** Whether the filter drops some spans of the trace, and not all. */
    boolean isTrimmed() {
        return trimmed.get(at) && !isDropped();
    }

    void next() {
        at++;
    }

    /** Compares ids of two traces. */
    static int compare(long[] a, int i, long[] b, int j) {
        int order = Long.compareUnsigned(a[2 * i], b[2 * j]);
        return order != 0 ? order : Long.compareUnsigned(a[2 * i + 1], b[2 * j + 1]);
    }

    /**
     * Some rows, in the columns of the merged block.
     *
     * @param readAheadBytes the approximate size of each read
     */
    RowSource rows(int group, int from, int to, long readAheadBytes) throws IOException {
        if (hasSameColumns) {
            return new FileRowSource(
                    reader.range(group, from, to).file, group, from, to, readAheadBytes);
        }
        try {
            SortedTraces traces = SortedTraces.of(reader.readRows(group, from, to));
            if (traces.count() != to - from) {
                throw new IOException(
                        "%s: row group %d has traces without a span"
                                .formatted(reader.meta().blockId(), group));
            }
            return new InMemoryRowSource(traces, merged);
        } catch (IOException e) {
            throw damaged(e);
        }
    }

    IOException damaged(IOException cause) {
        return cause instanceof InterruptedIOException
                ? cause
                : new DamagedInputException(reader.meta(), cause);
    }
}
