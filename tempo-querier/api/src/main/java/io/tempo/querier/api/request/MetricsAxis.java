package io.tempo.querier.api.request;

import io.tempo.core.model.GoDuration;
import io.tempo.core.traceql.metrics.TimeAxis;

/**
 * Chooses the start, end and step of a metrics query. The result ends at least {@code
 * query_end_cutoff} before the current time.
 *
 * @param nowNanos the current time in Unix nanoseconds
 * @param cutoffNanos how long before now a query must end; 0 lets it end now
 */
record MetricsAxis(long nowNanos, long cutoffNanos) {

    private static final long SECOND = 1_000_000_000L;

    /**
     * The axis of a range query: whole steps, since the values of an unfinished one are too low.
     * Only where the range is a single step, the axis is that range, finished or not.
     *
     * @param stepNanos positive
     * @param maxIntervals 0 for the most that an axis can have
     */
    TimeAxis range(long startNanos, long endNanos, long stepNanos, int maxIntervals)
            throws ApiException {
        // Two more intervals may come from aligning; an axis counts in an int.
        long most = maxIntervals > 0 ? maxIntervals : Integer.MAX_VALUE / 4;
        if ((endNanos - startNanos) / stepNanos > most) {
            throw ApiException.badRequest(
                    "invalid step: "
                            + GoDuration.format(stepNanos)
                            + " would give more than "
                            + most
                            + " intervals; use at least "
                            + GoDuration.format((endNanos - startNanos - 1) / most + 1)
                            + ", or a shorter time range");
        }
        long end = end(startNanos, endNanos);
        return isOneStep(end - startNanos, stepNanos)
                ? TimeAxis.instant(startNanos, end)
                : TimeAxis.range(startNanos, end, stepNanos).until(latestNanos());
    }

    /** The axis of a range query that is not moved to whole steps. */
    TimeAxis exact(long startNanos, long endNanos, long stepNanos) throws ApiException {
        // Indexes know only whole seconds, so an end that is moved to the present is rounded.
        long latest = end(startNanos, endNanos);
        long end =
                cutoffNanos == 0
                        ? Math.min(endNanos, Math.ceilDiv(latest, SECOND) * SECOND)
                        : instant(startNanos, endNanos).endNanos();
        return new TimeAxis(startNanos, end, stepNanos);
    }

    /** Clients compute the step from times in whole seconds, and may send more exact ones. */
    private static boolean isOneStep(long rangeNanos, long stepNanos) {
        return rangeNanos <= stepNanos
                || (stepNanos % SECOND == 0 && rangeNanos - stepNanos < SECOND);
    }

    /**
     * The axis of an instant query. An end after {@code query_end_cutoff} is moved by whole
     * seconds, so that repeated queries get the same axis.
     */
    TimeAxis instant(long startNanos, long endNanos) throws ApiException {
        long late = cutoffNanos == 0 ? 0 : Math.max(0, endNanos - latestNanos());
        long seconds = (late + SECOND - 1) / SECOND;
        return TimeAxis.instant(startNanos, end(startNanos, endNanos - seconds * SECOND));
    }

    private long latestNanos() {
        return nowNanos - cutoffNanos;
    }

    private long end(long startNanos, long endNanos) throws ApiException {
        long end = Math.min(endNanos, latestNanos());
        if (end > startNanos) {
            return end;
        }
        if (cutoffNanos == 0) {
            // A client's clock may be ahead: the result is empty, not an error.
            return endNanos;
        }
        throw ApiException.badRequest(
                "start must be earlier: data newer than query_end_cutoff is not queried");
    }
}
