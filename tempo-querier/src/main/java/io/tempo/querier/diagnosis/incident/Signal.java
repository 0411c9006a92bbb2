package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.SeriesKey;

import java.util.Map;

/**
 * Divides some requests into good and bad ones.
 *
 * <p>Implementations are not thread-safe.
 */
interface Signal {

    /** Whether a step can have a bad request, whatever is usual. */
    boolean mayBeBad(int step);

    /** The stored requests from one step to before another, whether they are judged or not. */
    double stored(int from, int to);

    /** What counts as bad in a period that begins at a step. */
    Limits limitsAt(int step);

    /** A fixed division into good and bad. Steps go from one to before another. */
    interface Limits {

        /** The requests that are judged. */
        RequestSums all(int from, int to);

        RequestSums bad(int from, int to);

        /** For each pooled series that is judged, its first bad bucket. */
        Map<SeriesKey, Integer> buckets();
    }
}
