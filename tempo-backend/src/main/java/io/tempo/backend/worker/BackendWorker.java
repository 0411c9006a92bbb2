package io.tempo.backend.worker;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.job.StandbyException;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.memory.ConcurrencyBudget;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Polls a scheduler for jobs and runs them: always one, and more as far as processors and memory
 * are free ({@link JobPacing}). Thread-safe.
 */
public final class BackendWorker implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BackendWorker.class);

    private static final String WAITING = "waiting for jobs: " + StandbyException.MESSAGE;

    /** The most attempts to report a result; they take about an hour. */
    private static final int REPORTS = 360;

    private static final Duration LONGEST_TO_STOP = Duration.ofSeconds(5);

    /** One in this many requests for a job asks for an index job first. */
    private static final int INDEX_TURN = 4;

    /** The sums of a day file may be 3% of its blocks, and must fit into an eighth of its heap. */
    private static final int DAY_INPUT_BYTES_PER_HEAP_BYTE = 4;

    private final JobSource jobs;
    private final String name;
    private final BlockRewriter rewriter;
    private final BlockIndexer indexer;
    private final WorkerResources resources;
    private final ConcurrencyBudget budget;
    private final BackoffConfig retries;
    private final Duration timeToFinish;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();
    private final JobPacing pacing;
    private final JobPollScheduler polls;
    private final PeriodicTask heartbeats;
    private final AtomicLong turns = new AtomicLong();

    /** The last error in calling the scheduler; "" if the call succeeded. */
    private volatile String problem = "";

    /** The threads that may be interrupted, by their jobs. Guarded by this. */
    private final Map<UUID, Thread> running = new HashMap<>();

    /**
     * Creates a worker, which is idle until it is {@linkplain #start started}.
     *
     * @param name unique among workers
     * @param pauses between polls while there is no job
     * @param retries pauses after failed calls
     * @param timeToFinish how long {@link #close} waits for running jobs
     */
    public BackendWorker(
            JobSource jobs,
            String name,
            BlockRewriter rewriter,
            BlockIndexer indexer,
            WorkerResources resources,
            BackoffConfig pauses,
            BackoffConfig retries,
            Duration timeToFinish) {
        this.jobs = jobs;
        this.name = name;
        this.rewriter = rewriter;
        this.indexer = indexer;
        this.resources = resources;
        this.budget = new ConcurrencyBudget(resources.memory().limit(), resources.maxJobs());
        this.retries = retries;
        this.timeToFinish = timeToFinish;
        Thread.Builder builder = Thread.ofPlatform().daemon().name("backend-worker-", 0);
        for (int i = 0; i < resources.maxJobs(); i++) {
            threads.add(builder.unstarted(this::work));
        }
        this.pacing = new JobPacing(resources, threads, this::pause);
        this.polls =
                new JobPollScheduler(
                        pacing::hasRoomBeside,
                        jobs::hasUrgentWork,
                        misses -> (problem.isEmpty() ? pauses : retries).after(misses),
                        pacing::wasIdle);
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
        threads.forEach(Thread::start);
    }

    private void work() {
        try {
            while (polls.awaitTurn()) {
                Optional<BlockJob> job = next();
                polls.polled(job.isPresent());
                if (job.isPresent()) {
                    try {
                        report(job.get(), run(job.get()));
                    } finally {
                        polls.jobEnded();
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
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
            boolean indexFirst = turns.incrementAndGet() % INDEX_TURN == 0 && !jobs.hasUrgentWork();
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
        } catch (StandbyException e) {
            if (!problem.equals(WAITING)) {
                LOG.info(WAITING);
                problem = WAITING;
            }
            return Optional.empty();
        } catch (IOException e) {
            WorkerMetrics metrics = rewriter.metrics();
            (e instanceof ProtocolException ? metrics.badJobs : metrics.callRetries).increment();
            String reason = String.valueOf(FileFailure.describe(e));
            if (!reason.equals(problem)) {
                LOG.warn("cannot get jobs from the backend-scheduler, will retry: {}", reason);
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
        return now.isEmpty() || now.equals(WAITING) ? Optional.empty() : Optional.of(now);
    }

    /** Returns a note while the scheduler is a standby. The worker stays ready then. */
    public Optional<String> waitingReason() {
        return Optional.of(problem).filter(WAITING::equals);
    }

    private BlockJobResult run(BlockJob job) {
        synchronized (this) {
            running.put(job.id(), Thread.currentThread());
        }
        boolean indexes = job.kind() == JobKind.INDEX;
        // Somebody waits for a redaction.
        boolean isUrgent = !indexes && !(job.operation() instanceof BlockJob.Merge);
        try (ConcurrencyBudget.Grant grant = budget.acquire(wantedBytes(job));
                JobMemory memory = new JobMemory(resources.memory(), limitBytes(grant));
                JobPacing.Pace pace = pacing.begin(inputBytes(job), isUrgent)) {
            if (stopping.getCount() == 0) {
                return new BlockJobResult.Returned();
            }
            if (indexes) {
                return indexer.run(job, jobs, memory.set(Long.MAX_VALUE), pace);
            }
            BlockJobResult result = rewriter.run(job, memory, pace);
            if (result instanceof BlockJobResult.Rewritten(BlockMeta block) && block != null) {
                indexer.indexNewBlock(block, jobs, memory.set(Long.MAX_VALUE), pace);
            }
            return result;
        } catch (InterruptedException e) {
            return new BlockJobResult.Returned();
        } finally {
            synchronized (this) {
                running.remove(job.id());
                Thread.interrupted(); // clears an interrupt that arrived after the job
            }
        }
    }

    /** The heap that a job can use beyond an equal share; fewer jobs then run beside it. */
    private long wantedBytes(BlockJob job) {
        long wanted =
                job.operation() instanceof BlockJob.IndexDay
                        ? inputBytes(job) / DAY_INPUT_BYTES_PER_HEAP_BYTE
                        : BlockRewriter.assembledBytes(job);
        return Math.min(wanted, resources.maxJobBytes());
    }

    private long limitBytes(ConcurrencyBudget.Grant grant) {
        return Math.min(grant.bytes(), resources.maxJobBytes());
    }

    private static long inputBytes(BlockJob job) {
        return job.inputs().stream().mapToLong(BlockMeta::size).sum();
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
                            FileFailure.describe(e));
                    return;
                }
            }
        }
    }

    private void heartbeat() throws IOException {
        for (UUID job : runningJobs()) {
            // A job that has ended meanwhile is no longer wanted either.
            if (!jobs.isWanted(job) && interrupt(job)) {
                LOG.info("job {} was cancelled by the scheduler", job);
            }
        }
    }

    private synchronized List<UUID> runningJobs() {
        return List.copyOf(running.keySet());
    }

    /** Interrupts a job; false if it is no longer running. */
    private synchronized boolean interrupt(UUID job) {
        Thread thread = running.get(job);
        if (thread != null) {
            thread.interrupt();
        }
        return thread != null;
    }

    /** Finishes the running jobs, or returns them to the scheduler if that takes too long. */
    @Override
    public void close() {
        polls.stop();
        stopping.countDown();
        try {
            if (!awaitThreads(timeToFinish)) {
                runningJobs().forEach(this::interrupt);
                if (!awaitThreads(LONGEST_TO_STOP)) {
                    LOG.warn("the backend-worker has not stopped; running jobs: {}", runningJobs());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        heartbeats.close();
    }

    private boolean awaitThreads(Duration most) throws InterruptedException {
        long deadline = System.nanoTime() + most.toNanos();
        for (Thread thread : threads) {
            if (thread.isAlive() && !thread.join(Duration.ofNanos(deadline - System.nanoTime()))) {
                return false;
            }
        }
        return true;
    }
}
