package io.tempo.backend.scheduler.state;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

/**
 * Recently finished jobs, for the status page and for workers that repeat a report. Thread-safe.
 */
public final class FinishedJobs {

    private static final int MOST = 1000;

    private final Duration remembered;
    private final Deque<Finished> jobs = new ArrayDeque<>();

    /**
     * A job that has ended.
     *
     * @param outcome in a few words
     */
    public record Finished(RunningJob job, Instant ended, boolean succeeded, String outcome) {}

    public FinishedJobs(Duration remembered) {
        this.remembered = remembered;
    }

    public synchronized void add(Finished job) {
        jobs.addFirst(job);
        Instant oldest = job.ended().minus(remembered);
        while (jobs.size() > MOST || jobs.getLast().ended().isBefore(oldest)) {
            jobs.removeLast();
        }
    }

    public synchronized boolean hasSucceeded(UUID id) {
        return jobs.stream().anyMatch(job -> job.succeeded() && job.job().id().equals(id));
    }

    /** Returns the remembered jobs, newest first. */
    public synchronized List<Finished> all() {
        return List.copyOf(jobs);
    }
}
