package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.SpanType;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * The parts of some traces, put together by their keys. It takes three numbers for a part. Traces
 * are numbered from 0. Immutable.
 */
public final class FragmentJoin {
    private final List<SourceRows> sources;
    private final HashIndex keys;

    /** For each trace its last part, and for each part the one before it, or -1. */
    private final int[] lastFragment;

    private final int[] fragmentBefore;

    /** For each part, its source and its row there. */
    private final int[] sourceOf;

    private final int[] rowOf;

    /**
     * The parts that one job has found.
     *
     * @param source the {@code PlaceShare.key} of the job's place
     * @param salt as {@link CountedRowGroup#salt}
     */
    public record SourceRows(Object source, long salt, TraceRows rows) {}

    /** A part of a trace. */
    public record Fragment(SourceRows source, int row) {
        TraceRows rows() {
            return source.rows;
        }

        boolean isOnlyLogged() {
            return rows().isOnlyLogged(row);
        }

        SpanType top() {
            return rows().spanType(rows().top(row));
        }
    }

    /** Joins the parts of some sources. */
    public FragmentJoin(List<SourceRows> sources) {
        this.sources = List.copyOf(sources);
        int fragments = sources.stream().mapToInt(source -> source.rows.size()).sum();
        keys = new HashIndex(fragments / 2 + 1);
        int[] last = new int[fragments];
        fragmentBefore = new int[fragments];
        sourceOf = new int[fragments];
        rowOf = new int[fragments];
        int fragment = 0;
        for (int number = 0; number < sources.size(); number++) {
            SourceRows source = sources.get(number);
            for (int row = 0; row < source.rows.size(); row++, fragment++) {
                int known = keys.size();
                int trace = keys.add(source.rows.hash(row) + source.salt);
                fragmentBefore[fragment] = trace == known ? -1 : last[trace];
                last[trace] = fragment;
                sourceOf[fragment] = number;
                rowOf[fragment] = row;
            }
        }
        lastFragment = Arrays.copyOf(last, keys.size());
    }

    /** The number of traces. */
    public int size() {
        return keys.size();
    }

    public long key(int trace) {
        return keys.hash(trace);
    }

    /** The number of the trace with a key; -1 if it has no part here. */
    public int find(long key) {
        return keys.find(key);
    }

    /** The traces of which a part has errors. */
    public BitSet withErrors() {
        BitSet traces = new BitSet();
        for (SourceRows source : sources) {
            for (int row = 0; row < source.rows.size(); row++) {
                if (source.rows.hasErrors(row)) {
                    traces.set(find(source.rows.hash(row) + source.salt));
                }
            }
        }
        return traces;
    }

    /** Whether a trace has more than one part. */
    public boolean isSplit(int trace) {
        return fragmentBefore[lastFragment[trace]] >= 0;
    }

    /** The parts of a trace; the one with its top span is the first. */
    public List<Fragment> fragments(int trace) {
        List<Fragment> fragments = new ArrayList<>(2);
        for (int fragment = lastFragment[trace];
                fragment >= 0;
                fragment = fragmentBefore[fragment]) {
            Fragment next = new Fragment(sources.get(sourceOf[fragment]), rowOf[fragment]);
            fragments.add(
                    fragments.isEmpty() || isAbove(next, fragments.getFirst())
                            ? 0
                            : fragments.size(),
                    next);
        }
        return fragments;
    }

    /**
     * A root is above all other spans, and a logged exception below them. Of two orphans, the
     * earlier one is above, or else the longer.
     */
    private static boolean isAbove(Fragment one, Fragment other) {
        if (one.isOnlyLogged() != other.isOnlyLogged()) {
            return other.isOnlyLogged();
        }
        if (one.top().isRoot() != other.top().isRoot()) {
            return one.top().isRoot();
        }
        long earlier = other.rows().second(other.row) - one.rows().second(one.row);
        boolean isConsumer = one.top().kind() == SpanKind.CONSUMER;
        if (earlier == 0 && isConsumer != (other.top().kind() == SpanKind.CONSUMER)) {
            return !isConsumer;
        }
        return earlier != 0 ? earlier > 0 : one.rows().bin(one.row) > other.rows().bin(other.row);
    }

    /** Heap bytes, about. */
    public long memoryBytes() {
        return keys.memoryBytes()
                + (long) Integer.BYTES * (lastFragment.length + 3L * fragmentBefore.length)
                + sources.stream().mapToLong(source -> source.rows.memoryBytes()).sum();
    }
}
