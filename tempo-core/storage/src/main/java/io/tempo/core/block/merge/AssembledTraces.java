package io.tempo.core.block.merge;

import io.tempo.core.block.BlockSchema;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.parquet.RowSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assembles traces from their fragments in memory during a merge: those with duplicate spans, and
 * those that a filter has to see as a whole. Not thread-safe.
 */
final class AssembledTraces {

    /** Gaps of up to this many rows are read through, instead of starting another read. */
    private static final int LARGEST_GAP = 64;

    private static final int MAX_ROWS_AT_ONCE = 1 << 10;

    private final SpanColumnsBuilder builder = new SpanColumnsBuilder();
    private SortedTraces traces;

    /**
     * Reads the traces, input by input: of spans with one id, that of the first input stays.
     *
     * @param wanted positions in the plan
     */
    static AssembledTraces read(MergePlan plan, BitSet wanted) throws IOException {
        AssembledTraces assembled = new AssembledTraces();
        List<int[]> rows = rows(plan, wanted);
        List<Integer> byInput =
                IntStream.range(0, rows.size())
                        .boxed()
                        .sorted(Comparator.comparingInt(range -> plan.ranges.get(range).place))
                        .toList();
        for (int range : byInput) {
            assembled.read(plan.ranges.get(range), rows.get(range));
        }
        SpanColumns columns = assembled.builder.columns();
        assembled.traces = new SortedTraces(columns, TraceLayout.of(columns));
        return assembled;
    }

    /** The rows to read of each range. */
    private static List<int[]> rows(MergePlan plan, BitSet wanted) {
        int[] count = new int[plan.ranges.size()];
        List<int[]> rows = new ArrayList<>(Arrays.asList(new int[count.length][0]));
        for (int t = wanted.nextSetBit(0); t >= 0; t = wanted.nextSetBit(t + 1)) {
            for (int part = plan.partStart[t]; part < plan.partStart[t + 1]; part++) {
                int range = plan.partRange[part];
                int[] known = rows.get(range);
                if (count[range] == known.length) {
                    known = Arrays.copyOf(known, Math.max(16, 2 * known.length));
                    rows.set(range, known);
                }
                known[count[range]++] = plan.partRow[part];
            }
        }
        for (int range = 0; range < count.length; range++) {
            rows.set(range, Arrays.copyOf(rows.get(range), count[range]));
        }
        return rows;
    }

    private void read(MergePlan.Range range, int[] rows) throws IOException {
        int next = 0;
        while (next < rows.length) {
            int from = next;
            while (++next < rows.length
                    && rows[next] - rows[next - 1] <= LARGEST_GAP
                    && rows[next] - rows[from] < MAX_ROWS_AT_ONCE) {}
            read(range, rows, from, next);
        }
    }

    private void read(MergePlan.Range range, int[] rows, int from, int to) throws IOException {
        int first = range.fromRow + rows[from];
        int end = range.fromRow + rows[to - 1] + 1;
        SortedTraces read;
        try {
            read = SortedTraces.of(range.input.reader().readRows(range.rowGroup, first, end));
            if (read.count() != end - first) {
                throw new IOException("has traces without a span");
            }
        } catch (IOException e) {
            throw range.input.damaged(e);
        }
        SpanCopier copier = new SpanCopier(read.columns, builder);
        for (int i = from; i < to; i++) {
            int trace = range.fromRow + rows[i] - first;
            int spanEnd = read.layout.traceSpanStart[trace + 1];
            for (int s = read.layout.traceSpanStart[trace]; s < spanEnd; s++) {
                copier.copy(read.layout.spans[s]);
            }
        }
    }

    int duplicateSpans() {
        return traces.layout.duplicateSpans;
    }

    /**
     * Returns the traces that a filter drops, by their order among these. They keep their rows; the
     * other traces lose the spans that a {@link SpanDropFilter} drops.
     */
    BitSet apply(DropFilter filter) throws IOException {
        SpanTable table = new SpanTable(traces.columns, traces.layout);
        if (!(filter instanceof SpanDropFilter ofSpans)) {
            return filter.dropped(table);
        }
        BitSet spans = ofSpans.droppedSpans(table);
        BitSet dropped = SpanDropFilter.tracesWithOnly(spans, table);
        int[] start = traces.layout.traceSpanStart;
        dropped.stream().forEach(trace -> spans.clear(start[trace], start[trace + 1]));
        SpanColumnsBuilder kept = new SpanColumnsBuilder();
        SpanCopier copier = new SpanCopier(traces.columns, kept);
        for (int s = spans.nextClearBit(0); s < table.spanCount(); s = spans.nextClearBit(s + 1)) {
            copier.copy(traces.layout.spans[s]);
        }
        SpanColumns columns = kept.columns();
        traces = new SortedTraces(columns, TraceLayout.of(columns));
        return dropped;
    }

    RowSource rows(BlockSchema schema) {
        return new InMemoryRowSource(traces, schema);
    }
}
