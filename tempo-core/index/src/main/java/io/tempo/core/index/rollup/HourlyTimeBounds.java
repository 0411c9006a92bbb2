package io.tempo.core.index.rollup;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.io.IOException;
import java.util.Arrays;
import java.util.TreeMap;

/**
 * The first and last span start time in each hour of a block. With these bounds, a query can use a
 * cell that crosses a step boundary if all its spans are on one side. Immutable.
 */
final class HourlyTimeBounds {

    private static final int MAX_HOURS = 24 * 100;

    private final long[] hours;
    private final long[] first;
    private final long[] last;

    /**
     * Bounds the times at which spans start outside their trace's time range, as when a span has no
     * end time. A scan filters by the trace's range, so it can disagree with the rollup if the
     * query starts or ends within these bounds.
     */
    private final long irregularFrom;

    private final long irregularTo;

    private HourlyTimeBounds(long[] first, long[] last, long irregularFrom, long irregularTo) {
        this.hours = Arrays.stream(first).map(HourlyTimeBounds::hour).toArray();
        this.first = first;
        this.last = last;
        this.irregularFrom = irregularFrom;
        this.irregularTo = irregularTo;
    }

    private static long hour(long nanos) {
        return (nanos - 1) / RollupLayer.HOUR_NANOS;
    }

    /**
     * Whether a scan would count every span that starts in the query's time range, as the rollup
     * does.
     */
    boolean isRegular(TimeAxis axis) {
        return (axis.startNanos() < irregularFrom || axis.startNanos() > irregularTo)
                && (axis.endNanos() < irregularFrom || axis.endNanos() > irregularTo);
    }

    /** Whether a span may start in {@code (afterNanos, untilNanos]}. */
    boolean overlaps(long afterNanos, long untilNanos) {
        for (int h = 0; h < first.length; h++) {
            if (last[h] > afterNanos && first[h] <= untilNanos) {
                return true;
            }
        }
        return false;
    }

    /** Whether the spans of each cell of this length fall into a single query step. */
    boolean fits(TimeAxis axis, long cellNanos) {

        for (int h = 0; h < first.length; h++) {
            long from = Math.max(first[h], axis.startNanos());
            long to = Math.min(last[h] - 1, axis.endNanos());
            if (from > to) {
                continue;
            }
            for (int i = axis.interval(from);
                    i < axis.intervals() && axis.edgeNanos(i) <= to;
                    i++) {
                if (axis.edgeNanos(i) % cellNanos != 0) {
                    return false;
                }
            }
        }
        return true;
    }

    /**
     * Returns a time in the same query step as a cell's spans, for any axis that {@link #fits}.
     *
     * @throws IOException if the block has no spans in that hour
     */
    long timeOf(long cell, long cellNanos) throws IOException {
        long start = cell * cellNanos + 1;
        int h = Arrays.binarySearch(hours, hour(start));
        if (h < 0) {
            throw new IOException("a rollup has counts in an hour without spans");
        }
        return Math.max(start, first[h]);
    }

    long memoryBytes() {
        return 3L * Long.BYTES * hours.length;
    }

    static HourlyTimeBounds read(PageInput in) throws IOException {
        long[] first = new long[in.readCount()];
        long[] last = new long[first.length];
        for (int h = 0; h < first.length; h++) {
            first[h] = in.readLong();
            last[h] = in.readLong();
        }
        return new HourlyTimeBounds(first, last, in.readLong(), in.readLong());
    }

    /** Collects the times of a block's spans. Not thread-safe. */
    static final class Builder {
        private final TreeMap<Long, long[]> hours = new TreeMap<>();
        private long irregularFrom = Long.MAX_VALUE;
        private long irregularTo = Long.MIN_VALUE;

        /** Adds the spans of a table; false if the block has too many hours for a rollup. */
        boolean add(TraceTable table) {
            long[] starts = table.numbers(NumberField.SPAN_START);
            long[] traceStarts = table.numbers(NumberField.TRACE_START);
            long[] durations = table.numbers(NumberField.TRACE_DURATION);
            int[] firstSpan = table.traceSpanStart();
            long hour = -1;
            long[] bounds = {};
            for (int t = 0; t < table.traceCount(); t++) {
                for (int span = firstSpan[t]; span < firstSpan[t + 1]; span++) {
                    long start = starts[span];
                    if (start <= 0) {
                        continue; // outside every query's time range
                    }
                    if (hour(start) != hour) {
                        hour = hour(start);
                        bounds = hours.computeIfAbsent(hour, _ -> new long[] {start, start});
                        if (hours.size() > MAX_HOURS) {
                            return false;
                        }
                    }
                    bounds[0] = Math.min(bounds[0], start);
                    bounds[1] = Math.max(bounds[1], start);
                    checkWithinTrace(start, traceStarts[t], traceStarts[t] + durations[t]);
                }
            }
            return true;
        }

        void add(HourlyTimeBounds other) {
            for (int h = 0; h < other.hours.length; h++) {
                hours.merge(
                        other.hours[h],
                        new long[] {other.first[h], other.last[h]},
                        (a, b) -> new long[] {Math.min(a[0], b[0]), Math.max(a[1], b[1])});
            }
            irregularFrom = Math.min(irregularFrom, other.irregularFrom);
            irregularTo = Math.max(irregularTo, other.irregularTo);
        }

        private void checkWithinTrace(long start, long traceStart, long traceEnd) {
            if (Long.compareUnsigned(traceStart, start) > 0) {
                irregularFrom = Math.min(irregularFrom, start);
                irregularTo = Math.max(irregularTo, traceStart < 0 ? Long.MAX_VALUE : traceStart);
            }
            if (Long.compareUnsigned(traceEnd, start) < 0) {
                irregularFrom = Math.min(irregularFrom, traceEnd);
                irregularTo = Math.max(irregularTo, start);
            }
        }

        void write(PageOutput out) {
            out.writeVarint(hours.size());
            for (long[] bounds : hours.values()) {
                out.writeLong(bounds[0]);
                out.writeLong(bounds[1]);
            }
            out.writeLong(irregularFrom);
            out.writeLong(irregularTo);
        }
    }
}
