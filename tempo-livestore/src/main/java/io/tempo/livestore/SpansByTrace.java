package io.tempo.livestore;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.otlp.TraceEncoder;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The spans of some traces, one trace after another, each in order of arrival. Unlike {@link
 * io.tempo.core.columns.TraceLayout} it leaves out nothing.
 *
 * @param spans ordinals of spans
 * @param start first span of each trace, and one more
 */
record SpansByTrace(int[] spans, int[] start) {

    static SpansByTrace of(SpanColumns columns, int[] traces) {
        int[] place = new int[columns.traceCount];
        Arrays.fill(place, -1);
        for (int i = 0; i < traces.length; i++) {
            place[traces[i]] = i;
        }
        int[] start = new int[traces.length + 1];
        for (int s = 0; s < columns.spanCount; s++) {
            int p = place[columns.spanTrace[s]];
            if (p >= 0) {
                start[p + 1]++;
            }
        }
        for (int i = 0; i < traces.length; i++) {
            start[i + 1] += start[i];
        }
        int[] next = Arrays.copyOf(start, traces.length);
        int[] spans = new int[start[traces.length]];
        for (int s = 0; s < columns.spanCount; s++) {
            int p = place[columns.spanTrace[s]];
            if (p >= 0) {
                spans[next[p]++] = s;
            }
        }
        return new SpansByTrace(spans, start);
    }

    /** Spans of the traces from {@code from} to {@code to}. */
    int count(int from, int to) {
        return start[to] - start[from];
    }

    /** The traces from {@code from} to {@code to} as an OTLP request. */
    byte[] encode(SpanColumns columns, int from, int to) {
        // The last root to arrive names a trace, and grouping by resource reorders spans.
        return IntStream.range(from, to).anyMatch(trace -> hasSeveralRoots(columns, trace))
                ? TraceEncoder.encodeInOrder(
                        columns, Arrays.copyOfRange(spans, start[from], start[to]))
                : TraceEncoder.encode(columns, spans, start[from], count(from, to));
    }

    private boolean hasSeveralRoots(SpanColumns columns, int trace) {
        int roots = 0;
        for (int p = start[trace]; p < start[trace + 1]; p++) {
            roots += columns.spanParentIdLength[spans[p]] == 0 ? 1 : 0;
        }
        return roots > 1;
    }
}
