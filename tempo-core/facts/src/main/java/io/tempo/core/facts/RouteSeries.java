package io.tempo.core.facts;

import com.google.common.math.LongMath;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.IntSort;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.parquet.ReadThrottle;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The time series of routes, in which incidents are detected. A <em>route</em> is the operation of
 * a span through which work enters a service: a server span, a consumer span or a root. A route's
 * series count its requests and their errors, and record where the requests spend their time: in
 * the service's own code, in a dependency, on the network or in a queue. So a delay shows where it
 * happens, and not in every caller.
 *
 * <p>The series lie on a grid of absolute time. Each has a <em>cell</em> for each combination of
 * time step and duration bucket that has requests. Each fragment of a split trace is counted
 * separately. Immutable.
 */
public final class RouteSeries implements Cacheable {

    /**
     * The length of a time step in the series that a block stores. Step {@code n} begins at the
     * Unix second {@code n * STEP_SECONDS}.
     */
    public static final int STEP_SECONDS = 10;

    /** The number of duration buckets; see {@link #bucketOf}. */
    public static final int BUCKETS = 48;

    /**
     * The most cells (combinations of series, time step and duration bucket) in a job's result, so
     * that it fits in one message between components.
     */
    public static final int MAX_CELLS = 600_000;

    /** Durations below this never count as slow, so they all share the first bucket. */
    private static final double FIRST_BUCKET_MICROS = 8000;

    static final int KEY_BYTES = 400;

    /**
     * When {@link #fits} checks the size, a series key counts as this many cells (the sums of one
     * step and bucket), since it takes as much memory.
     */
    private static final int CELLS_PER_KEY = 30;

    /** Cells are packed in parts of this many, since they take ten times the memory until then. */
    private static final int PART_CELLS = 1 << 12;

    // The columns of the cells.
    static final int SERIES = 0;
    static final int STEP = 1;
    static final int BUCKET = 2;
    static final int REQUESTS = 3;
    static final int CALLS = 4;
    static final int MICROS = 5;
    private static final int COLUMNS = 6;

    private final int stepSeconds;
    private final List<RouteSeriesKey> keys;

    /**
     * One row for each combination of series, time step and duration bucket that has requests,
     * sorted in that order.
     */
    private final PackedColumns cells;

    /**
     * For each series, its first row in {@link #cells}. A last element holds the number of rows.
     */
    private final int[] firstCells;

    /** Receives the counts of a time series, once for each time step and duration bucket. */
    @FunctionalInterface
    public interface CellVisitor {
        /**
         * Receives the number of stored requests in one time step and duration bucket, the calls
         * that they made, and their total time in microseconds.
         */
        void visit(long step, int bucket, long requests, long calls, long micros);
    }

    private RouteSeries(int stepSeconds, List<RouteSeriesKey> keys, PackedColumns cells) {
        this.stepSeconds = stepSeconds;
        this.keys = keys;
        this.cells = cells;
        firstCells = new int[keys.size() + 1];
        for (int series = 1; series < firstCells.length; series++) {
            firstCells[series] = cells.firstAtLeast(SERIES, series);
        }
    }

    private RouteSeries(
            int stepSeconds, List<RouteSeriesKey> keys, PackedColumns cells, int[] firstCells) {
        this.stepSeconds = stepSeconds;
        this.keys = keys;
        this.cells = cells;
        this.firstCells = firstCells;
    }

    /**
     * Returns series from the columns of their sorted cells; see {@link PackedColumns#ofColumns}.
     */
    static RouteSeries ofColumns(
            int stepSeconds, List<RouteSeriesKey> keys, int cells, IntFunction<long[]> columns) {
        return new RouteSeries(stepSeconds, keys, PackedColumns.ofColumns(cells, COLUMNS, columns));
    }

    /** Returns whether so many keys and cells take no more memory than {@code maxCells} cells. */
    static boolean fits(int keys, int cells, int maxCells) {
        return cells + (long) CELLS_PER_KEY * keys <= maxCells;
    }

    /** Computes the series of all traces of a table. */
    public static RouteSeries of(TableFacts rows) throws IOException {
        RouteSeriesAccumulator routes = new RouteSeriesAccumulator(STEP_SECONDS, MAX_CELLS);
        RouteCounter counter = new RouteCounter(rows.traces(), 1, routes);
        BitSet all = new BitSet();
        all.set(0, rows.traces().size());
        rows.readSpans(all, RouteCounter.PAGES, ReadThrottle.OPEN, counter);
        counter.flush();
        return routes.sum();
    }

    /**
     * Returns the histogram bucket of a duration in microseconds. Bucket 0 ends at 8 ms, and each
     * further bound is √2 times the one before. A number of calls is first {@linkplain
     * RouteSeriesKey.Kind#sizeOf converted} to a duration.
     */
    public static int bucketOf(double micros) {
        double ratio = micros / FIRST_BUCKET_MICROS;
        return ratio < 1 ? 0 : Math.min(BUCKETS - 1, 1 + Math.getExponent(ratio * ratio));
    }

    /**
     * Adds up time series into steps of {@code stepSeconds}, which must be a multiple of their own
     * steps. If the {@link #cellCount} of the sum would exceed {@code maxCells}, the series of the
     * rarest routes, dependencies and errors are merged.
     */
    public static RouteSeries sum(List<RouteSeries> all, int stepSeconds, int maxCells) {
        RareNameMerger rare = new RareNameMerger(all);
        do {
            Optional<RouteSeries> sum = sum(all, rare, stepSeconds, maxCells);
            if (sum.isPresent()) {
                return sum.get();
            }
        } while (rare.keepFewer());
        return sum(all, rare, stepSeconds, Integer.MAX_VALUE).orElseThrow();
    }

    /** Adds up series under their new names; empty if the sum does not fit. */
    private static Optional<RouteSeries> sum(
            List<RouteSeries> all, RareNameMerger names, int stepSeconds, int maxCells) {
        RareNameMerger.Renamed renamed = names.rename(maxCells / CELLS_PER_KEY).orElse(null);
        if (renamed == null) {
            return Optional.empty();
        }
        // Each element has the number of a series of the sum, and the position of a term of it.
        long[] order = new long[renamed.numbers().length];
        Arrays.setAll(order, term -> (long) renamed.numbers()[term] << Integer.SIZE | term);
        Arrays.sort(order);
        RouteSeries[] owners = new RouteSeries[order.length];
        int[] numbers = new int[order.length];
        int next = 0;
        for (RouteSeries one : all) {
            for (int series = 0; series < one.keys.size(); series++, next++) {
                owners[next] = one;
                numbers[next] = series;
            }
        }
        List<PackedColumns> parts = new ArrayList<>();
        long room = maxCells - (long) CELLS_PER_KEY * renamed.keys().size();
        for (int at = 0, series = 0; at < order.length && room >= 0; ) {
            Builder part = new Builder(stepSeconds);
            int first = series;
            for (; at < order.length && part.cellCount() < PART_CELLS; series++) {
                int to = part.append(renamed.keys().get(series));
                for (; at < order.length && order[at] >>> Integer.SIZE == series; at++) {
                    part.add(to, owners[(int) order[at]], numbers[(int) order[at]]);
                }
            }
            parts.add(part.cells(first));
            room -= part.cellCount();
        }
        return room < 0
                ? Optional.empty()
                : Optional.of(
                        new RouteSeries(
                                stepSeconds, renamed.keys(), PackedColumns.concat(parts, COLUMNS)));
    }

    /**
     * Returns the steps that begin from {@code fromSecond} to before {@code toSecond}, without the
     * series that have no requests in them.
     */
    public RouteSeries between(long fromSecond, long toSecond) {
        long from = Math.ceilDiv(fromSecond, stepSeconds);
        long to = Math.ceilDiv(toSecond, stepSeconds);
        IntPredicate isKept = cell -> cells.get(STEP, cell) >= from && cells.get(STEP, cell) < to;
        if (IntStream.range(0, keys.size())
                .allMatch(series ->
                        firstCells[series] < firstCells[series + 1]
                                && isKept.test(firstCells[series])
                                && isKept.test(firstCells[series + 1] - 1))) {
            return this;
        }
        List<RouteSeriesKey> keptKeys = new ArrayList<>();
        PackedColumns.Builder kept = new PackedColumns.Builder(COLUMNS);
        for (int series = 0; series < keys.size(); series++) {
            int before = kept.rows();
            for (int cell = firstCells[series]; cell < firstCells[series + 1]; cell++) {
                if (isKept.test(cell)) {
                    kept.addRow(cells, cell).set(SERIES, keptKeys.size());
                }
            }
            if (kept.rows() > before) {
                keptKeys.add(keys.get(series));
            }
        }
        return new RouteSeries(stepSeconds, List.copyOf(keptKeys), kept.build());
    }

    /** Returns the same series with equal keys, which can be shared with other series. */
    RouteSeries withKeys(List<RouteSeriesKey> equalKeys) {
        return new RouteSeries(stepSeconds, equalKeys, cells, firstCells);
    }

    /** Returns the length of a step in seconds. */
    public int stepSeconds() {
        return stepSeconds;
    }

    /** Returns the key of each series. The index in this list is the number of the series. */
    public List<RouteSeriesKey> keys() {
        return keys;
    }

    /** Returns how many combinations of series, time step and duration bucket have requests. */
    public int cellCount() {
        return cells.rows();
    }

    /** Returns the {@link #cellCount} in steps of {@code seconds}, a multiple of the own step. */
    int cellCountIn(int seconds) {
        int stepsInOne = seconds / stepSeconds;
        if (stepsInOne == 1) {
            return cellCount();
        }
        int count = 0;
        for (int series = 0; series < keys.size(); series++) {
            long endStep = 0;
            long buckets = 0;
            for (int cell = firstCells[series]; cell < firstCells[series + 1]; cell++) {
                long step = cells.get(STEP, cell);
                if (step >= endStep) {
                    endStep = step - step % stepsInOne + stepsInOne;
                    count += Long.bitCount(buckets);
                    buckets = 0;
                }
                buckets |= 1L << cells.getInt(BUCKET, cell);
            }
            count += Long.bitCount(buckets);
        }
        return count;
    }

    /** Returns the number of stored requests in one series. */
    long requests(int series) {
        long requests = 0;
        for (int cell = firstCells[series]; cell < firstCells[series + 1]; cell++) {
            requests += cells.get(REQUESTS, cell);
        }
        return requests;
    }

    /** Visits the counts of one series, ordered by time step and duration bucket. */
    public void forEach(int series, CellVisitor visitor) {
        for (int cell = firstCells[series]; cell < firstCells[series + 1]; cell++) {
            visitor.visit(
                    cells.get(STEP, cell),
                    cells.getInt(BUCKET, cell),
                    cells.get(REQUESTS, cell),
                    cells.get(CALLS, cell),
                    cells.get(MICROS, cell));
        }
    }

    @Override
    public long memoryBytes() {
        return cells.memoryBytes() + (long) KEY_BYTES * keys.size();
    }

    /** Writes all series with their keys, in the form that {@link #read} reads. */
    public void write(PageOutput out) {
        out.writeVarint(stepSeconds);
        out.writeVarint(keys.size());
        keys.forEach(key -> key.write(out));
        cells.write(out);
    }

    /**
     * Reads what {@link #write} wrote.
     *
     * @throws IOException if the input does not hold valid series
     */
    public static RouteSeries read(PageInput in) throws IOException {
        int stepSeconds = in.readVarint(Integer.MAX_VALUE);
        List<RouteSeriesKey> keys = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            keys.add(RouteSeriesKey.read(in));
        }
        return new RouteSeries(stepSeconds, List.copyOf(keys), PackedColumns.read(in, COLUMNS));
    }

    /** Builds time series by adding up counts that arrive in any order. Not thread-safe. */
    static final class Builder {

        private static final int BUCKET_BITS = 6;
        private static final int STEP_BITS = 33;

        private final int stepSeconds;
        private final List<RouteSeriesKey> keys = new ArrayList<>();

        /**
         * Numbers each combination of series, time step and duration bucket, which is packed into
         * 63 bits.
         */
        private final HashIndex positions = new HashIndex(0);

        /** Three sums for each number in {@link #positions}: requests, calls and microseconds. */
        private long[] sums = new long[48];

        Builder(int stepSeconds) {
            this.stepSeconds = stepSeconds;
        }

        /** Begins a series whose key is new, and returns its number. */
        int append(RouteSeriesKey key) {
            keys.add(key);
            return keys.size() - 1;
        }

        int seriesCount() {
            return keys.size();
        }

        int cellCount() {
            return positions.size();
        }

        void add(int series, long second, int bucket, long requests, long calls, long micros) {
            long step = Math.clamp(second / stepSeconds, 0, (1L << STEP_BITS) - 1);
            int at = 3 * positions.add(((long) series << STEP_BITS | step) << BUCKET_BITS | bucket);
            if (at == sums.length) {
                sums = Arrays.copyOf(sums, 2 * at);
            }
            sums[at] += requests;
            sums[at + 1] += calls;
            sums[at + 2] = LongMath.saturatedAdd(sums[at + 2], micros);
        }

        /** Adds the counts of {@code other}'s series {@code from} to the series {@code to}. */
        void add(int to, RouteSeries other, int from) {
            other.forEach(
                    from,
                    (step, bucket, requests, calls, micros) ->
                            add(to, step * other.stepSeconds, bucket, requests, calls, micros));
        }

        boolean fits(int maxCells) {
            return RouteSeries.fits(keys.size(), positions.size(), maxCells);
        }

        private int seriesOf(int cell) {
            return (int) (positions.hash(cell) >>> (STEP_BITS + BUCKET_BITS));
        }

        /** Groups the cells by series in linear time, and then sorts the few of each series. */
        private int[] sortedCells() {
            int[] next = new int[keys.size() + 1];
            for (int cell = 0; cell < positions.size(); cell++) {
                next[seriesOf(cell) + 1]++;
            }
            for (int series = 1; series < next.length; series++) {
                next[series] += next[series - 1];
            }
            int[] sorted = new int[positions.size()];
            for (int cell = 0; cell < sorted.length; cell++) {
                sorted[next[seriesOf(cell)]++] = cell;
            }
            IntSort sort =
                    new IntSort((a, b) -> Long.compare(positions.hash(a), positions.hash(b)));
            for (int series = 0; series < keys.size(); series++) {
                sort.sort(sorted, series == 0 ? 0 : next[series - 1], next[series]);
            }
            return sorted;
        }

        RouteSeries build() {
            return new RouteSeries(stepSeconds, List.copyOf(keys), cells(0));
        }

        /** Returns the cells, with their series numbered from {@code firstSeries}. */
        private PackedColumns cells(int firstSeries) {
            List<PackedColumns> parts = new ArrayList<>();
            PackedColumns.Builder cells = new PackedColumns.Builder(COLUMNS);
            for (int cell : sortedCells()) {
                if (cells.rows() == 4 * PART_CELLS) {
                    parts.add(cells.build());
                }
                long position = positions.hash(cell);
                int at = 3 * cell;
                cells.addRow()
                        .set(SERIES, firstSeries + seriesOf(cell))
                        .set(STEP, position >>> BUCKET_BITS & ((1L << STEP_BITS) - 1))
                        .set(BUCKET, position & ((1 << BUCKET_BITS) - 1))
                        .set(REQUESTS, sums[at])
                        .set(CALLS, sums[at + 1])
                        .set(MICROS, sums[at + 2]);
            }
            parts.add(cells.build());
            return PackedColumns.concat(parts, COLUMNS);
        }
    }
}
