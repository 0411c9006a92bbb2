package io.tempo.core.traceql.engine;

import com.google.common.math.LongMath;

import io.tempo.core.columns.TraceTable.NumberField;

import java.util.Arrays;

/**
 * Computes {@code span:selfTime}: the part of each span's duration during which none of its
 * children ran. Overlapping children count once, and only within their parent. This is the rule of
 * the web UI's {@code trace/times.ts}, on the times as they were sent.
 *
 * <p>Costs a sort of each span's children.
 */
final class SelfTimeCalculator {

    private SelfTimeCalculator() {}

    /** Nanoseconds for each span; 0 if it ends before it starts. */
    static long[] of(TableContext context) {
        int count = context.spanCount();
        int[] parents = context.parents();
        long[] starts = context.table.numbers(NumberField.SPAN_START);
        long[] durations = context.table.numbers(NumberField.SPAN_DURATION);

        int[] firstChild = new int[count];
        int[] nextSibling = new int[count];
        Arrays.fill(firstChild, -1);
        Bits spans = context.withoutRecords();
        for (int s = count - 1; s >= 0; s--) {
            if (parents[s] >= 0 && parents[s] != s && spans.get(s)) {
                nextSibling[s] = firstChild[parents[s]];
                firstChild[parents[s]] = s;
            }
        }

        long[] uncovered = new long[count];
        long[] from = new long[16];
        long[] to = new long[16];
        for (int s = 0; s < count; s++) {
            long duration = Math.max(0, durations[s]);
            int children = 0;
            for (int child = firstChild[s]; child >= 0; child = nextSibling[child]) {
                if (children == from.length) {
                    from = Arrays.copyOf(from, 2 * children);
                    to = Arrays.copyOf(to, 2 * children);
                }
                long offset = starts[child] - starts[s];
                long end = LongMath.saturatedAdd(offset, Math.max(0, durations[child]));
                from[children] = Math.clamp(offset, 0, duration);
                to[children++] = Math.clamp(end, 0, duration);
            }
            uncovered[s] = children == 0 ? duration : duration - covered(from, to, children);
        }
        return uncovered;
    }

    /** The length of a union of intervals, which does not depend on which end has which start. */
    private static long covered(long[] from, long[] to, int count) {
        Arrays.sort(from, 0, count);
        Arrays.sort(to, 0, count);
        long covered = 0;
        long until = 0;
        for (int i = 0; i < count; i++) {
            covered += to[i] - Math.max(from[i], until);
            until = to[i];
        }
        return covered;
    }
}
