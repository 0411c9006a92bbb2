package io.tempo.core.index.search;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;

/**
 * The true times of a row group, whatever the meta of its block says. Unix nanoseconds. Times after
 * the year 2262, which do not fit a signed number, count as any time. Immutable.
 *
 * @param traces covers every trace from its start to its end
 * @param spanStarts covers the start of every span
 * @param lastTraceStart no trace starts later
 * @param firstTraceEnd no trace ends earlier; -1 if there are times after 2262
 */
record RowGroupTimes(
        TimeRanges traces, TimeRanges spanStarts, long lastTraceStart, long firstTraceEnd) {

    static RowGroupTimes of(TraceTable table) {
        TimeRanges traces = new TimeRanges();
        long lastStart = 0;
        long firstEnd = Long.MAX_VALUE;
        long[] starts = table.numbers(NumberField.TRACE_START);
        long[] durations = table.numbers(NumberField.TRACE_DURATION);
        for (int trace = 0; trace < table.traceCount(); trace++) {
            long start = starts[trace];
            long end = start + durations[trace];
            if (start < 0 || end < start) {
                traces.add(0, Long.MAX_VALUE);
                firstEnd = -1;
            } else {
                traces.add(start, end);
                lastStart = Math.max(lastStart, start);
                firstEnd = Math.min(firstEnd, end);
            }
        }
        TimeRanges spanStarts = new TimeRanges();
        starts = table.numbers(NumberField.SPAN_START);
        for (int span = 0, spans = table.spanCount(); span < spans; span++) {
            long start = starts[span];
            spanStarts.add(Math.max(0, start), start < 0 ? Long.MAX_VALUE : start);
        }
        return new RowGroupTimes(traces, spanStarts, lastStart, firstEnd);
    }

    /** Whether every trace overlaps a window. */
    boolean isWithin(long startNanos, long endNanos) {
        return startNanos >= 0 && lastTraceStart <= endNanos && firstTraceEnd >= startNanos;
    }

    void write(PageOutput out) {
        traces.write(out);
        spanStarts.write(out);
        out.writeVarint(lastTraceStart);
        out.writeVarint(firstTraceEnd);
    }

    static RowGroupTimes read(PageInput in) throws IOException {
        return new RowGroupTimes(
                TimeRanges.read(in), TimeRanges.read(in), in.readVarint(), in.readVarint());
    }
}
