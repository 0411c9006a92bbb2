package io.tempo.backend.worker;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.storage.ThreadPools;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/**
 * Asks a scheduler for jobs and does them, one at a time, on a thread of low priority. Thread-safe.
 */
public final class BackendWorker implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BackendWorker.class);

    /** How often a result is reported that the scheduler cannot take: for about an hour. */
    private static final int REPORTS = 360;

    private static final Duration LONGEST_TO_STOP = Duration.ofSeconds(5);

    /** Part of the machine; others that use more get all of it for a while. */
    private static final double BUSY = 0.6;

    /**
     * How long a merge waits for others at most, for each megabyte that it reads. It computes for
     * some 30 ms then, so that merges take little of a busy machine, and small blocks do not pile
     * up all the same.
     */
    private static final int SECONDS_PER_MEGABYTE = 1;

    private static final int MOST_SECONDS = 15 * 60;

    private final JobSource jobs;
    private final String name;
    private final BlockRewriter rewriter;
    private final BackoffConfig pauses;
    private final BackoffConfig retries;
    private final Duration timeToFinish;
    private final DoubleSupplier others;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final Thread thread;
    private final ScheduledExecutorService signs;

    /** Why the scheduler gave no answer last; "" if it did. */
    private volatile String problem = "";

    /** What the thread works on; null while it may not be interrupted. */
    private BlockJob current;

    /**
     * A worker that does nothing before it is {@linkplain #start started}.
     *
     * @param name that no other worker has
     * @param pauses between questions for work while there is none
     * @param retries pauses after calls that have failed
     * @param timeToFinish how long {@link #close} waits for a job that has begun
     * @param others the part of the machine that others have used since the last question: while
     *     that is most of it, a merge waits
     */
    public BackendWorker(
            JobSource jobs,
            String name,
            BlockRewriter rewriter,
            BackoffConfig pauses,
            BackoffConfig retries,
            Duration timeToFinish,
            DoubleSupplier others) {
        this.jobs = jobs;
        this.name = name;
        this.rewriter = rewriter;
        this.pauses = pauses;
        this.retries = retries;
        this.timeToFinish = timeToFinish;
        this.others = others;
        this.thread = Thread.ofPlatform().daemon().name("backend-worker").unstarted(this::work);
        this.signs =
                Executors.newSingleThreadScheduledExecutor(
                        Thread.ofPlatform().daemon().name("backend-worker-signs").factory());
    }

    /** Begins to ask for jobs. */
    public void start() {
        long period = JobSource.SIGN_OF_LIFE.toMillis();
        var _ =
                signs.scheduleWithFixedDelay(
                        this::giveSignOfLife, period, period, TimeUnit.MILLISECONDS);
        thread.start();
    }

    private void work() {
        boolean polite = false;
        int without = 0;
        while (!idle(without == 0 ? Duration.ZERO : waitAfter(without))) {
            Optional<BlockJob> job = next();
            if (job.isEmpty()) {
                without++;
                continue;
            }
            without = 0;
            if (!polite) {
                LowPriority.ofThisThread();
                polite = true;
            }
            report(job.get(), run(job.get()));
        }
    }

    private Duration waitAfter(int questions) {
        return (problem.isEmpty() ? pauses : retries).after(questions);
    }

    /** As {@link #pause}, but ends within a second of the scheduler having urgent work. */
    private boolean idle(Duration time) {
        Duration second = Duration.ofSeconds(1);
        Duration left = time;
        for (; left.compareTo(second) > 0; left = left.minus(second)) {
            if (pause(second)) {
                return true;
            }
            if (jobs.hasUrgentWork()) {
                return false;
            }
        }
        return pause(left);
    }

    /** Waits; true once the worker is to stop. */
    private boolean pause(Duration time) {
        try {
            return stopping.await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            return true;
        }
    }

    private Optional<BlockJob> next() {
        try {
            Optional<BlockJob> job = jobs.next(name);
            if (!problem.isEmpty()) {
                LOG.info("there are jobs again");
                problem = "";
            }
            return job;
        } catch (IOException e) {
            rewriter.metrics().callRetries.increment();
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(problem)) {
                LOG.warn("no blocks are merged: {}", reason);
                problem = reason;
            }
            return Optional.empty();
        } catch (RuntimeException | Error e) {
            // The thread goes on: nobody else would merge blocks.
            LOG.error("asking for jobs failed", e);
            problem = e.toString();
            return Optional.empty();
        }
    }

    /** Why it gets no jobs; empty if it does, or if there are none. */
    public Optional<String> unreadyReason() {
        String now = problem;
        return now.isEmpty() ? Optional.empty() : Optional.of(now);
    }

    private BlockJobResult run(BlockJob job) {
        synchronized (this) {
            current = job;
        }
        try {
            boolean urgent = !(job.operation() instanceof BlockJob.Merge);
            return urgent || letOthersGoFirst(job)
                    ? rewriter.run(job)
                    : new BlockJobResult.Returned();
        } finally {
            synchronized (this) {
                current = null;
                Thread.interrupted(); // which came too late
            }
        }
    }

    /** Waits while others need the machine; false if the worker is to stop meanwhile. */
    private boolean letOthersGoFirst(BlockJob job) {
        long megabytes = job.inputs().stream().mapToLong(BlockMeta::size).sum() >> 20;
        long most = Math.min(MOST_SECONDS, 1 + megabytes * SECONDS_PER_MEGABYTE);
        for (int waited = 0; others.getAsDouble() > BUSY && waited < most; waited++) {
            if (pause(Duration.ofSeconds(1))) {
                return false;
            }
        }
        return true;
    }

    private void report(BlockJob job, BlockJobResult result) {
        for (int attempt = 1; ; attempt++) {
            try {
                if (!jobs.report(job.id(), result)) {
                    LOG.info("the result of job {} is not wanted any more", job.id());
                }
                return;
            } catch (IOException e) {
                rewriter.metrics().callRetries.increment();
                if (attempt == REPORTS || pause(retries.after(attempt))) {
                    LOG.warn("the result of job {} is lost: {}", job.id(), e.getMessage());
                    return;
                }
            }
        }
    }

    private void giveSignOfLife() {
        BlockJob job;
        synchronized (this) {
            job = current;
        }
        try {
            if (job != null && !jobs.isWanted(job.id())) {
                LOG.info("job {} is not wanted any more", job.id());
                interrupt(job);
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("the scheduler does not answer, job {} goes on", job.id(), e);
        }
    }

    /** Ends a job, unless it has just ended itself. */
    private synchronized void interrupt(BlockJob job) {
        if (job != null && job.equals(current)) {
            thread.interrupt();
        }
    }

    /** Finishes the job that has begun, or gives it back if that takes too long. */
    @Override
    public void close() {
        stopping.countDown();
        try {
            if (thread.isAlive() && !thread.join(timeToFinish)) {
                BlockJob job;
                synchronized (this) {
                    job = current;
                }
                interrupt(job);
                if (!thread.join(LONGEST_TO_STOP)) {
                    LOG.warn("job {} has not stopped", job == null ? "" : job.id());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        signs.shutdownNow();
        ThreadPools.awaitEnd(signs, LOG, "a question to the backend-scheduler");
    }
}
