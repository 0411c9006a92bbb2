package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.SeriesKey;

import java.util.Map;

/**
 * A time series of requests that are classified as good or bad (failed or slow), in which {@link
 * ChangePointSearch} looks for anomalies.
 *
 * <p>Implementations are not thread-safe.
 */
interface Signal {

    /**
     * Returns false if a step cannot have a bad request under any baseline, so that it can be
     * skipped.
     */
    boolean mayBeBad(int step);

    /**
     * Returns the stored requests from step {@code from} to before step {@code to}, including those
     * that are not classified.
     */
    double stored(int from, int to);

    /** Returns the thresholds for bad requests in an anomaly that begins at the given step. */
    Limits limitsAt(int step);

    /**
     * Fixed thresholds that divide requests into good and bad ones. Ranges of steps include {@code
     * from} and exclude {@code to}.
     */
    interface Limits {

        /** Returns all requests that these thresholds classify, whether good or bad. */
        RequestSums all(int from, int to);

        RequestSums bad(int from, int to);

        /** Returns the lowest bucket that counts as bad, for each series that is classified. */
        Map<SeriesKey, Integer> buckets();
    }
}
