package io.tempo.querier.diagnosis.incident.series;

import io.tempo.core.facts.RouteSeries;

import java.util.Arrays;

/**
 * Counts of requests by time step and duration bucket, added up from stored time series and kept as
 * prefix sums. So it takes constant time to count the requests that exceed a given duration in any
 * range of steps. Immutable.
 */
public final class TimeSeries {

    private static final int REQUESTS = 0;
    private static final int STORED = 1;
    private static final int CALLS = 2;
    private static final int MILLIS = 3;

    /** The number of fields in {@link RequestSums}. */
    static final int FIELDS = 4;

    /**
     * For each step, the number of earlier steps that have data. This is the step's row in {@code
     * sums}, so empty steps take no row.
     */
    private final char[] rows;

    /** Has one bit set for each duration bucket that has data. */
    private final long buckets;

    private final int width;

    /**
     * The cumulative totals, {@link #FIELDS} for each time step and duration bucket. The entry for
     * step s and bucket b covers the requests before s that are in bucket b or a slower one. The
     * totals of a range of steps are the difference of two entries.
     */
    private final double[] sums;

    /** Adds up request counts that arrive in any order. Not thread-safe. */
    static final class Builder {

        /** Numbers the steps from 1 as they first get data, so that empty steps take no memory. */
        private final char[] slots;

        /** For each duration bucket, the {@link #FIELDS} totals of each slot; null without data. */
        private final double[][] totals = new double[RouteSeries.BUCKETS][];

        private char slotCount;
        private int firstStep = Integer.MAX_VALUE;
        private int lastStep = -1;
        private long buckets;

        Builder(int steps) {
            slots = new char[steps];
        }

        /**
         * Adds counts to one time step and duration bucket. Because of sampling, each stored
         * request stands for {@code weight} real ones.
         */
        void add(int step, int bucket, double weight, long requests, long calls, long micros) {
            if (slots[step] == 0) {
                slots[step] = ++slotCount;
                firstStep = Math.min(firstStep, step);
                lastStep = Math.max(lastStep, step);
            }
            int at = FIELDS * slots[step];
            double[] own = totals[bucket];
            if (own == null || at >= own.length) {
                own = own == null ? new double[2 * at] : Arrays.copyOf(own, 2 * at);
                totals[bucket] = own;
                buckets |= 1L << bucket;
            }
            own[at + REQUESTS] += weight * (double) requests;
            own[at + STORED] += (double) requests;
            own[at + CALLS] += weight * (double) calls;
            own[at + MILLIS] += weight * (double) micros / 1000;
        }

        TimeSeries build() {
            return new TimeSeries(this);
        }
    }

    private TimeSeries(Builder counts) {
        rows = new char[counts.slots.length + 1];
        buckets = counts.buckets;
        width = FIELDS * (Long.bitCount(buckets) + 1);
        sums = new double[(counts.slotCount + 1) * width];
        double[][] columns = new double[Long.bitCount(buckets)][];
        long left = buckets;
        for (int column = 0; left != 0; left &= left - 1) {
            columns[column++] = counts.totals[Long.numberOfTrailingZeros(left)];
        }
        // Most series are those of one rare error, and have data in few steps.
        char row = 0;
        for (int step = counts.firstStep; step <= counts.lastStep; step++) {
            if (counts.slots[step] > 0) {
                addRow(++row * width, columns, FIELDS * counts.slots[step]);
            }
            rows[step + 1] = row;
        }
        Arrays.fill(rows, counts.lastStep + 1, rows.length, row);
    }

    /** Fills a row with the previous one plus the totals that each column has at {@code from}. */
    private void addRow(int row, double[][] columns, int from) {
        for (int field = 0; field < FIELDS; field++) {
            double slower = 0;
            for (int column = columns.length - 1; column >= 0; column--) {
                slower += from < columns[column].length ? columns[column][from + field] : 0;
                int at = row + FIELDS * column + field;
                sums[at] = slower + sums[at - width];
            }
        }
    }

    private int position(int step, int bucket) {
        return rows[Math.clamp(step, 0, rows.length - 1)] * width
                + FIELDS * Long.bitCount(buckets & ((1L << bucket) - 1));
    }

    /**
     * Returns the totals of the requests from step {@code from} to before step {@code to}. Steps
     * outside this series count as empty.
     */
    public RequestSums between(int from, int to) {
        return between(from, to, 0);
    }

    /**
     * Returns the totals from step {@code from} to before step {@code to}, for the requests whose
     * duration is in {@code bucket} or a higher one.
     */
    public RequestSums between(int from, int to, int bucket) {
        int start = position(from, bucket);
        int end = position(to, bucket);
        return sums[end + STORED] == sums[start + STORED]
                ? RequestSums.NONE
                : new RequestSums(
                        sums[end + REQUESTS] - sums[start + REQUESTS],
                        sums[end + STORED] - sums[start + STORED],
                        sums[end + CALLS] - sums[start + CALLS],
                        sums[end + MILLIS] - sums[start + MILLIS]);
    }

    /** Returns the number of stored requests from step {@code from} to before step {@code to}. */
    public double stored(int from, int to) {
        return stored(from, to, 0);
    }

    /**
     * Returns the number of stored requests whose duration is in {@code bucket} or a higher one,
     * from step {@code from} to before step {@code to}.
     */
    public double stored(int from, int to, int bucket) {
        return sums[position(to, bucket) + STORED] - sums[position(from, bucket) + STORED];
    }

    /**
     * Adds to {@code fields} the four {@link RequestSums} totals of the requests before {@code
     * step} whose duration is in {@code bucket} or a higher one.
     */
    void addBefore(int step, int bucket, double[] fields) {
        int at = position(step, bucket);
        for (int field = 0; field < FIELDS; field++) {
            fields[field] += sums[at + field];
        }
    }

    /** Adds the number of stored requests in each step {@code i} to {@code byEnd[i + 1]}. */
    void addStoredByStep(double[] byEnd) {
        for (int end = 1; end < byEnd.length; end++) {
            if (rows[end] > rows[end - 1]) {
                byEnd[end] += stored(end - 1, end);
            }
        }
    }

    static RequestSums sumsOf(double[] fields) {
        return new RequestSums(fields[REQUESTS], fields[STORED], fields[CALLS], fields[MILLIS]);
    }

    /**
     * For each time step, sets {@code highest[step]} to the duration bucket of the slowest request
     * in that step, unless it is higher already.
     */
    void raiseToHighestBuckets(byte[] highest) {
        for (int step = 0; step < highest.length; step++) {
            while (rows[step + 1] > rows[step] && stored(step, step + 1, highest[step] + 1) > 0) {
                highest[step]++;
            }
        }
    }

    /**
     * Returns the totals of the requests in the duration bucket that contains the median of the
     * given steps. The steps must have requests.
     */
    RequestSums median(int from, int to) {
        int start = position(from, 0) + REQUESTS;
        int end = position(to, 0) + REQUESTS;
        double half = (sums[end] - sums[start]) / 2;
        long higher = buckets;
        for (int at = FIELDS; sums[end + at] - sums[start + at] > half; at += FIELDS) {
            higher &= higher - 1;
        }
        int bucket = Long.numberOfTrailingZeros(higher);
        return between(from, to, bucket).minus(between(from, to, bucket + 1));
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return (long) Character.BYTES * rows.length + (long) Double.BYTES * sums.length;
    }
}
