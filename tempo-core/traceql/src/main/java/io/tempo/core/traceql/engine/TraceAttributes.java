package io.tempo.core.traceql.engine;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.traceql.FieldExpression.Attribute;

import java.util.Arrays;
import java.util.List;

/**
 * Chooses the span whose attribute is the value of {@code trace.x}. Among the spans that have the
 * attribute, roots come first, then earlier starts, then lower span IDs, so the order in which
 * spans are stored does not matter. Log records are never chosen.
 *
 * <p>Costs one pass over the spans that have the attribute. Start times and IDs are large columns,
 * and are read only if a trace needs them to decide.
 */
final class TraceAttributes {

    /** The columns that are always read, besides the attribute. */
    static final List<TableColumn> COLUMNS =
            List.of(TableColumn.Derived.STRUCTURE, NumberField.SPAN_NESTED_SET_PARENT);

    /** The kind decides between a client and a server span that share an ID, as in Zipkin. */
    private static final NumberField[] ORDER = {
        NumberField.SPAN_START, NumberField.SPAN_ID, NumberField.SPAN_KIND
    };

    private final TraceTable table;
    private final long[][] order = new long[ORDER.length][];

    private TraceAttributes(TraceTable table) {
        this.table = table;
    }

    /** For each span, the chosen span of its trace; -1 if no span there has the attribute. */
    static int[] origins(TableContext context, Attribute attribute) {
        Bits having = context.withoutRecords();
        new FieldPredicate(context, attribute.own(), new FieldTest.Presence(true), true)
                .retain(having);
        int[] origins = new int[context.spanCount()];
        Arrays.fill(origins, -1);
        if (!having.isEmpty()) {
            new TraceAttributes(context.table).choose(having, origins);
        }
        return origins;
    }

    private void choose(Bits having, int[] origins) {
        int[] first = table.traceSpanStart();
        Bits roots = roots(having);
        for (int trace = 0; trace < table.traceCount(); trace++) {
            int from = first[trace];
            int to = first[trace + 1];
            Bits candidates = roots.next(from, to) < to ? roots : having;
            int chosen = -1;
            for (int s = candidates.next(from, to); s < to; s = candidates.next(s + 1, to)) {
                if (chosen < 0 || precedes(s, chosen)) {
                    chosen = s;
                }
            }
            Arrays.fill(origins, from, to, chosen);
        }
    }

    private Bits roots(Bits spans) {
        long[] parents = table.numbers(NumberField.SPAN_NESTED_SET_PARENT);
        Bits roots = Bits.none(spans.size());
        for (int s = spans.next(0); s < spans.size(); s = spans.next(s + 1)) {
            // The number is 0 in a trace whose IDs form no tree.
            if (parents[s] < 0
                    || (parents[s] == 0 && table.numbers(NumberField.SPAN_PARENT_ID)[s] == 0)) {
                roots.set(s);
            }
        }
        return roots;
    }

    private boolean precedes(int span, int other) {
        for (int i = 0; i < ORDER.length; i++) {
            if (order[i] == null) {
                order[i] = table.numbers(ORDER[i]);
            }
            if (order[i][span] != order[i][other]) {
                return Long.compareUnsigned(order[i][span], order[i][other]) < 0;
            }
        }
        return false;
    }
}
