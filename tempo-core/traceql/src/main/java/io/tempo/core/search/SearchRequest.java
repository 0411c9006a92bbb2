package io.tempo.core.search;

import java.util.function.BooleanSupplier;

/**
 * What all searches have beside the question itself.
 *
 * @param startNanos only traces that overlap the window are searched; unix nanoseconds, included; 0
 *     together with {@code endNanos} 0 is no window
 * @param endNanos unix nanoseconds, included
 * @param spansPerSpanSet how many spans of a span set are shown; 0 for all
 * @param cancelled asked now and then; once it says yes, the search ends with a {@link
 *     java.util.concurrent.CancellationException}
 */
public record SearchRequest(
        long startNanos, long endNanos, int spansPerSpanSet, BooleanSupplier cancelled) {

    /** A request without a window, for whole span sets, that is never cancelled. */
    public static final SearchRequest EVERYTHING = new SearchRequest(0, 0, 0, () -> false);

    /** Whether a trace is in the window; its times are nanoseconds, unsigned. */
    public boolean overlaps(long traceStart, long traceDuration) {
        return (startNanos == 0 && endNanos == 0)
                || (Long.compareUnsigned(traceStart, endNanos) <= 0
                        && Long.compareUnsigned(traceStart + traceDuration, startNanos) >= 0);
    }
}
