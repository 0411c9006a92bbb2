package io.tempo.querier.facts;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TraceId;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A query that reads the full ids of a few spans from their blocks, because facts hold only
 * shortened span ids.
 *
 * @param traces the keys of the traces that contain the spans
 * @param spans the {@linkplain OrphanSpans#keyOf keys} of the spans
 */
public record FindSpanIds(ReadWindow window, HashIndex traces, HashIndex spans)
        implements FactQuery {
    /**
     * The column of the result list that holds the span's {@linkplain OrphanSpans#keyOf key}. The
     * next columns hold its full span id and trace id.
     */
    public static final int KEY = 0;

    public static final int ID = 1;
    public static final int TRACE_ID_HIGH = 2;
    public static final int TRACE_ID_LOW = 3;

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        TraceFacts facts = source.traces();
        int[] found =
                IntStream.range(0, facts.size())
                        .filter(row -> traces.find(facts.hash(row) + source.salt()) >= 0)
                        .toArray();
        if (found.length == 0) {
            return;
        }
        TraceTable table = source.table(found);
        table.readAhead(List.of(TableColumn.Derived.STRUCTURE, TraceTable.NumberField.SPAN_ID));
        long[] ids = table.numbers(TraceTable.NumberField.SPAN_ID);
        for (int i = 0; i < found.length; i++) {
            long trace = facts.hash(found[i]) + source.salt();
            for (int span = table.traceSpanStart()[i];
                    span < table.traceSpanStart()[i + 1];
                    span++) {
                long key = OrphanSpans.keyOf(trace, SpanFacts.shortId(ids[span]));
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
