package io.tempo.core.block;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.NestedSets;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;

import java.io.IOException;
import java.util.function.Function;

/**
 * The trees of a row group's traces: as stored, and completed where spans were stored without
 * numbers. Tempo does not number spans that are unreachable from a root, and treats a parent id of
 * eight zero bytes as a missing parent; such traces are renumbered, which requires reading their
 * span ids. Not thread-safe.
 */
final class StoredSpanTrees {

    private static final byte[] EMPTY = new byte[0];

    private final BlockTraceTable table;
    private final RowRange rows;
    private final BlockSchema schema;

    /** Whether a trace has spans that were stored without numbers; null until known. */
    private boolean[] incomplete;

    private boolean anyIncomplete;

    /** Numbers of the incomplete traces. */
    private NestedSets computed;

    StoredSpanTrees(BlockTraceTable table, RowRange rows) {
        this.table = table;
        this.rows = rows;
        this.schema = rows.schema;
    }

    long[] left() throws IOException {
        return completed(stored(schema.spanNestedSetLeft), sets -> sets.left);
    }

    long[] right() throws IOException {
        return completed(stored(schema.spanNestedSetRight), sets -> sets.right);
    }

    long[] parent() throws IOException {
        return completed(stored(schema.spanNestedSetParent), sets -> sets.parent);
    }

    /** Direct children of each span; counted where the version does not store them. */
    long[] childCount() throws IOException {
        if (schema.spanChildCount < 0) {
            return widened(NestedSets.of(table, trace -> true).childCount);
        }
        if (!mayHaveUnnumberedSpans()) {
            return stored(schema.spanChildCount);
        }
        if (incomplete == null) {
            findIncomplete(stored(schema.spanNestedSetLeft));
        }
        return completed(stored(schema.spanChildCount), sets -> sets.childCount);
    }

    /**
     * The names (or services) of roots, with those of roots that were not recognised when the block
     * was written.
     *
     * @param stored the column as stored
     * @param ofSpans the same text of each span
     */
    StringColumn rootTexts(StringColumn stored, SpanTexts ofSpans) throws IOException {
        if (!hasEmpty(stored) || !mayHaveUnnumberedSpans()) {
            return stored;
        }
        long[] left = stored(schema.spanNestedSetLeft);
        long[] parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        int[] start = table.traceSpanStart();
        ByteDictionary dictionary = new ByteDictionary();
        int[] ids = new int[table.traceCount()];
        for (int trace = 0; trace < ids.length; trace++) {
            int id = stored.ids()[trace];
            int root =
                    stored.strings().length(id) == 0
                            ? unrecognisedRoot(left, parentIds, start[trace], start[trace + 1])
                            : -1;
            if (root < 0) {
                ids[trace] = intern(dictionary, stored.strings(), id);
            } else {
                ids[trace] = ofSpans.intern(root, dictionary);
            }
        }
        return new StringColumn(ids, dictionary.strings());
    }

    /**
     * Whether {@link #rootTexts} may differ from a stored column of root names or root services.
     * The column is empty for a trace whose root was not recognised when the block was written.
     */
    boolean mayHaveOtherRootTexts(int leaf) throws IOException {
        return rows.mayContain(leaf, EMPTY) && mayHaveUnnumberedSpans();
    }

    /** Supplies a text field of each span. */
    interface SpanTexts {
        /** Adds the text of a span to a dictionary. */
        int intern(int span, ByteDictionary dictionary);
    }

    static int intern(ByteDictionary dictionary, ByteStrings strings, int id) {
        return dictionary.intern(strings.bytes(), strings.offset(id), strings.length(id));
    }

    private boolean mayHaveUnnumberedSpans() throws IOException {
        return !rows.isAllPositive(schema.spanNestedSetLeft);
    }

    private static boolean hasEmpty(StringColumn column) {
        for (int id : column.ids()) {
            if (column.strings().length(id) == 0) {
                return true;
            }
        }
        return false;
    }

    /** The last span without a parent in a trace that was stored without any numbers, or -1. */
    private static int unrecognisedRoot(long[] left, long[] parentIds, int from, int to) {
        int root = -1;
        for (int span = from; span < to; span++) {
            if (left[span] != 0) {
                return -1;
            }
            if (parentIds[span] == 0) {
                root = span;
            }
        }
        return root;
    }

    private long[] stored(int leaf) throws IOException {
        return rows.readRequired(leaf, table.spanCount()).numbers();
    }

    private long[] completed(long[] stored, Function<NestedSets, int[]> column) {
        if (incomplete == null) {
            findIncomplete(stored);
        }
        if (!anyIncomplete) {
            return stored;
        }
        if (computed == null) {
            computed = NestedSets.of(table, trace -> incomplete[trace]);
        }
        int[] anew = column.apply(computed);
        int[] start = table.traceSpanStart();
        long[] numbers = stored.clone();
        for (int trace = 0; trace < incomplete.length; trace++) {
            for (int s = start[trace]; incomplete[trace] && s < start[trace + 1]; s++) {
                numbers[s] = anew[s];
            }
        }
        return numbers;
    }

    /**
     * Finds the incomplete traces from any of the three columns, which are zero for the same spans.
     */
    private void findIncomplete(long[] numbers) {
        int[] start = table.traceSpanStart();
        incomplete = new boolean[table.traceCount()];
        for (int trace = 0; trace < incomplete.length; trace++) {
            for (int s = start[trace]; s < start[trace + 1]; s++) {
                incomplete[trace] |= numbers[s] == 0;
            }
            anyIncomplete |= incomplete[trace];
        }
    }

    private static long[] widened(int[] numbers) {
        long[] out = new long[numbers.length];
        for (int i = 0; i < out.length; i++) {
            out[i] = numbers[i];
        }
        return out;
    }
}
