package io.tempo.core.cause;

import com.google.common.primitives.Ints;

import io.tempo.core.columns.IntSort;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.SpanParents;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.SpanKind;
import io.tempo.core.traceql.Status;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * Arranges the spans of one trace as a tree. A span is identified by its row in the table. Lists of
 * spans are sorted by start time, then by span id. A span whose parent is missing becomes a child
 * of the root, or a root if the trace has none. Some SDKs export a span several times while it
 * runs; only its last version is kept.
 *
 * <p>Exceptions from log records are stored as rows of the table too ({@link LogRecordSpans}). They
 * are not nodes of the tree; {@link #loggedIn} returns those of a span. An exception whose span is
 * missing is ignored.
 */
final class SpanTree {

    static final int NONE = -1;

    private static final int[] NO_SPANS = {};
    private static final long MILLISECOND = 1_000_000;

    private final int trace;
    private final int from;
    private final long[] ids;
    private final long[] starts;
    private final long[] durations;
    private final long[] kinds;
    private final long[] parentIds;
    private final long[] statuses;
    private final int[] spans;
    private final int[] parents;
    private final int[][] children;
    private final int[] roots;
    private final boolean isComplete;
    private final IntFunction<SpanOutcome> outcomes;
    private final IntPredicate isLogged;
    private final Map<Integer, List<Integer>> logged;

    SpanTree(TraceTable table, int trace) {
        this(table, trace, true);
    }

    /** The spans of a trace as a forest: a span whose parent is missing stays a root. */
    static SpanTree forestOf(TraceTable table, int trace) {
        return new SpanTree(table, trace, false);
    }

    private SpanTree(TraceTable table, int trace, boolean adoptsOrphans) {
        this.trace = trace;
        from = table.traceSpanStart()[trace];
        int to = table.traceSpanStart()[trace + 1];
        ids = table.numbers(NumberField.SPAN_ID);
        starts = table.numbers(NumberField.SPAN_START);
        durations = table.numbers(NumberField.SPAN_DURATION);
        kinds = table.numbers(NumberField.SPAN_KIND);
        statuses = table.numbers(NumberField.SPAN_STATUS);
        parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        outcomes = SpanOutcomes.of(table);
        isLogged = LogRecordSpans.spansOf(table);
        int[] reports = new int[to - from];
        Arrays.setAll(reports, i -> from + i);
        new IntSort(this::compareReports).sort(reports, 0, reports.length);
        int[] lastReports = lastReports(reports);
        spans = filter(reports, span -> lastReports[span - from] == span && !isLogged(span));
        SpanParents stored =
                SpanParents.of(
                        reports.length,
                        Arrays.copyOfRange(ids, from, to),
                        Arrays.copyOfRange(parentIds, from, to),
                        Arrays.copyOfRange(kinds, from, to));
        int root = NONE;
        boolean hasAllParents = true;
        for (int span : spans) {
            int parent = stored.parent(span - from);
            root = adoptsOrphans && root == NONE && parent == SpanParents.NONE ? span : root;
            hasAllParents &= parent < reports.length;
        }
        isComplete = hasAllParents;
        parents = new int[reports.length];
        for (int i = 0; i < parents.length; i++) {
            int parent = stored.parent(i);
            parents[i] =
                    parent == SpanParents.NONE
                            ? NONE
                            : parent < parents.length ? lastReports[parent] : root;
        }
        roots = filter(spans, span -> parent(span) == NONE);
        children = listChildren();
        logged = new HashMap<>();
        for (int i = 0; spans.length < reports.length && i < reports.length; i++) {
            int span = reports[i];
            if (isLogged(span) && hasOwnParent(span)) {
                logged.computeIfAbsent(ownerOf(span), _ -> new ArrayList<>()).add(span);
            }
        }
    }

    private SpanTree(SpanTree forest, int[] tops) {
        trace = forest.trace;
        from = forest.from;
        ids = forest.ids;
        starts = forest.starts;
        durations = forest.durations;
        kinds = forest.kinds;
        parentIds = forest.parentIds;
        statuses = forest.statuses;
        parents = forest.parents;
        children = forest.children;
        isComplete = forest.isComplete;
        outcomes = forest.outcomes;
        isLogged = forest.isLogged;
        logged = forest.logged;
        roots = tops;
        spans = downFrom(tops);
        new IntSort(this::compareStarts).sort(spans, 0, spans.length);
    }

    private int compareStarts(int a, int b) {
        return starts[a] != starts[b]
                ? Long.compare(starts[a], starts[b])
                : Long.compare(ids[a], ids[b]);
    }

    /** Puts the versions of a span next to each other, the longest last. */
    private int compareReports(int a, int b) {
        int order = compareStarts(a, b);
        order = order != 0 ? order : Long.compare(kinds[a], kinds[b]);
        return order != 0 ? order : Long.compare(duration(a), duration(b));
    }

    /** The spans that pass a test. A stream would cost more than the few spans of most traces. */
    static int[] filter(int[] spans, IntPredicate test) {
        int[] passed = new int[spans.length];
        int count = 0;
        for (int span : spans) {
            if (test.test(span)) {
                passed[count++] = span;
            }
        }
        return count == passed.length ? passed : Arrays.copyOf(passed, count);
    }

    /** Whether one of the spans passes a test. */
    static boolean any(int[] spans, IntPredicate test) {
        for (int span : spans) {
            if (test.test(span)) {
                return true;
            }
        }
        return false;
    }

    /** The subtrees of some of this tree's roots, as a tree of their own. */
    SpanTree below(int[] tops) {
        return tops.length == roots.length ? this : new SpanTree(this, tops);
    }

    long parentId(int span) {
        return parentIds[span];
    }

    private boolean hasOwnParent(int span) {
        return parent(span) != NONE && id(parent(span)) == parentId(span);
    }

    /**
     * Returns the span to which an exception from a log record is attributed. This is normally the
     * span in which it was logged. But a handler often catches an exception, logs it and sends an
     * error response, so that only a span above the handler fails. The exception is then attributed
     * to that failed span.
     */
    private int ownerOf(int exception) {
        int span = parent(exception);
        for (int depth = 0; passesLogsOn(span) && depth < ErrorPropagation.MAX_DEPTH; depth++) {
            span = parent(span);
        }
        return hasFailed(span) ? span : parent(exception);
    }

    /** Whether what is logged in a span explains the failure of its parent. */
    boolean passesLogsOn(int span) {
        return !hasFailed(span) && !isOk(span) && is(span, SpanKind.INTERNAL) && hasOwnParent(span);
    }

    /**
     * Returns whether a row of the table holds an exception from a log record, rather than a real
     * span.
     */
    boolean isLogged(int row) {
        return isLogged.test(row);
    }

    /** The rows of the exceptions that were logged for a span, the earliest first. */
    List<Integer> loggedIn(int span) {
        return logged.isEmpty() ? List.of() : logged.getOrDefault(span, List.of());
    }

    private int[] lastReports(int[] sorted) {
        int[] last = new int[sorted.length];
        int kept = NONE;
        for (int i = sorted.length - 1; i >= 0; i--) {
            int span = sorted[i];
            if (kept == NONE
                    || id(span) == 0
                    || id(span) != id(kept)
                    || start(span) != start(kept)
                    || kinds[span] != kinds[kept]
                    || parentIds[span] != parentIds[kept]) {
                kept = span;
            }
            last[span - from] = kept;
        }
        return last;
    }

    private int[][] listChildren() {
        int[] counts = new int[parents.length];
        for (int span : spans) {
            if (parent(span) != NONE) {
                counts[parent(span) - from]++;
            }
        }
        int[][] lists = new int[parents.length][];
        Arrays.setAll(lists, i -> counts[i] == 0 ? NO_SPANS : new int[counts[i]]);
        for (int i = spans.length - 1; i >= 0; i--) {
            int parent = parent(spans[i]);
            if (parent != NONE) {
                lists[parent - from][--counts[parent - from]] = spans[i];
            }
        }
        return lists;
    }

    /** The position of the trace in its table. */
    int trace() {
        return trace;
    }

    int[] spans() {
        return spans;
    }

    int[] roots() {
        return roots;
    }

    /**
     * Whether the first of {@link #roots} is a real root, and not a span whose parent is missing.
     */
    boolean hasRoot() {
        return parentIds[roots[0]] == 0;
    }

    /** Whether the parents of all spans have arrived. */
    boolean isComplete() {
        return isComplete;
    }

    int parent(int span) {
        return parents[span - from];
    }

    int[] children(int span) {
        return children[span - from];
    }

    long id(int span) {
        return ids[span];
    }

    long start(int span) {
        return starts[span];
    }

    /** The duration of a span in nanoseconds; 0 if it ends before it starts. */
    long duration(int span) {
        return Math.max(0, durations[span]);
    }

    long end(int span) {
        return start(span) + duration(span);
    }

    boolean is(int span, SpanKind kind) {
        return kinds[span] == kind.code();
    }

    /** Whether a span is a call to another process. */
    boolean isOutgoing(int span) {
        return is(span, SpanKind.CLIENT) || is(span, SpanKind.PRODUCER);
    }

    SpanOutcome outcome(int span) {
        return outcomes.apply(span);
    }

    /** Whether a span has any outcome but ok. */
    boolean hasFailed(int span) {
        return outcome(span) != SpanOutcome.OK;
    }

    boolean hasErrorStatus(int span) {
        return statuses[span] == Status.ERROR.code();
    }

    boolean isOk(int span) {
        return statuses[span] == Status.OK.code();
    }

    /** Whether a span began after another one had ended. */
    boolean beganAfter(int span, int other) {
        long start = start(span);
        // Node.js rounds the start of a span down to milliseconds.
        long latestStart = start % MILLISECOND == 0 ? start + MILLISECOND - 1 : start;
        return span != other && latestStart >= end(other) && end(span) > end(other);
    }

    /** Whether two spans ran at the same time. */
    boolean overlap(int span, int other) {
        return span != other
                && !beganAfter(span, other)
                && !beganAfter(other, span)
                && start(span) < end(other)
                && start(other) < end(span);
    }

    /** Some spans and all below them, parents before their children. */
    int[] downFrom(int... tops) {
        int[] order = tops.clone();
        int count = order.length;
        for (int i = 0; i < count; i++) {
            int[] below = children(order[i]);
            order = Ints.ensureCapacity(order, count + below.length, count + 8);
            System.arraycopy(below, 0, order, count, below.length);
            count += below.length;
        }
        return Arrays.copyOf(order, count);
    }

    /** Whether an exception was logged in any span of the trace. */
    boolean hasLogged() {
        return !logged.isEmpty();
    }
}
