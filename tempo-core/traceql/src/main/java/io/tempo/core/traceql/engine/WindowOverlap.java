package io.tempo.core.traceql.engine;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;

/** Classifies from a table's statistics whether its traces overlap a time window. */
public enum WindowOverlap {
    NONE,
    /** The times of the traces have to be read. */
    UNKNOWN,
    ALL;

    /**
     * Reads nothing.
     *
     * @param startNanos unix time, included; 0 together with {@code endNanos} 0 is no window
     * @param endNanos unix time, included
     */
    public static WindowOverlap of(TraceTable table, long startNanos, long endNanos) {
        if (startNanos == 0 && endNanos == 0) {
            return ALL;
        }
        Bounds starts = table.bounds(NumberField.TRACE_START).orElse(null);
        Bounds durations = table.bounds(NumberField.TRACE_DURATION).orElse(null);
        // Times are unsigned; those beyond the year 2262 are left to the comparison of each trace.
        if (starts == null
                || durations == null
                || (starts.min() | durations.min() | startNanos | endNanos) < 0) {
            return UNKNOWN;
        }
        if (starts.isWithin(startNanos, endNanos)) {
            return ALL;
        }
        boolean isBefore = Long.compareUnsigned(starts.max() + durations.max(), startNanos) < 0;
        return isBefore || starts.min() > endNanos ? NONE : UNKNOWN;
    }
}
