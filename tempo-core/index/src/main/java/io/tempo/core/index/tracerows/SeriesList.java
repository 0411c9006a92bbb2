package io.tempo.core.index.tracerows;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Collects {@link RouteSeries}, and merges them into their sum whenever they take too much memory.
 * Not thread-safe.
 */
public final class SeriesList {

    private static final int CELL_BYTES = 13;

    private final int stepSeconds;
    private final int maxCells;
    private final List<RouteSeries> all = new ArrayList<>();
    private long bytes;

    /**
     * Creates an empty list whose sum has steps of {@code stepSeconds}. Rare series are merged to
     * keep the sum's {@link RouteSeries#cellCount} within {@code maxCells}.
     */
    public SeriesList(int stepSeconds, int maxCells) {
        this.stepSeconds = stepSeconds;
        this.maxCells = maxCells;
    }

    /** Returns the length of a step of the sum, in seconds. */
    public int stepSeconds() {
        return stepSeconds;
    }

    /** Adds series to the list. This list's step must be a multiple of theirs. */
    public void add(RouteSeries series) {
        all.add(series);
        bytes += series.memoryBytes();
        if (bytes > 2L * CELL_BYTES * maxCells) {
            sum();
        }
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
                || all.getFirst().cellCount() > maxCells) {
            RouteSeries sum = RouteSeries.sum(all, stepSeconds, maxCells);
            all.clear();
            all.add(sum);
            bytes = sum.memoryBytes();
        }
        return all.getFirst();
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return bytes;
    }
}
