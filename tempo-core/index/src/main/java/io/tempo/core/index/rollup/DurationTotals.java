package io.tempo.core.index.rollup;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.Map;

/**
 * The count, sum, minimum and maximum of durations. The sum is in seconds and uses compensated
 * summation, so that it equals a scan's. Not thread-safe.
 */
final class DurationTotals {

    static final double NANOS_PER_SECOND = 1e9;

    long spans;
    double sum;
    double lost;
    long minNanos = Long.MAX_VALUE;
    long maxNanos = Long.MIN_VALUE;

    void add(long nanos) {
        spans++;
        addToSum((double) nanos / NANOS_PER_SECOND);
        minNanos = Math.min(minNanos, nanos);
        maxNanos = Math.max(maxNanos, nanos);
    }

    void add(DurationTotals other) {
        spans += other.spans;
        addToSum(other.sum);
        lost += other.lost;
        minNanos = Math.min(minNanos, other.minNanos);
        maxNanos = Math.max(maxNanos, other.maxNanos);
    }

    private void addToSum(double value) {
        double next = sum + value;
        lost += Math.abs(sum) >= Math.abs(value) ? sum - next + value : value - next + sum;
        sum = next;
    }

    /** Writes the number of a group's hours, then each hour with its totals. */
    static void write(Map<Long, DurationTotals> hours, PageOutput out) {
        out.writeVarint(hours.size());
        hours.forEach((hour, totals) -> {
            out.writeVarint(hour);
            totals.write(out);
        });
    }

    private void write(PageOutput out) {
        out.writeVarint(spans);
        out.writeDouble(sum);
        out.writeDouble(lost);
        out.writeVarint(minNanos);
        out.writeVarint(maxNanos - minNanos);
    }

    static DurationTotals read(PageInput in) throws IOException {
        DurationTotals totals = new DurationTotals();
        totals.spans = in.readVarint();
        totals.sum = in.readDouble();
        totals.lost = in.readDouble();
        totals.minNanos = in.readVarint();
        totals.maxNanos = totals.minNanos + in.readVarint();
        return totals;
    }
}
