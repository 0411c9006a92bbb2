package io.tempo.querier.job;

/**
 * A job on several partitions was not done: the query-frontend is to ask for each on its own. This
 * is an ordinary outcome, so it has no stack trace.
 */
public final class SplitJobException extends RuntimeException {

    /** An outcome that says why the partitions cannot share the job. */
    public SplitJobException(String reason) {
        super(reason, null, false, false);
    }
}
