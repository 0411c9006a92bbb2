package io.tempo.querier.frontend;

import io.tempo.querier.job.PlannedJob;

import java.time.Duration;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

/**
 * Limits how many of a query's jobs may start. Queriers can take hundreds of scans at once, but a
 * search often ends after the first few. So a query begins with few jobs, and starts more when
 * their results show that it needs them. Only the thread that merges the results may use it.
 */
final class JobRampUp {

    /**
     * After this time without any result, the number of running jobs doubles for the first time.
     */
    static final Duration PATIENCE = Duration.ofMillis(100);

    /**
     * The patience of a search that its first jobs are likely to answer. A scan in a bucket takes
     * several rounds of reads, and the reads of all jobs that begin meanwhile would be wasted.
     */
    static final Duration LONG_PATIENCE = Duration.ofSeconds(2);

    private static final int GROWTH = 8;

    private final Predicate<PlannedJob> isSample;
    private final DoubleSupplier found;
    private Duration patience;
    private long released;
    private int samples;
    private int others;

    /**
     * Begins with the first jobs.
     *
     * @param isSample whether a job's result says how much later jobs will find
     * @param found the share of a full answer that results have given so far, from 0 to 1
     */
    JobRampUp(int first, Duration patience, Predicate<PlannedJob> isSample, DoubleSupplier found) {
        this.released = first;
        this.patience = patience;
        this.isSample = isSample;
        this.found = found;
    }

    /** Begins with the first jobs, and takes each job on stored blocks as a sample. */
    static JobRampUp ofStored(int first, DoubleSupplier found) {
        return new JobRampUp(first, PATIENCE, job -> job.job().scope().isStored(), found);
    }

    /** Returns a ramp-up that lets all jobs start at once. */
    static JobRampUp none() {
        return new JobRampUp(Integer.MAX_VALUE, PATIENCE, job -> true, () -> 1);
    }

    int released() {
        return (int) released;
    }

    Duration patience() {
        return patience;
    }

    /** Records that a job's result was merged. */
    void merged(PlannedJob job) {
        double share = found.getAsDouble();
        if (share >= 1) {
            // Of the remaining jobs, those that cannot improve the answer are skipped.
            release(Integer.MAX_VALUE);
        } else if (isSample.test(job)) {
            samples++;
            // Twice what should be enough; infinite as long as nothing is found.
            double expected = others + 2 * samples / share;
            release((long) Math.min(expected, (double) GROWTH * released));
        } else {
            others++;
            release(released + 2);
        }
    }

    /** The released jobs are done. */
    void drained() {
        release(2 * released + 1);
    }

    /**
     * The released jobs take long. They may lack processors, which more jobs would take from them,
     * so the next wait is longer.
     */
    void waited() {
        drained();
        patience = patience.multipliedBy(2);
    }

    private void release(long jobs) {
        released = Math.clamp(jobs, released, Integer.MAX_VALUE);
    }
}
