package io.tempo.querier.frontend;

import io.tempo.querier.frontend.queue.JobQueue;

import java.util.function.Consumer;

/** A querier that does with jobs what a test says. */
public record TestWorker(Consumer<JobQueue.Assignment> jobs) implements JobQueue.Worker {

    @Override
    public boolean give(JobQueue.Assignment job) {
        jobs.accept(job);
        return true;
    }

    @Override
    public void dismiss() {}
}
