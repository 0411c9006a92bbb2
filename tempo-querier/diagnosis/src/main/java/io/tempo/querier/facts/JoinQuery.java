package io.tempo.querier.facts;

import io.tempo.querier.facts.scan.FactSource;

/**
 * A step of a diagnosis that joins split traces in a querier. One job gets all sources whose trace
 * ids lie in one hash range, so no other source has fragments of these traces. The job runs a
 * {@link FactQuery} on each source and combines the results, so the fragments never reach the
 * query-frontend. Immutable.
 *
 * @param <R> the type of its result
 */
public sealed interface JoinQuery<R extends JoinResult>
        permits FindSplitTraces, CountSplitTraces, SelectSplitTraces, CountCalls {

    /** Returns the query that the job runs on each source. */
    FactQuery ofSources();

    /** Begins the result of a job. */
    Reducer<R> begin();

    /** Reduces the results of a job's sources. Not thread-safe. */
    interface Reducer<R> {
        /**
         * Adds a result; sources come in their order.
         *
         * @param source its position in the job
         * @param salt see {@link FactSource#salt}
         * @return about how many more heap bytes the job needs for it until it ends
         */
        long add(int source, long salt, FactResult facts);

        R finish();
    }
}
