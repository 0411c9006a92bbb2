package io.tempo.core.facts;

import com.google.common.collect.Sets;
import com.google.common.primitives.Ints;

import java.util.EnumSet;
import java.util.Set;

/**
 * Adds up the {@link RouteSeries} of the traces that it visits in one row group. Not thread-safe.
 */
public final class RouteCounter implements RowGroupFacts.SpanVisitor {

    /**
     * The groups of span columns that this counter needs: all of them. Span ids are used only to
     * find the span of an error.
     */
    public static final Set<SpanFacts.Page> PAGES =
            Sets.immutableEnumSet(EnumSet.allOf(SpanFacts.Page.class));

    // Until the series are packed, their keys and cells are in several hash tables.
    private static final int CELL_BYTES = 70;

    /**
     * The size at which the counts are passed to the accumulator, since only that can merge rare
     * routes.
     */
    private static final long MAX_BYTES = 8 << 20;

    private final TraceFacts traces;
    private final double weight;
    private final RouteSeriesAccumulator routes;
    private final RouteWalk.Visitor adding = this::add;
    private RouteWalk walk;
    private RouteSeries.Builder sums = new RouteSeries.Builder(RouteSeries.STEP_SECONDS);

    /** For each series of {@link #walk}, its number in {@link #sums} plus one; or 0. */
    private int[] numbers = {};

    /** Whether {@link #walk} has keys that {@link #sums} no longer has. */
    private boolean hasFlushed;

    /**
     * Creates a counter that counts each visited trace {@code weight} times, to make up for traces
     * that are not read. The list has all counts after {@link #flush}.
     */
    public RouteCounter(TraceFacts traces, double weight, RouteSeriesAccumulator routes) {
        this.traces = traces;
        this.weight = weight;
        this.routes = routes;
        this.walk = new RouteWalk(traces);
    }

    @Override
    public void visit(int trace, SpanFacts chunk, int from, int to) {
        walk.walk(trace, chunk, from, to, adding);
        if (hasFlushed) {
            flush();
            walk = new RouteWalk(traces);
            hasFlushed = false;
        }
    }

    private void add(int series, long second, long calls, long micros) {
        if ((long) RouteSeries.KEY_BYTES * sums.seriesCount() + (long) CELL_BYTES * sums.cellCount()
                > MAX_BYTES) {
            flush();
        }
        numbers = Ints.ensureCapacity(numbers, series + 1, series);
        if (numbers[series] == 0) {
            numbers[series] = sums.append(walk.key(series).times(weight)) + 1;
        }
        int bucket = walk.bucketOf(series, calls, micros);
        sums.add(numbers[series] - 1, second, bucket, 1, calls, micros);
    }

    /** Moves the counts so far to the list. */
    public void flush() {
        RouteSeries counted = sums.build();
        sums = new RouteSeries.Builder(RouteSeries.STEP_SECONDS);
        numbers = new int[0];
        hasFlushed = true;
        routes.add(counted);
    }
}
