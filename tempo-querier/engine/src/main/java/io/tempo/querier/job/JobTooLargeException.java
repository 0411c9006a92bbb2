package io.tempo.querier.job;

/**
 * Thrown if a job on several partitions is refused, so that the query-frontend must divide it into
 * smaller jobs. This is an ordinary outcome, so it has no stack trace.
 */
public final class JobTooLargeException extends RuntimeException {

    private final int partitionsPerJob;

    /** Creates an exception that requests a separate job for each partition. */
    public JobTooLargeException(String reason) {
        this(reason, 1);
    }

    /**
     * Creates an exception that requests fewer partitions per job.
     *
     * @param partitionsPerJob how many partitions may share a job; less than 1 counts as 1
     */
    public JobTooLargeException(String reason, int partitionsPerJob) {
        super(reason, null, false, false);
        this.partitionsPerJob = Math.max(1, partitionsPerJob);
    }

    /** How many partitions may still share a job; at least 1. */
    public int partitionsPerJob() {
        return partitionsPerJob;
    }
}
