package io.tempo.app.query;

import io.tempo.core.columns.SpanParents;

import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * The spans of a trace below their parents, siblings by start. A span whose parent is not there is
 * a root, and so is one of every circle of parents: each span is somewhere below a root, once.
 */
final class TraceTree {

    static final int NONE = -1;

    private final TraceSpans spans;
    private final int[] byStart;
    private final int[] parent;
    private final int[] firstChild;
    private final int[] nextSibling;
    private int firstRoot = NONE;

    TraceTree(TraceSpans spans) {
        this.spans = spans;
        int size = spans.size();
        this.byStart =
                IntStream.range(0, size)
                        .boxed()
                        .sorted(
                                Comparator.comparingLong(
                                        (Integer span) -> spans.get(span).startNanos()))
                        .mapToInt(Integer::intValue)
                        .toArray();
        this.parent = parents(spans, byStart);
        this.firstChild = filled(size);
        this.nextSibling = filled(size);
        // From the last on, each put before its siblings: lists come out in order of start.
        for (int i = size - 1; i >= 0; i--) {
            int span = byStart[i];
            if (parent[span] == NONE) {
                nextSibling[span] = firstRoot;
                firstRoot = span;
            } else {
                nextSibling[span] = firstChild[parent[span]];
                firstChild[parent[span]] = span;
            }
        }
    }

    private static int[] filled(int size) {
        int[] links = new int[size];
        Arrays.fill(links, NONE);
        return links;
    }

    private static int[] parents(TraceSpans spans, int[] byStart) {
        // The server has given spans that shared an id their own, so kinds do not matter.
        SpanParents tree =
                SpanParents.of(
                        Arrays.stream(byStart).mapToObj(spans::get).toList(),
                        TraceSpans.Span::id,
                        TraceSpans.Span::parentId,
                        "",
                        span -> 0);
        int[] parents = new int[byStart.length];
        for (int i = 0; i < byStart.length; i++) {
            int parent = tree.presentParent(i);
            parents[byStart[i]] = parent == SpanParents.NONE ? NONE : byStart[parent];
        }
        return parents;
    }

    TraceSpans spans() {
        return spans;
    }

    /** Spans by their start. */
    int[] byStart() {
        return byStart.clone();
    }

    int firstRoot() {
        return firstRoot;
    }

    /** {@link #NONE} for a root. */
    int parent(int span) {
        return parent[span];
    }

    /** {@link #NONE} if there is none. */
    int firstChild(int span) {
        return firstChild[span];
    }

    /** The next by start with the same parent, or the next root; {@link #NONE} after the last. */
    int nextSibling(int span) {
        return nextSibling[span];
    }

    /** Whether a root names a parent, which is not in the trace. */
    boolean isOrphan(int span) {
        return parent[span] == NONE && !spans.get(span).parentId().isEmpty();
    }
}
