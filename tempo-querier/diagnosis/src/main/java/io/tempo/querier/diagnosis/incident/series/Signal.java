package io.tempo.querier.diagnosis.incident.series;

import io.tempo.core.facts.RouteSeriesKey;

import java.util.List;
import java.util.Map;

/**
 * A time series of requests that are classified as good or bad (failed or slow), in which {@code
 * ChangePointSearch} looks for anomalies.
 *
 * <p>Implementations are not thread-safe.
 */
public interface Signal {

    /**
     * Returns false if no request of a time step can count as failed or slow, whatever the hour
     * before was like, so that the step can be skipped.
     */
    boolean mayBeBad(int step);

    /**
     * Returns the number of stored requests from step {@code from} to before step {@code to}.
     * Unlike {@link Limits#all}, it includes the requests of routes that are too quiet to have a
     * threshold for "slow".
     */
    double stored(int from, int to);

    /**
     * Returns the thresholds that tell failed or slow requests from normal ones, for an anomaly
     * that begins at the given step.
     */
    Limits limitsAt(int step);

    /** Returns whether a time with this share of bad requests would distort a later baseline. */
    boolean distortsBaseline(double share);

    /**
     * Fixed thresholds that divide requests into normal ones and "bad" ones, which failed or were
     * slow. Ranges of steps include {@code from} and exclude {@code to}.
     */
    interface Limits {

        /**
         * Returns the totals of all requests in the given steps, good and bad. Time series with too
         * few earlier requests to set a threshold are left out.
         */
        RequestSums all(int from, int to);

        RequestSums bad(int from, int to);

        /**
         * Returns, for each time series that has a threshold, the lowest duration bucket that
         * counts as slow; 0 for a series of errors.
         */
        Map<RouteSeriesKey, Integer> buckets();

        /** Returns the limits of each route, if these are the sum of several. */
        default List<Limits> routes() {
            return List.of(this);
        }
    }
}
