package io.tempo.core.facts;

import io.tempo.core.calls.CallIntrinsics;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.recent.SegmentSlice;

import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The facts of the traces, errors and spans in a table of spans, held in memory. The name of each
 * span and the outcome of each trace are computed once, when these facts are built.
 */
public final class TableFacts implements RowGroupFacts {
    /**
     * The columns of a span table that are read to summarize any trace. Traces with errors need
     * more.
     */
    public static final List<TableColumn> COLUMNS =
            Stream.<List<? extends TableColumn>>of(
                            List.of(
                                    TableColumn.Derived.STRUCTURE,
                                    TableColumn.Derived.TRACE_IDS,
                                    NumberField.SPAN_ID,
                                    NumberField.SPAN_START,
                                    NumberField.SPAN_DURATION,
                                    NumberField.SPAN_PARENT_ID,
                                    NumberField.SPAN_NESTED_SET_LEFT,
                                    NumberField.SPAN_NESTED_SET_PARENT,
                                    StringField.SPAN_TRACE_STATE),
                            CallIntrinsics.COLUMNS,
                            Deployment.COLUMNS,
                            OperationNamer.COLUMNS)
                    .<TableColumn>flatMap(List::stream)
                    .toList();

    private final TraceFacts traces;
    private final int[] chunkStarts;
    private final List<SpanFacts> chunks;

    TableFacts(TraceFacts traces, int[] chunkStarts, List<SpanFacts> chunks) {
        this.traces = traces;
        this.chunkStarts = chunkStarts;
        this.chunks = chunks;
    }

    /**
     * Summarizes each trace, error and span of a table, in the order of its traces.
     *
     * @throws UncheckedIOException if a block cannot be read
     */
    public static TableFacts of(TraceTable table) {
        FactBuilder.Output facts = new FactBuilder.Output();
        facts.add(table);
        return facts.build();
    }

    /**
     * Returns the facts of a {@link SegmentSlice}, a batch of spans in memory that no longer
     * changes. They are built on first use, and then cached with the slice.
     */
    public static TableFacts of(SegmentSlice slice) {
        TableFacts rows = keptWith(slice).orElse(null);
        if (rows == null) {
            rows = of(slice.table());
            slice.keep(TableFacts.class, rows, rows.memoryBytes());
        }
        return rows;
    }

    /**
     * Returns the facts that {@link #of(SegmentSlice)} has cached; empty if they have not been
     * built yet.
     */
    public static Optional<TableFacts> keptWith(SegmentSlice slice) {
        return Optional.ofNullable(slice.kept(TableFacts.class, TableFacts.class));
    }

    @Override
    public TraceFacts traces() {
        return traces;
    }

    @Override
    public int[] chunkStarts() {
        return chunkStarts;
    }

    List<SpanFacts> chunks() {
        return chunks;
    }

    @Override
    public void read(
            BitSet wanted, Set<SpanFacts.Page> pages, ReadThrottle gate, ChunkVisitor visitor) {
        wanted.stream().forEach(number -> visitor.visit(number, chunks.get(number)));
    }

    @Override
    public long memoryBytes() {
        return traces.memoryBytes() + chunks.stream().mapToLong(SpanFacts::memoryBytes).sum();
    }
}
