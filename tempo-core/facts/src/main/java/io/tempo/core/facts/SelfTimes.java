package io.tempo.core.facts;

import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.IntSort;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.traceql.SpanKind;

import java.util.function.IntPredicate;

/**
 * Computes the self time of spans: the part of a span's duration in which none of the spans that it
 * waits for is running. It sorts the children of each span once, and allocates nothing per span.
 * Not thread-safe.
 */
final class SelfTimes {
    private static final int NONE = -1;
    private static final int MAX_AWAITED_SIBLINGS = 32;

    /**
     * The most spans of a trace that is not sorted first. Inserting many siblings takes quadratic
     * time.
     */
    private static final int MAX_UNSORTED = 128;

    private final SpanDimensionsFinder types;
    private final int[] parents;
    private final long[] starts;
    private final long[] durations;
    private final IntSort byStart;
    private final IntPredicate isLogged;

    /** The first span of the current trace. The arrays below are indexed relative to it. */
    private int first;

    private int[] order = {};
    private int[] firstChild = {};
    private int[] nextSibling = {};

    SelfTimes(TraceTable table, SpanDimensionsFinder types) {
        this.types = types;
        parents = CallParents.of(table);
        starts = table.numbers(NumberField.SPAN_START);
        durations = table.numbers(NumberField.SPAN_DURATION);
        isLogged = LogRecordSpans.spansOf(table);
        byStart = new IntSort((a, b) -> Long.compare(starts[a], starts[b]));
    }

    /** Prepares for the trace that has the spans from {@code from} to before {@code to}. */
    void begin(int from, int to) {
        int count = to - from;
        if (order.length < count) {
            order = new int[2 * count];
            firstChild = new int[2 * count];
            nextSibling = new int[2 * count];
        }
        first = from;
        for (int i = 0; i < count; i++) {
            order[i] = from + i;
            firstChild[i] = NONE;
            nextSibling[i] = NONE;
        }
        if (count > MAX_UNSORTED) {
            byStart.sort(order, 0, count);
        }
        for (int i = count - 1; i >= 0; i--) {
            int parent = parents[order[i]];
            if (parent != NONE && !isLogged.test(order[i])) {
                addChild(parent, order[i]);
            }
        }
    }

    /** Inserts a span before the first of its siblings that does not start earlier. */
    private void addChild(int parent, int span) {
        int before = NONE;
        int next = firstChild[parent - first];
        while (next != NONE && starts[next] < starts[span]) {
            before = next;
            next = nextSibling[next - first];
        }
        nextSibling[span - first] = next;
        if (before == NONE) {
            firstChild[parent - first] = span;
        } else {
            nextSibling[before - first] = span;
        }
    }

    /**
     * Returns the duration of a span. Some consumer spans end before their work begins, so a
     * consumer is extended to the end of its descendants in the same service.
     */
    long totalNanos(int span) {
        long end = starts[span] + duration(span);
        int at = isConsumer(span) ? firstChild[span - first] : NONE;
        while (at != NONE) {
            boolean isWork = !isConsumer(at) && haveOneService(at, span);
            end = isWork ? Math.max(end, starts[at] + duration(at)) : end;
            if (isWork && firstChild[at - first] != NONE) {
                at = firstChild[at - first];
                continue;
            }
            while (nextSibling[at - first] == NONE && parents[at] != span) {
                at = parents[at];
            }
            at = nextSibling[at - first];
        }
        return end - starts[span];
    }

    /**
     * Returns the part of {@code total}, a span's {@link #totalNanos}, in which none of its
     * children runs. Filters and middleware often have no children, so for a childless span the
     * calls among its later siblings are subtracted instead.
     */
    long selfNanos(int span, long total) {
        boolean ofSiblings = firstChild[span - first] == NONE && !types.of(span).isOutgoing();
        int next = ofSiblings ? nextSibling[span - first] : firstChild[span - first];
        long covered = 0;
        long reached = 0;
        for (int seen = 0; next != NONE; next = nextSibling[next - first]) {
            long start = starts[next] - starts[span];
            if (ofSiblings && (seen++ == MAX_AWAITED_SIBLINGS || start >= duration(span))) {
                break;
            }
            if (isConsumer(next) || (ofSiblings && !isCall(next))) {
                continue;
            }
            long length = Math.min(total, duration(next));
            if (!haveOneService(next, span)) {
                // Another machine's clock may be off, so shift its span to lie within this one.
                start = Math.clamp(start, 0, Math.max(0, total - length));
            }
            long end = Math.min(total, start + length);
            covered += Math.max(0, end - Math.max(start, reached));
            reached = Math.max(reached, end);
        }
        return total - covered;
    }

    /**
     * Returns whether a span is an outgoing call. A span without a kind is one if its parent is in
     * the same service, and its only child is a server span or in another service.
     */
    private boolean isCall(int span) {
        int child = firstChild[span - first];
        return types.of(span).isOutgoing()
                || (types.of(span).kind() == SpanKind.UNSPECIFIED
                        && child != NONE
                        && nextSibling[child - first] == NONE
                        && haveOneService(span, parents[span])
                        && (types.of(child).kind() == SpanKind.SERVER
                                || !haveOneService(child, span)));
    }

    private boolean isConsumer(int span) {
        return types.of(span).kind() == SpanKind.CONSUMER;
    }

    private boolean haveOneService(int span, int other) {
        return types.of(span).service().equals(types.of(other).service());
    }

    private long duration(int span) {
        return Math.max(0, durations[span]);
    }
}
