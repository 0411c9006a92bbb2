package io.tempo.cost;

import io.tempo.cost.Cost.Count;
import io.tempo.querier.frontend.queue.JobQueue.Assignment;
import io.tempo.querier.frontend.queue.JobQueue.Worker;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A job that its query waits for. Otherwise the order in which jobs end would decide which of them
 * find data in a cache, and which are skipped.
 */
final class SerialJob implements Assignment {

    private static final AtomicInteger DEPTH = new AtomicInteger();

    private final Assignment assignment;
    private final CompletableFuture<Runnable> outcome = new CompletableFuture<>();

    private SerialJob(Assignment assignment) {
        this.assignment = assignment;
    }

    /**
     * Gives a job to a worker, and reports its outcome on the calling thread. The queue then gives
     * out the next job from within this call, so an outermost call is one round of jobs.
     */
    static boolean run(Worker worker, Assignment assignment) {
        Meter.count(Count.JOBS, 1);
        Meter.count(Count.ROUNDS, DEPTH.getAndIncrement() == 0 ? 1 : 0);
        try {
            SerialJob job = new SerialJob(assignment);
            if (!worker.give(job)) {
                return false;
            }
            job.outcome.join().run();
            return true;
        } finally {
            DEPTH.decrementAndGet();
        }
    }

    @Override
    public Job job() {
        return assignment.job();
    }

    @Override
    public JobControl control() {
        return assignment.control();
    }

    @Override
    public void onCancel(Runnable listener) {
        assignment.onCancel(listener);
    }

    @Override
    public void succeed(JobResult result) {
        outcome.complete(() -> assignment.succeed(result));
    }

    @Override
    public void fail(Throwable cause) {
        outcome.complete(() -> assignment.fail(cause));
    }

    @Override
    public void lost(String reason) {
        outcome.complete(() -> assignment.lost(reason));
    }

    @Override
    public void returned() {
        outcome.complete(assignment::returned);
    }
}
