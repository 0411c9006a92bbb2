package io.tempo.core.split;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SeededHash;
import io.tempo.core.model.ValueType;

import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds spans that were sent twice and so are in several fragments of a trace. As in a merge, a
 * repeat has the id, the kind and the content of an earlier span. Content is read only for traces
 * in which two spans have the same id and kind.
 */
final class RepeatedSpans {
    private RepeatedSpans() {}

    /** The positions of the repeated spans in a joined table that has kept its repeats. */
    static BitSet in(JoinedTable table) {
        BitSet repeats = new BitSet();
        int[] traces = suspects(table);
        if (traces.length == 0) {
            return repeats;
        }
        TraceTable some = table.select(traces);
        long[] content = fingerprints(some);
        long[] ids = some.numbers(NumberField.SPAN_ID);
        int[] start = some.traceSpanStart();
        for (int t = 0; t < traces.length; t++) {
            Set<Long> seen = new HashSet<>();
            int shift = table.traceSpanStart()[traces[t]] - start[t];
            for (int span = start[t]; span < start[t + 1]; span++) {
                repeats.set(span + shift, ids[span] != 0 && !seen.add(content[span]));
            }
        }
        return repeats;
    }

    private static int[] suspects(TraceTable table) {
        long[] keys = new long[table.spanCount()];
        mix(keys, table, NumberField.SPAN_ID, NumberField.SPAN_KIND);
        int[] start = table.traceSpanStart();
        return IntStream.range(0, table.traceCount())
                .filter(t -> hasEqual(keys, start[t], start[t + 1]))
                .toArray();
    }

    private static boolean hasEqual(long[] keys, int from, int to) {
        Arrays.sort(keys, from, to);
        for (int i = from + 1; i < to; i++) {
            if (keys[i] == keys[i - 1]) {
                return true;
            }
        }
        return false;
    }

    /**
     * A 64-bit hash of the content of each span. Texts are hashed by their ids, since equal texts
     * have equal ids in a joined column.
     */
    private static long[] fingerprints(TraceTable table) {
        long[] spans = ofAttributes(table, AttributeScope.SPAN, table.spanCount());
        mix(
                spans,
                table,
                NumberField.SPAN_ID,
                NumberField.SPAN_KIND,
                NumberField.SPAN_PARENT_ID,
                NumberField.SPAN_START,
                NumberField.SPAN_DURATION,
                NumberField.SPAN_STATUS);
        mix(
                spans,
                table,
                StringField.SPAN_NAME,
                StringField.SPAN_STATUS_MESSAGE,
                StringField.SPAN_TRACE_STATE);

        long[] events =
                ofAttributes(table, AttributeScope.EVENT, table.spanEventStart()[spans.length]);
        mix(events, table, NumberField.EVENT_TIME_SINCE_START);
        mix(events, table, StringField.EVENT_NAME);
        mixChildren(spans, table.spanEventStart(), events);

        long[] links =
                ofAttributes(table, AttributeScope.LINK, table.spanLinkStart()[spans.length]);
        mix(links, table, StringField.LINK_TRACE_ID, StringField.LINK_SPAN_ID);
        mixChildren(spans, table.spanLinkStart(), links);
        return spans;
    }

    private static long[] ofAttributes(TraceTable table, AttributeScope scope, int owners) {
        long[] hashes = new long[owners];
        table.readAhead(List.of(new TableColumn.AllAttributes(scope)));
        long[] keyNumber = {0};
        table.visitAttributeKeys(
                scope,
                key -> {
                    AttributeEntries entries = table.attributeEntries(scope, key);
                    keyNumber[0]++;
                    for (int row = 0; entries != null && row < entries.count(); row++) {
                        int owner = entries.owners()[row];
                        hashes[owner] =
                                mixValue(SeededHash.mix(hashes[owner], keyNumber[0]), entries, row);
                    }
                    return true;
                });
        table.releaseAttributes(scope);
        return hashes;
    }

    private static long mixValue(long before, AttributeEntries entries, int row) {
        long hash = SeededHash.mix(before, entries.types()[row]);
        long value = entries.values()[row];
        if (!ValueType.isArray(entries.types()[row])) {
            return SeededHash.mix(hash, value);
        }
        for (int i = 0; i < ValueType.arrayCount(value); i++) {
            hash = SeededHash.mix(hash, entries.elements()[ValueType.arrayStart(value) + i]);
        }
        return hash;
    }

    private static void mix(long[] hashes, TraceTable table, NumberField... fields) {
        table.readAhead(List.of(fields));
        for (NumberField field : fields) {
            long[] column = table.numbers(field);
            Arrays.setAll(hashes, i -> SeededHash.mix(hashes[i], column[i]));
        }
    }

    private static void mix(long[] hashes, TraceTable table, StringField... fields) {
        table.readAhead(List.of(fields));
        for (StringField field : fields) {
            int[] column = table.strings(field).ids();
            Arrays.setAll(hashes, i -> SeededHash.mix(hashes[i], column[i]));
        }
    }

    private static void mixChildren(long[] spans, int[] start, long[] children) {
        for (int span = 0; span < spans.length; span++) {
            for (int child = start[span]; child < start[span + 1]; child++) {
                spans[span] = SeededHash.mix(spans[span], children[child]);
            }
        }
    }
}
