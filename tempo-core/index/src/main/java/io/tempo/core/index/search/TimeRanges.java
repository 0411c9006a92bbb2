package io.tempo.core.index.search;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.Arrays;

/**
 * A few disjoint ranges that cover some times, in unix nanoseconds with both ends included. Ranges
 * that are close to each other are joined, so they may cover more than was added, but never less.
 * Not thread-safe while it is added to.
 */
final class TimeRanges {
    private static final int MAX_RANGES = 16;
    private static final long SECOND_NANOS = 1_000_000_000;
    private static final long FIRST_GAP_NANOS = 60_000_000_000L;

    /** Start and end of each range, ascending. */
    private long[] bounds = new long[0];

    /** Ranges that are no further apart than this are joined. */
    private long gap = FIRST_GAP_NANOS;

    /** Adds a range; {@code 0 <= from <= to}. */
    void add(long from, long to) {
        int at = 0;
        while (at < bounds.length && bounds[at] <= from) {
            if (to <= bounds[at + 1]) {
                return;
            }
            at += 2;
        }
        long[] more = new long[bounds.length + 2];
        System.arraycopy(bounds, 0, more, 0, at);
        more[at] = from;
        more[at + 1] = to;
        System.arraycopy(bounds, at, more, at + 2, bounds.length - at);
        bounds = joined(more);
        while (bounds.length > 2 * MAX_RANGES) {
            gap *= 2;
            bounds = joined(bounds);
        }
    }

    private long[] joined(long[] ranges) {
        int size = 2;
        for (int i = 2; i < ranges.length; i += 2) {
            if (ranges[i] - ranges[size - 1] <= gap) {
                ranges[size - 1] = Math.max(ranges[size - 1], ranges[i + 1]);
            } else {
                ranges[size++] = ranges[i];
                ranges[size++] = ranges[i + 1];
            }
        }
        return Arrays.copyOf(ranges, size);
    }

    /** The end of the last range that overlaps a window; -1 if none does. */
    long lastEndWithin(long startNanos, long endNanos) {
        for (int i = bounds.length - 2; i >= 0; i -= 2) {
            if (bounds[i] <= endNanos && bounds[i + 1] >= startNanos) {
                return bounds[i + 1];
            }
        }
        return -1;
    }

    /** Adds the ranges to a set of closed ranges of unix seconds. */
    void addSecondsTo(RangeSet<Long> seconds) {
        for (int i = 0; i < bounds.length; i += 2) {
            seconds.add(Range.closed(bounds[i] / SECOND_NANOS, bounds[i + 1] / SECOND_NANOS));
        }
    }

    long memoryBytes() {
        return 48 + 8L * bounds.length;
    }

    void write(PageOutput out) {
        out.writeVarint(bounds.length / 2);
        long previous = 0;
        for (long bound : bounds) {
            out.writeVarint(bound - previous);
            previous = bound;
        }
    }

    static TimeRanges read(PageInput in) throws IOException {
        TimeRanges ranges = new TimeRanges();
        ranges.bounds = new long[2 * in.readVarint(MAX_RANGES)];
        long previous = 0;
        for (int i = 0; i < ranges.bounds.length; i++) {
            previous += in.readVarint();
            ranges.bounds[i] = previous;
        }
        return ranges;
    }
}
