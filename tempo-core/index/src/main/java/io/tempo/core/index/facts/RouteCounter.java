package io.tempo.core.index.facts;

import com.google.common.collect.Sets;

import java.util.EnumSet;
import java.util.List;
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
    private static final int KEY_BYTES = 250;
    private static final int CELL_BYTES = 70;

    private final RouteWalk walk;
    private final double weight;
    private final RouteSeries.Builder sums = new RouteSeries.Builder(RouteSeries.STEP_SECONDS);
    private final RouteWalk.Visitor adding = this::add;

    /**
     * Creates a counter that counts each visited trace {@code weight} times, to make up for traces
     * that are not read.
     */
    public RouteCounter(TraceFacts traces, double weight) {
        this.walk = new RouteWalk(traces);
        this.weight = weight;
    }

    @Override
    public void visit(int trace, SpanFacts chunk, int from, int to) {
        walk.walk(trace, chunk, from, to, adding);
    }

    private void add(int series, long second, long calls, long micros) {
        // Series have the same numbers in "walk" and in "sums".
        while (sums.seriesCount() <= series) {
            sums.append(walk.key(sums.seriesCount()).times(weight));
        }
        int bucket = walk.bucketOf(series, calls, micros);
        sums.add(series, second, bucket, 1, calls, micros);
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return (long) KEY_BYTES * sums.seriesCount() + (long) CELL_BYTES * sums.cellCount();
    }

    /** Returns the series of the traces visited so far. */
    public RouteSeries series() {
        return sums.fits(RouteSeries.MAX_CELLS)
                ? sums.build()
                : RouteSeries.sum(
                        List.of(sums.build()), RouteSeries.STEP_SECONDS, RouteSeries.MAX_CELLS);
    }
}
