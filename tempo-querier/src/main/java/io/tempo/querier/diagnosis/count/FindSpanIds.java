package io.tempo.querier.diagnosis.count;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A query that reads the full ids of a few spans from their blocks, because the span summaries in a
 * block's index hold only shortened span ids.
 *
 * @param traces the keys of the traces that contain the spans
 * @param spans the {@linkplain OrphanSpans#keyOf keys} of the spans
 */
public record FindSpanIds(TraceRange extent, HashIndex traces, HashIndex spans)
        implements RowsQuery {
    /**
     * The column of the result list that holds the span's {@linkplain OrphanSpans#keyOf key}. The
     * next columns hold its full span id and trace id.
     */
    public static final int KEY = 0;

    public static final int ID = 1;
    public static final int TRACE_ID_HIGH = 2;
    public static final int TRACE_ID_LOW = 3;

    @Override
    public void answer(CountedRowGroup source, RowsResult.Builder answer) throws IOException {
        TraceRows rows = source.traces();
        int[] found =
                IntStream.range(0, rows.size())
                        .filter(row -> traces.find(rows.hash(row) + source.salt()) >= 0)
                        .toArray();
        if (found.length == 0) {
            return;
        }
        TraceTable table = source.table(found);
        table.readAhead(List.of(TableColumn.Derived.STRUCTURE, TraceTable.NumberField.SPAN_ID));
        long[] ids = table.numbers(TraceTable.NumberField.SPAN_ID);
        for (int i = 0; i < found.length; i++) {
            long trace = rows.hash(found[i]) + source.salt();
            for (int span = table.traceSpanStart()[i];
                    span < table.traceSpanStart()[i + 1];
                    span++) {
                long key = OrphanSpans.keyOf(trace, SpanRows.shortId(ids[span]));
                if (spans.find(key) >= 0) {
                    TraceId id = table.traceId(i);
                    answer.list
                            .addRow()
                            .set(KEY, key)
                            .set(ID, ids[span])
                            .set(TRACE_ID_HIGH, id.high())
                            .set(TRACE_ID_LOW, id.low());
                }
            }
        }
    }
}
