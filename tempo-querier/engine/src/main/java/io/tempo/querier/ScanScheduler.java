package io.tempo.querier;

import io.tempo.core.memory.MemoryPool;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TaskKey;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Hands out memory and processors to the jobs of a process, so that many jobs can wait for object
 * storage while a few decode. Thread-safe.
 */
public final class ScanScheduler {

    /**
     * The most scans that may wait for reads. That hides 100 ms of latency per request; a store has
     * 256 connections.
     */
    private static final int MAX_WAITING_SCANS = 128;

    /** Heap for each waiting scan, whose thread takes memory outside of the heap too. */
    private static final long BYTES_PER_WAITING_SCAN = 3 << 20;

    /** The fixed size of a part of a table. It fits the heap of a container of 512 MiB. */
    private static final long PART_BYTES = 40 << 20;

    private final MemoryPool pool;
    private final CpuSlots processors;
    private final DecodedTraceCache traces;
    private final LocalBlockSeriesCache localSeries;
    private final long partBytes;

    /** The accounts of other processes' queries, while they have jobs here. */
    private final Map<TaskKey, SharedAccount> accounts = new ConcurrentHashMap<>();

    private record SharedAccount(QueryAccount account, int jobs) {}

    /** Creates a scheduler that lets this many scans compute at a time. */
    public ScanScheduler(MemoryPool pool, int processors) {
        this(pool, processors, pool.capacity() / 6);
    }

    /**
     * A scheduler under which {@code processors} scans compute at a time, and tables are scanned in
     * parts of about {@code partBytes} heap bytes.
     */
    public ScanScheduler(MemoryPool pool, int processors, long partBytes) {
        this.pool = pool;
        this.processors = new CpuSlots(processors);
        this.partBytes = partBytes;
        this.traces = new DecodedTraceCache(pool);
        this.localSeries = new LocalBlockSeriesCache(pool);
    }

    /** How many scans should be started beyond those that compute, with blocks in a bucket. */
    public int waitingScans() {
        return Math.clamp(pool.capacity() / BYTES_PER_WAITING_SCAN, 1, MAX_WAITING_SCANS);
    }

    /** The bytes of copy files that one job may hold at a time. */
    int maxCopyFileBytes() {
        return Math.clamp(pool.capacity() / 6, 0, Integer.MAX_VALUE);
    }

    /** The heap for the index files that one job keeps open. */
    long maxHeadBytes() {
        return pool.capacity() / 32;
    }

    DecodedTraceCache traces() {
        return traces;
    }

    LocalBlockSeriesCache localSeries() {
        return localSeries;
    }

    /**
     * Into how many parts a table is divided. That never depends on the load.
     *
     * @param fixed whether it must not depend on the size of the heap either
     */
    int parts(long tableBytes, boolean fixed) {
        return Math.toIntExact(Math.ceilDiv(tableBytes, fixed ? PART_BYTES : partBytes));
    }

    /**
     * Runs a job on this thread, from its beginning again if its memory is revoked.
     *
     * @throws MemoryRefusedException if its query was ended for lack of memory
     */
    JobResult run(Job job, JobControl control, Function<JobResources, JobResult> work) {
        Optional<QueryAccount> local = control.account();
        if (local.isPresent()) {
            return run(local.get(), control, work);
        }
        TaskKey query = queryOf(job);
        QueryAccount account = accounts.compute(query, (_, known) -> join(known, job)).account;
        try {
            return run(account, control, work);
        } finally {
            accounts.compute(query, (_, known) -> leave(known));
        }
    }

    private JobResult run(
            QueryAccount query, JobControl control, Function<JobResources, JobResult> work) {
        JobWorkStats restarts = JobWorkStats.NONE;
        for (boolean restarted = false; ; restarted = true) {
            JobResources running = new JobResources(control, query, processors);
            try (running) {
                if (restarted) {
                    running.markRestarted();
                }
                JobResult result =
                        CancellationPoint.during(running::checkpoint, () -> work.apply(running));
                // Work that has seen its cancellation may have returned early.
                if (!running.isRevoked()) {
                    return result.withWork(result.work().plus(restarts));
                }
            } catch (CancellationException e) {
                query.check();
                if (!running.isRevoked()) {
                    throw e;
                }
            }
            // The next attempt waits until the job that needed the memory has it.
            restarts = restarts.ranAgain("another job needed the memory");
        }
    }

    /** Messages carry no id of their query, but its jobs all ask the same. */
    private static TaskKey queryOf(Job job) {
        return job instanceof Job.Scan(_, Task.OfTables<?> task, _, _)
                ? TaskKey.of(job.tenant(), task.key(), task.startNanos(), task.endNanos())
                : TaskKey.of(new Object());
    }

    private SharedAccount join(SharedAccount known, Job job) {
        return known == null
                ? new SharedAccount(pool.queries().open(job.tenant().value()), 1)
                : new SharedAccount(known.account, known.jobs + 1);
    }

    private static SharedAccount leave(SharedAccount known) {
        if (known.jobs > 1) {
            return new SharedAccount(known.account, known.jobs - 1);
        }
        known.account.close();
        return null;
    }
}
