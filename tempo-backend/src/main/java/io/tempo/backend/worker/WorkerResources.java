package io.tempo.backend.worker;

import io.tempo.core.memory.ConcurrencyBudget;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.memory.MemoryPool;

import java.util.Collection;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/**
 * The memory and the processors that a worker shares with the rest of its process.
 *
 * @param memory the memory account of all jobs together
 * @param maxJobBytes the most heap for one job
 * @param maxJobs at a time
 * @param othersLoad measures the CPU load outside the worker's threads; see {@link ExternalCpuLoad}
 * @param hasQueries whether a query runs in this process; a merge then waits longer
 * @param spareBytes see {@link MemoryPool#spareBytes}
 */
public record WorkerResources(
        MemoryAccount memory,
        long maxJobBytes,
        int maxJobs,
        int processors,
        ToDoubleFunction<Collection<Thread>> othersLoad,
        BooleanSupplier hasQueries,
        LongSupplier spareBytes) {

    /**
     * The memory with which a job can index a full-size block. With less, its rollups have fewer
     * groups.
     */
    private static final long AMPLE_JOB_BYTES = 480 << 20;

    /**
     * The least memory of a job that runs in parallel. Below it, untracked buffers are too large a
     * part of a job.
     */
    private static final long LEAST_PARALLEL_JOB_BYTES = 192 << 20;

    /** Returns this JVM's resources. Jobs run in parallel only if each gets ample memory. */
    public static WorkerResources of(MemoryPool pool, MemoryAccount memory, long maxJobBytes) {
        long jobBytes = Math.clamp(maxJobBytes, LEAST_PARALLEL_JOB_BYTES, AMPLE_JOB_BYTES);
        return new WorkerResources(
                memory,
                maxJobBytes,
                ConcurrencyBudget.parallelism(memory.limit(), jobBytes),
                Runtime.getRuntime().availableProcessors(),
                new ExternalCpuLoad(),
                pool.queries()::hasQueries,
                pool::spareBytes);
    }

    /** The heap of an ordinary job. */
    long jobBytes() {
        return Math.min(maxJobBytes, memory.limit() / maxJobs);
    }
}
