package io.tempo.core.block;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.parquet.ParquetWriter;

import java.io.IOException;

/**
 * Splits sorted traces into row groups. The boundaries are the same however the traces are divided
 * into batches. A row group within one batch is written directly from its columns; one that spans
 * batches is first copied into separate columns. Not thread-safe.
 */
final class RowGroupSplitter {

    /**
     * Copied traces with more heap bytes than this are written as a row group, whatever its
     * estimated size, which does not count the lengths of texts.
     */
    static final long MAX_COPIED_BYTES = 512 << 20;

    private final ParquetWriter out;
    private final BlockSchema schema;
    private final long rowGroupBytes;
    private final long mostCopiedBytes;
    private final WrittenTraces written;

    /** The last batch, some of whose traces are not in a row group yet. */
    private SortedTraces piece;

    private RowGroupSizes sizes;

    /** Created when a row group is written directly from the batch. */
    private RowGroupWriter writer;

    private int from;
    private int to;

    /** Traces of earlier batches that start the row group; null if there are none. */
    private SpanColumnsBuilder copies;

    /** Estimated size of all traces that are in no row group yet. */
    private long size;

    /** The names of the same traces. */
    private RowGroupNameCounter names = new RowGroupNameCounter();

    RowGroupSplitter(
            ParquetWriter out,
            BlockSchema schema,
            long rowGroupBytes,
            long mostCopiedBytes,
            WrittenTraces written) {
        this.out = out;
        this.schema = schema;
        this.rowGroupBytes = rowGroupBytes;
        this.mostCopiedBytes = mostCopiedBytes;
        this.written = written;
    }

    /** Adds traces by their positions in the layout; they follow all that were added before. */
    void add(SortedTraces traces, int first, int end) throws IOException {
        if (traces != piece || first != to) {
            copyRest();
            from = first;
            to = first;
        }
        if (traces != piece) {
            piece = traces;
            sizes = new RowGroupSizes(traces.columns, traces.layout, schema.version());
            writer = null;
        }
        for (int t = first; t < end; t++) {
            size += sizes.ofTrace(t);
            to = t + 1;
            names.add(traces.columns, traces.layout, t);
            if (size > rowGroupBytes || names.isFull()) {
                endRowGroup();
            }
        }
    }

    /** Writes the remaining traces. */
    void finish() throws IOException {
        endRowGroup();
        piece = null;
        sizes = null;
        writer = null;
    }

    private void endRowGroup() throws IOException {
        if (copies != null) {
            copyRest();
            writeCopies();
        } else if (from < to) {
            if (writer == null) {
                writer = writer(piece);
            }
            write(writer, piece, from, to);
            from = to;
        }
        size = 0;
        names = new RowGroupNameCounter();
    }

    /** Copies the batch's traces that are not in a row group yet. */
    private void copyRest() throws IOException {
        for (; from < to; from++) {
            if (copies == null) {
                copies = new SpanColumnsBuilder();
            }
            piece.copy(from, copies);
            if (copies.memoryBytes() > mostCopiedBytes) {
                writeCopies();
                size = 0;
                for (int t = from + 1; t < to; t++) {
                    size += sizes.ofTrace(t);
                }
            }
        }
    }

    private void writeCopies() throws IOException {
        if (copies == null) {
            return;
        }
        SpanColumns columns = copies.columns();
        copies = null;
        SortedTraces traces = new SortedTraces(columns, TraceLayout.of(columns));
        write(writer(traces), traces, 0, traces.count());
    }

    private RowGroupWriter writer(SortedTraces traces) {
        return new RowGroupWriter(
                traces.columns, traces.layout, traces.sets(), traces.summaries(), schema);
    }

    private void write(RowGroupWriter rowGroup, SortedTraces traces, int first, int end)
            throws IOException {
        rowGroup.write(out, first, end);
        written.addRowGroup(traces, first, end);
    }
}
