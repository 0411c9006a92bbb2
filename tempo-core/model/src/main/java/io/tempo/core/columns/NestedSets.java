package io.tempo.core.columns;

import io.tempo.core.model.SeededHash;

import java.util.Arrays;
import java.util.function.IntPredicate;

/**
 * The nested set numbering of spans: each span's left and right number, its parent's left number,
 * and its number of direct children. Indexed by position in a {@link TraceLayout} or a {@link
 * TraceTable}. Immutable; thread-safe.
 *
 * <p>A trace's roots are the spans without a parent id. A span's parent is the span with that id;
 * where two share it, a client and a server, a server span belongs to the client span and any other
 * to the server span. Numbers are given depth first from each root, in stored order, counting from
 * 1.
 *
 * <p>A parent that is not in the trace (it is in another system, or has not arrived) gets numbers
 * all the same, after those of the roots: so its children are siblings, and each of them has its
 * descendants. No span has the parent's numbers.
 *
 * <p>Spans that are among their own ancestors, and what is below them, have 0 throughout, as have
 * all spans of a trace where spans of three kinds share an id. Of the parts of a span, which have
 * one id and kind, the first has the children.
 */
public final class NestedSets {

    private static final int KIND_SERVER = 2;
    private static final int KIND_CLIENT = 3;

    public final int[] left;
    public final int[] right;

    /** The parent's left number; -1 for a root. */
    public final int[] parent;

    /** Direct children, also of spans without numbers. */
    public final int[] childCount;

    private NestedSets(int spans) {
        left = new int[spans];
        right = new int[spans];
        parent = new int[spans];
        childCount = new int[spans];
    }

    /** The numbers of all spans of a layout. */
    public static NestedSets of(SpanColumns columns, TraceLayout layout) {
        NestedSets sets = new NestedSets(layout.spanCount);
        Numbering numbering = new Numbering(sets, layout.traceSpanStart, layout.traceCount);
        for (int t = 0; t < layout.traceCount; t++) {
            int from = layout.traceSpanStart[t];
            int count = layout.traceSpanStart[t + 1] - from;
            for (int i = 0; i < count; i++) {
                int span = layout.spans[from + i];
                numbering.id[i] = columns.spanId[span];
                numbering.parentId[i] = columns.spanParentId[span];
                numbering.kind[i] = columns.spanKind[span];
            }
            numbering.number(from, count);
        }
        return sets;
    }

    /**
     * The numbers of spans that lie trace after trace.
     *
     * @param traceSpanStart first span of each trace, and one more
     * @param ids a span id each
     * @param parentIds each span's parent ID; 0 for none
     * @param kinds each span's kind, as OTLP numbers them
     */
    public static NestedSets of(int[] traceSpanStart, long[] ids, long[] parentIds, int[] kinds) {
        int traces = traceSpanStart.length - 1;
        NestedSets sets = new NestedSets(traceSpanStart[traces]);
        Numbering numbering = new Numbering(sets, traceSpanStart, traces);
        for (int t = 0; t < traces; t++) {
            int from = traceSpanStart[t];
            int count = traceSpanStart[t + 1] - from;
            System.arraycopy(ids, from, numbering.id, 0, count);
            System.arraycopy(parentIds, from, numbering.parentId, 0, count);
            System.arraycopy(kinds, from, numbering.kind, 0, count);
            numbering.number(from, count);
        }
        return sets;
    }

    /**
     * The numbers of some traces of a table; those of the others are 0.
     *
     * @param traces which traces, by their position in the table
     */
    public static NestedSets of(TraceTable table, IntPredicate traces) {
        NestedSets sets = new NestedSets(table.spanCount());
        int[] start = table.traceSpanStart();
        Numbering numbering = new Numbering(sets, start, table.traceCount());
        long[] ids = table.numbers(TraceTable.NumberField.SPAN_ID);
        long[] parentIds = table.numbers(TraceTable.NumberField.SPAN_PARENT_ID);
        long[] kinds = table.numbers(TraceTable.NumberField.SPAN_KIND);
        for (int t = 0; t < table.traceCount(); t++) {
            if (!traces.test(t)) {
                continue;
            }
            int from = start[t];
            int count = start[t + 1] - from;
            System.arraycopy(ids, from, numbering.id, 0, count);
            System.arraycopy(parentIds, from, numbering.parentId, 0, count);
            for (int i = 0; i < count; i++) {
                numbering.kind[i] = (int) kinds[from + i];
            }
            numbering.number(from, count);
        }
        return sets;
    }

    /** Numbers one trace after another. */
    private static final class Numbering {

        private final int[] left;
        private final int[] right;
        private final int[] parent;
        private final int[] childCount;

        // The following arrays describe the current trace, indexed by a span's position in it.

        final long[] id;

        /** Each span's parent ID; 0 for none. */
        final long[] parentId;

        final int[] kind;

        /** Place of a span's parent, -1 for none. */
        private final int[] parentAt;

        private final int[] firstChild;
        private final int[] nextSibling;

        /** The second span with the same id, -1 for none. */
        private final int[] twin;

        private int[] idTable = new int[64];
        private int mask;

        Numbering(NestedSets sets, int[] traceSpanStart, int traces) {
            left = sets.left;
            right = sets.right;
            parent = sets.parent;
            childCount = sets.childCount;
            int longest = 0;
            for (int t = 0; t < traces; t++) {
                longest = Math.max(longest, traceSpanStart[t + 1] - traceSpanStart[t]);
            }
            id = new long[longest];
            parentId = new long[longest];
            kind = new int[longest];
            parentAt = new int[longest];
            firstChild = new int[longest];
            nextSibling = new int[longest];
            twin = new int[longest];
        }

        void number(int from, int count) {
            if (!indexIds(count)) {
                return;
            }
            Arrays.fill(firstChild, 0, count, -1);
            boolean parentsMissing = false;
            for (int i = count - 1; i >= 0; i--) {
                int p = parentId[i] == 0 ? -1 : findParent(i);
                parentAt[i] = p;
                if (p >= 0) {
                    nextSibling[i] = firstChild[p];
                    firstChild[p] = i;
                    childCount[from + p]++;
                } else {
                    parentsMissing |= parentId[i] != 0;
                }
            }
            int counter = 1;
            for (int i = 0; i < count; i++) {
                if (parentId[i] == 0) {
                    counter = walk(from, i, -1, counter);
                }
            }
            if (parentsMissing) {
                numberBelowMissing(from, count, counter);
            }
        }

        /** Numbers the trees below parents that are not in the trace. */
        private void numberBelowMissing(int from, int count, int start) {
            // The table of ids has served; from here on it finds the first child of a missing
            // parent, and twin the last one.
            clearTable(count);
            for (int i = 0; i < count; i++) {
                if (parentId[i] == 0 || parentAt[i] >= 0) {
                    continue;
                }
                nextSibling[i] = -1;
                int slot = slot(parentId[i]);
                while (idTable[slot] != 0 && parentId[idTable[slot] - 1] != parentId[i]) {
                    slot = slot + 1 & mask;
                }
                if (idTable[slot] == 0) {
                    idTable[slot] = i + 1;
                } else {
                    nextSibling[twin[idTable[slot] - 1]] = i;
                }
                twin[idTable[slot] - 1] = i;
            }
            int counter = start;
            for (int i = 0; i < count; i++) {
                if (parentId[i] != 0 && parentAt[i] < 0 && left[from + i] == 0) {
                    int missing = counter++;
                    for (int child = i; child >= 0; child = nextSibling[child]) {
                        counter = walk(from, child, missing, counter);
                    }
                    counter++;
                }
            }
        }

        /** Numbers a span and the tree below it; gives the next number. */
        private int walk(int from, int top, int parentOfTop, int start) {
            int counter = start;
            int at = top;
            parent[from + top] = parentOfTop;
            left[from + top] = counter++;
            while (true) {
                int child = firstChild[at];
                if (child >= 0) {
                    parent[from + child] = left[from + at];
                    left[from + child] = counter++;
                    at = child;
                    continue;
                }
                right[from + at] = counter++;
                while (at != top && nextSibling[at] < 0) {
                    at = parentAt[at];
                    right[from + at] = counter++;
                }
                if (at == top) {
                    return counter;
                }
                int up = parentAt[at];
                at = nextSibling[at];
                parent[from + at] = left[from + up];
                left[from + at] = counter++;
            }
        }

        /** Enters the ids of a trace's spans; false if spans of three kinds share one. */
        private boolean indexIds(int count) {
            clearTable(count);
            Arrays.fill(twin, 0, count, -1);
            for (int i = 0; i < count; i++) {
                int slot = slot(id[i]);
                while (idTable[slot] != 0 && id[idTable[slot] - 1] != id[i]) {
                    slot = slot + 1 & mask;
                }
                int first = idTable[slot] - 1;
                if (first < 0) {
                    idTable[slot] = i + 1;
                } else if (kind[i] == kind[first]) {
                    continue; // a further part of the first
                } else if (twin[first] < 0) {
                    twin[first] = i;
                } else if (kind[i] != kind[twin[first]]) {
                    return false;
                }
            }
            return true;
        }

        private void clearTable(int count) {
            int size = Integer.highestOneBit(Math.max(1, count)) * 4;
            if (idTable.length < size) {
                idTable = new int[size];
            } else {
                Arrays.fill(idTable, 0, size, 0);
            }
            mask = size - 1;
        }

        private int findParent(int span) {
            long wantedId = parentId[span];
            int slot = slot(wantedId);
            while (idTable[slot] != 0) {
                int first = idTable[slot] - 1;
                if (id[first] == wantedId) {
                    int second = twin[first];
                    if (second < 0) {
                        return first;
                    }
                    int wanted = kind[span] == KIND_SERVER ? KIND_CLIENT : KIND_SERVER;
                    if (kind[first] == wanted) {
                        return first;
                    }
                    return kind[second] == wanted ? second : -1;
                }
                slot = slot + 1 & mask;
            }
            return -1;
        }

        private int slot(long key) {
            return SeededHash.of(key) & mask;
        }
    }
}
