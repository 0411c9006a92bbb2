package io.tempo.core.facts;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects {@link RouteSeries}, and merges them into their sum whenever they take too much memory.
 * Not thread-safe.
 */
public final class RouteSeriesAccumulator {

    private static final int CELL_BYTES = 13;

    /** The references to a key that an earlier series has too. */
    private static final int SHARED_KEY_BYTES = 40;

    private final int stepSeconds;
    private final int maxCells;
    private final List<RouteSeries> all = new ArrayList<>();
    private final Map<RouteSeriesKey, RouteSeriesKey> keys = new HashMap<>();
    private long bytes;

    /** The size of the last sum if it exceeded {@link #maxCells} with all names merged; else 0. */
    private long overfullBytes;

    /**
     * Creates an empty list whose sum has steps of {@code stepSeconds}. Rare series are merged to
     * keep the sum's {@link RouteSeries#cellCount} within {@code maxCells}.
     */
    public RouteSeriesAccumulator(int stepSeconds, int maxCells) {
        this.stepSeconds = stepSeconds;
        this.maxCells = maxCells;
    }

    /** Returns the length of a step of the sum, in seconds. */
    public int stepSeconds() {
        return stepSeconds;
    }

    /** Returns the number of cells beyond which rare series are merged. */
    public int maxCells() {
        return maxCells;
    }

    /** Adds series to the list. This list's step must be a multiple of theirs. */
    public void add(RouteSeries series) {
        keep(series);
        if (bytes > Math.max(CELL_BYTES * capacity(), overfullBytes * 9 / 8)) {
            sum();
        }
    }

    /** Blocks have mostly the same keys, which would take more memory than their cells. */
    private void keep(RouteSeries series) {
        int known = keys.size();
        all.add(
                series.withKeys(
                        series.keys().stream()
                                .map(key -> keys.computeIfAbsent(key, _ -> key))
                                .toList()));
        int shared = series.keys().size() - (keys.size() - known);
        bytes += series.memoryBytes() - (long) (RouteSeries.KEY_BYTES - SHARED_KEY_BYTES) * shared;
    }

    /**
     * Returns about how many cells this list holds before it adds them up and merges rare series.
     */
    public long capacity() {
        return 2L * maxCells;
    }

    /**
     * Returns the collected series, some of which may already have been added up. Their time steps
     * may be shorter than this list's.
     */
    public List<RouteSeries> terms() {
        return Collections.unmodifiableList(all);
    }

    /** Replaces the collected series by their sum, and returns the sum. */
    public RouteSeries sum() {
        if (all.size() != 1
                || all.getFirst().stepSeconds() != stepSeconds
                || (all.getFirst().cellCount() > maxCells && overfullBytes == 0)) {
            // A sum only grows, so there is no use in trying again to keep some names.
            RouteSeries sum = RouteSeries.sum(all, stepSeconds, overfullBytes > 0 ? 0 : maxCells);
            overfullBytes = sum.cellCount() > maxCells ? sum.memoryBytes() : 0;
            all.clear();
            keys.clear();
            bytes = 0;
            keep(sum);
        }
        return all.getFirst();
    }

    /** Returns whether the series exceed {@link #capacity} although all names are merged. */
    public boolean isOverfull() {
        return overfullBytes > 0 && bytes > CELL_BYTES * capacity();
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return bytes;
    }
}
