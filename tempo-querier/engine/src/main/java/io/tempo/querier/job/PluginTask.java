package io.tempo.querier.job;

/**
 * A task that a {@link QueryPlugin} defines. The engine queues, sends, retries and caches its jobs
 * without knowing what they compute. Immutable.
 *
 * @param <A> the type of its answer
 */
public sealed interface PluginTask<A extends Answer> extends Task<A> {

    /** Returns the key under which its results are cached. */
    TaskKey key();

    /** Returns the answer of a job that has no data to read. */
    A emptyAnswer();

    /**
     * Returns the {@link System#nanoTime} at which the query began, or a later one. The task must
     * see all spans that were acknowledged before then.
     */
    long queryStartNanos();

    /** A task that reads one source. */
    non-sealed interface Scan<A extends Answer> extends PluginTask<A> {
        /** Returns the end of the time range that it reads, in Unix seconds. */
        long endSecond();
    }

    /** A task that joins split traces across the sources in a {@link JobScope.Shares}. */
    non-sealed interface Join<A extends Answer> extends PluginTask<A> {}
}
