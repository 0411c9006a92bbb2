package io.tempo.core.facts;

import com.google.common.math.LongMath;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A running sum of {@link RouteSeries} that keeps all their keys. The cells of a series are sorted,
 * and blocks mostly follow each other in time, so a series is merged into the end of its sum,
 * without hashing or sorting cells. Not thread-safe.
 */
final class RouteSum {
    // The fields of a cell.
    private static final int POSITION = 0;
    private static final int REQUESTS = 1;
    private static final int CALLS = 2;
    private static final int MICROS = 3;
    private static final int FIELDS = 4;

    private static final int BUCKET_BITS = 6;

    private final int stepSeconds;
    private final Map<RouteSeriesKey, Cells> sums = new LinkedHashMap<>();
    private final Resampler resampler = new Resampler();
    private final Cells merged = new Cells();
    private int cellCount;

    /** Creates an empty sum with steps of {@code stepSeconds}. */
    RouteSum(int stepSeconds) {
        this.stepSeconds = stepSeconds;
    }

    /** Adds all series of {@code routes}, whose step must divide that of this sum. */
    void add(RouteSeries routes) {
        for (int series = 0; series < routes.keys().size(); series++) {
            Cells sum = sums.computeIfAbsent(routes.keys().get(series), _ -> new Cells());
            int before = sum.length;
            sum.merge(resampler.resample(routes, series), merged);
            cellCount += (sum.length - before) / FIELDS;
        }
    }

    /** Returns whether the cells and the keys take no more memory than so many cells. */
    boolean fits(int maxCells) {
        return RouteSeries.fits(sums.size(), cellCount, maxCells);
    }

    /** Returns the sum, with its keys in the order in which they first appeared. */
    RouteSeries build() {
        long[] column = new long[cellCount];
        return RouteSeries.ofColumns(
                stepSeconds, List.copyOf(sums.keySet()), cellCount, name -> fill(column, name));
    }

    private long[] fill(long[] column, int name) {
        int field =
                switch (name) {
                    case RouteSeries.REQUESTS -> REQUESTS;
                    case RouteSeries.CALLS -> CALLS;
                    case RouteSeries.MICROS -> MICROS;
                    default -> POSITION;
                };
        int shift = name == RouteSeries.STEP ? BUCKET_BITS : 0;
        long mask = name == RouteSeries.BUCKET ? (1 << BUCKET_BITS) - 1 : -1;
        int row = 0;
        int series = 0;
        for (Cells sum : sums.values()) {
            for (int at = field; at < sum.length; at += FIELDS) {
                column[row++] =
                        name == RouteSeries.SERIES ? series : (sum.values[at] >>> shift) & mask;
            }
            series++;
        }
        return column;
    }

    /** Converts a series to the steps of the sum, by adding up one such step at a time. */
    private final class Resampler implements RouteSeries.CellVisitor {
        private final Cells cells = new Cells();
        private final long[] byBucket = new long[FIELDS << BUCKET_BITS];
        private long usedBuckets;
        private int stepsInOne;
        private long sumStep;

        /** The first step of the series that lies after {@link #sumStep}. */
        private long endStep;

        /** The result is valid until the next call. */
        Cells resample(RouteSeries routes, int series) {
            stepsInOne = stepSeconds / routes.stepSeconds();
            endStep = 0;
            cells.length = 0;
            routes.forEach(series, this);
            flush();
            return cells;
        }

        @Override
        public void visit(long step, int bucket, long requests, long calls, long micros) {
            if (step >= endStep) {
                flush();
                sumStep = step / stepsInOne;
                endStep = (sumStep + 1) * stepsInOne;
            }
            usedBuckets |= 1L << bucket;
            addTo(byBucket, FIELDS * bucket, requests, calls, micros);
        }

        private void flush() {
            for (; usedBuckets != 0; usedBuckets &= usedBuckets - 1) {
                int bucket = Long.numberOfTrailingZeros(usedBuckets);
                int at = FIELDS * bucket;
                byBucket[at + POSITION] = (sumStep << BUCKET_BITS) | bucket;
                cells.add(byBucket, at);
                Arrays.fill(byBucket, at, at + FIELDS, 0);
            }
        }
    }

    private static void addTo(long[] values, int at, long requests, long calls, long micros) {
        values[at + REQUESTS] += requests;
        values[at + CALLS] += calls;
        values[at + MICROS] = LongMath.saturatedAdd(values[at + MICROS], micros);
    }

    /** The cells of one series, sorted by position: the step, followed by the bucket's bits. */
    private static final class Cells {
        long[] values = {};
        int length;

        /** Adds the cell at {@code from[at]}, which must not lie before the last one. */
        void add(long[] from, int at) {
            int last = length - FIELDS;
            if (last >= 0 && values[last + POSITION] == from[at + POSITION]) {
                addTo(values, last, from[at + REQUESTS], from[at + CALLS], from[at + MICROS]);
            } else {
                append(from, at, FIELDS);
            }
        }

        void merge(Cells term, Cells scratch) {
            if (term.length == 0) {
                return;
            }
            int start = length;
            while (start > 0 && values[start - FIELDS + POSITION] >= term.values[POSITION]) {
                start -= FIELDS;
            }
            scratch.length = 0;
            int next = 0;
            for (int own = start; own < length; own += FIELDS) {
                while (next < term.length
                        && term.values[next + POSITION] < values[own + POSITION]) {
                    scratch.add(term.values, next);
                    next += FIELDS;
                }
                scratch.add(values, own);
            }
            if (next < term.length) {
                // Only this cell of the rest can have the position of one of the sum.
                scratch.add(term.values, next);
                next += FIELDS;
            }
            length = start;
            append(scratch.values, 0, scratch.length);
            append(term.values, next, term.length - next);
        }

        private void append(long[] from, int at, int count) {
            if (length + count > values.length) {
                values = Arrays.copyOf(values, Math.max(length + count, length + length / 2));
            }
            System.arraycopy(from, at, values, length, count);
            length += count;
        }
    }
}
