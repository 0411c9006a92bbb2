package io.tempo.backend.worker;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.JobSource;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/** Polls a scheduler for jobs and runs them, one at a time. Thread-safe. */
public final class BackendWorker implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BackendWorker.class);

    /** Attempts to report a result; they take about an hour. */
    private static final int REPORTS = 360;

    private static final Duration LONGEST_TO_STOP = Duration.ofSeconds(5);

    /** One in this many requests for a job asks for an index job first. */
    private static final int INDEX_TURN = 4;

    private final JobSource jobs;
    private final String name;
    private final BlockRewriter rewriter;
    private final BlockIndexer indexer;
    private final MemoryAccount memory;
    private final BackoffConfig pauses;
    private final BackoffConfig retries;
    private final Duration timeToFinish;
    private final LowPriority priority;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final Thread thread;
    private final PeriodicTask heartbeats;

    /** The last error in calling the scheduler; "" if the call succeeded. */
    private volatile String problem = "";

    private long turns;

    /** The running job; null while the thread must not be interrupted. */
    private BlockJob current;

    /**
     * Creates a worker, which is idle until it is {@linkplain #start started}.
     *
     * @param name unique among workers
     * @param pauses between polls while there is no job
     * @param retries pauses after failed calls
     * @param timeToFinish how long {@link #close} waits for a running job
     * @param others the share of the processors that other work has used since the last call; a
     *     merge waits while it is high
     * @param hasQueries whether a query runs in this process; a merge then waits longer
     */
    public BackendWorker(
            JobSource jobs,
            String name,
            BlockRewriter rewriter,
            BlockIndexer indexer,
            MemoryAccount memory,
            BackoffConfig pauses,
            BackoffConfig retries,
            Duration timeToFinish,
            DoubleSupplier others,
            BooleanSupplier hasQueries) {
        this.jobs = jobs;
        this.name = name;
        this.rewriter = rewriter;
        this.indexer = indexer;
        this.memory = memory;
        this.pauses = pauses;
        this.retries = retries;
        this.timeToFinish = timeToFinish;
        this.priority = new LowPriority(others, hasQueries, this::pause);
        this.thread = Thread.ofPlatform().daemon().name("backend-worker").unstarted(this::work);
        this.heartbeats =
                new PeriodicTask(
                        "backend-worker-heartbeat",
                        "a heartbeat to the backend-scheduler failed, the job continues",
                        rewriter.metrics().registry,
                        this::heartbeat);
    }

    /** Starts polling for jobs. */
    public void start() {
        heartbeats.start(JobSource.HEARTBEAT_INTERVAL);
        thread.start();
    }

    private void work() {
        int without = 0;
        while (!idle(without == 0 ? Duration.ZERO : waitAfter(without))) {
            Optional<BlockJob> job = next();
            if (job.isEmpty()) {
                priority.wasIdle(waitAfter(++without));
                continue;
            }
            without = 0;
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

    /** Waits; true if the worker is stopping. */
    private boolean pause(Duration time) {
        try {
            return stopping.await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    private Optional<BlockJob> next() {
        try {
            // Where there is always something to merge, indexes would otherwise never be made.
            boolean indexFirst = ++turns % INDEX_TURN == 0 && !jobs.hasUrgentWork();
            Optional<BlockJob> job = indexFirst ? jobs.nextIndexJob(name) : Optional.empty();
            if (job.isEmpty()) {
                job = jobs.next(name);
            }
            if (job.isEmpty() && !indexFirst) {
                job = jobs.nextIndexJob(name);
            }
            if (!problem.isEmpty()) {
                LOG.info("the backend-scheduler is reachable again");
                problem = "";
            }
            return job;
        } catch (IOException e) {
            WorkerMetrics metrics = rewriter.metrics();
            (e instanceof ProtocolException ? metrics.badJobs : metrics.callRetries).increment();
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(problem)) {
                LOG.warn("cannot get jobs from the backend-scheduler: {}", reason);
                problem = reason;
            }
            return Optional.empty();
        } catch (RuntimeException | Error e) {
            // The thread must survive, or compaction would stop.
            LOG.error("polling for jobs failed", e);
            problem = e.toString();
            return Optional.empty();
        }
    }

    /** The reason why the scheduler cannot be reached; empty if it can. */
    public Optional<String> unreadyReason() {
        String now = problem;
        return now.isEmpty() ? Optional.empty() : Optional.of(now);
    }

    private BlockJobResult run(BlockJob job) {
        synchronized (this) {
            current = job;
        }
        try {
            boolean indexes = job.kind() == JobKind.INDEX;
            // Somebody waits for a redaction.
            Runnable pace =
                    indexes || job.operation() instanceof BlockJob.Merge
                            ? priority.ofJob(job.inputs().stream().mapToLong(BlockMeta::size).sum())
                            : () -> {};
            memory.set(indexes ? indexer.heapBytes() : 0);
            BlockJobResult result =
                    indexes ? indexer.run(job, jobs, pace) : rewriter.run(job, pace);
            if (result instanceof BlockJobResult.Rewritten(BlockMeta block) && block != null) {
                memory.set(indexer.heapBytes());
                indexer.indexNewBlock(block, jobs, pace);
            }
            return result;
        } finally {
            memory.set(0);
            synchronized (this) {
                current = null;
                Thread.interrupted(); // clears an interrupt that arrived after the job
            }
        }
    }

    private void report(BlockJob job, BlockJobResult result) {
        for (int attempt = 1; ; attempt++) {
            try {
                if (!jobs.report(job.id(), result)) {
                    LOG.info("the scheduler has discarded the result of job {}", job.id());
                }
                return;
            } catch (IOException e) {
                rewriter.metrics().callRetries.increment();
                if (attempt == REPORTS || pause(retries.after(attempt))) {
                    LOG.warn(
                            "cannot report the result of job {}, giving up: {}",
                            job.id(),
                            e.getMessage());
                    return;
                }
            }
        }
    }

    private void heartbeat() throws IOException {
        BlockJob job;
        synchronized (this) {
            job = current;
        }
        if (job != null && !jobs.isWanted(job.id())) {
            LOG.info("job {} was cancelled by the scheduler", job.id());
            interrupt(job);
        }
    }

    /** Interrupts a job if it is still running. */
    private synchronized void interrupt(BlockJob job) {
        if (job != null && job.equals(current)) {
            thread.interrupt();
        }
    }

    /** Finishes the running job, or returns it to the scheduler if that takes too long. */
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
        heartbeats.close();
    }
}
