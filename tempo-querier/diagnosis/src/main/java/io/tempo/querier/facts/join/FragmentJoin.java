package io.tempo.querier.facts.join;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.split.SourceId;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.scan.FactSource;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Groups the fragments of traces by trace. A fragment is the part of a trace that one block, or one
 * batch of recent data, holds. Fragments belong together if their trace id and tenant have the same
 * hash. The traces are numbered from 0, and each fragment takes three ints of memory. Immutable.
 */
public final class FragmentJoin {
    private final List<SourceRows> sources;
    private final HashIndex keys;

    /**
     * The parts that a trace has in different blocks form a linked list, kept in two arrays. {@code
     * lastFragment[trace]} is the number of the trace's last part, and {@code fragmentBefore[part]}
     * is the number of the part before, or -1.
     */
    private final int[] lastFragment;

    private final int[] fragmentBefore;

    /**
     * For each fragment (the part of a trace in one block), the index in {@link #sources} of the
     * job result that has it. {@code rowOf} has its row in that result.
     */
    private final int[] sourceOf;

    private final int[] rowOf;

    /**
     * The facts that one job has returned for traces that may have spans in other blocks too.
     *
     * @param source the key of the block, segment or partition that the job read
     * @param salt see {@link FactSource#salt}
     */
    public record SourceRows(SourceId source, long salt, TraceFacts facts) {}

    /** The part of a trace that one block or segment holds, given as a row in a job's result. */
    public record Fragment(SourceRows source, int row) {
        TraceFacts facts() {
            return source.facts;
        }

        boolean isOnlyLogged() {
            return facts().isOnlyLogged(row);
        }

        SpanDimensions top() {
            return facts().spanType(facts().top(row));
        }
    }

    /** Groups the fragments in all job results by the trace that they belong to. */
    public FragmentJoin(List<SourceRows> sources) {
        this.sources = List.copyOf(sources);
        int fragments = sources.stream().mapToInt(source -> source.facts.size()).sum();
        keys = new HashIndex(fragments / 2 + 1);
        int[] last = new int[fragments];
        fragmentBefore = new int[fragments];
        sourceOf = new int[fragments];
        rowOf = new int[fragments];
        int fragment = 0;
        for (int number = 0; number < sources.size(); number++) {
            SourceRows source = sources.get(number);
            for (int row = 0; row < source.facts.size(); row++, fragment++) {
                int known = keys.size();
                int trace = keys.add(source.facts.hash(row) + source.salt);
                fragmentBefore[fragment] = trace == known ? -1 : last[trace];
                last[trace] = fragment;
                sourceOf[fragment] = number;
                rowOf[fragment] = row;
            }
        }
        lastFragment = Arrays.copyOf(last, keys.size());
    }

    /** Returns the job results that were joined. */
    public List<SourceRows> sources() {
        return sources;
    }

    /** Returns the number of traces. */
    public int size() {
        return keys.size();
    }

    /** Returns the key (a hash of id and tenant) of the trace with the given number. */
    public long key(int trace) {
        return keys.hash(trace);
    }

    /**
     * Returns the number of the trace with the given key (a hash of id and tenant); -1 if no job
     * returned that trace.
     */
    public int find(long key) {
        return keys.find(key);
    }

    /** Returns the numbers of the traces that have an error in any of their blocks. */
    public BitSet withErrors() {
        BitSet traces = new BitSet();
        for (SourceRows source : sources) {
            for (int row = 0; row < source.facts.size(); row++) {
                if (source.facts.hasErrors(row)) {
                    traces.set(find(source.facts.hash(row) + source.salt));
                }
            }
        }
        return traces;
    }

    /** Returns whether any fragment of a trace overlaps a time range, without allocating. */
    public boolean overlaps(int trace, long startSecond, long endSecond) {
        for (int one = lastFragment[trace]; one >= 0; one = fragmentBefore[one]) {
            if (sources.get(sourceOf[one]).facts.overlaps(rowOf[one], startSecond, endSecond)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether a trace was found in more than one block or segment. */
    public boolean isSplit(int trace) {
        return fragmentBefore[lastFragment[trace]] >= 0;
    }

    /**
     * Returns the parts of a trace, one for each block or segment. The part with the root (or
     * topmost) span comes first.
     */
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
     * Of two parts of a trace, returns whether {@code one} is more likely than {@code other} to
     * hold its topmost span. A part with the root ranks highest, and one with only logged
     * exceptions lowest. Otherwise the earlier part wins, then one that is not a consumer, then the
     * longer.
     */
    private static boolean isAbove(Fragment one, Fragment other) {
        if (one.isOnlyLogged() != other.isOnlyLogged()) {
            return other.isOnlyLogged();
        }
        if (one.top().isRoot() != other.top().isRoot()) {
            return one.top().isRoot();
        }
        long earlier = other.facts().second(other.row) - one.facts().second(one.row);
        boolean isConsumer = one.top().kind() == SpanKind.CONSUMER;
        if (earlier == 0 && isConsumer != (other.top().kind() == SpanKind.CONSUMER)) {
            return !isConsumer;
        }
        return earlier != 0 ? earlier > 0 : one.facts().bin(one.row) > other.facts().bin(other.row);
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return keys.memoryBytes()
                + (long) Integer.BYTES * (lastFragment.length + 3L * fragmentBefore.length)
                + sources.stream().mapToLong(source -> source.facts.memoryBytes()).sum();
    }
}
