package io.tempo.querier.job;

import io.tempo.core.memory.QueryAccount;

import java.util.Optional;

/** What a querier can ask while it works on a job. Thread-safe. */
public interface JobControl {

    /** Whether nobody waits for the answer any more. */
    boolean isCancelled();

    /**
     * Traces that rank below this in the order of their search are not wanted any more, because
     * enough others have been found: those that start before this (unix nanoseconds), or that are
     * shorter. 0 as long as all are wanted.
     */
    long floorNanos();

    /** The account of the job's query; empty if another process answers the query. */
    default Optional<QueryAccount> account() {
        return Optional.empty();
    }

    /** Orders the jobs of a query as their results are needed; the lowest comes first. */
    default long sequence() {
        return 0;
    }

    /** States the heap bytes of the job's answer so far. May wait for them, or end the job. */
    default void hold(long answerBytes) {}

    /** How many bytes the answer may have as a message; no limit where it stays an object. */
    default long maxAnswerBytes() {
        return Long.MAX_VALUE;
    }
}
