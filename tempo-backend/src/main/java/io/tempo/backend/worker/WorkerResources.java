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
 * @param memory of all jobs together
 * @param maxJobBytes the most heap for one job
 * @param maxJobs at a time
 * @param othersLoad as {@link ExternalCpuLoad}, given the worker's threads
 * @param hasQueries whether a query runs in this process; a merge then waits longer
 * @param spareBytes as {@link MemoryPool#spareBytes}
 */
public record WorkerResources(
        MemoryAccount memory,
        long maxJobBytes,
        int maxJobs,
        int processors,
        ToDoubleFunction<Collection<Thread>> othersLoad,
        BooleanSupplier hasQueries,
        LongSupplier spareBytes) {

    /** Enough for the index of a block of full size. With less, its rollups have fewer groups. */
    private static final long AMPLE_JOB_BYTES = 480 << 20;

    /** Below this, the buffers that no account counts are too large a part of a job. */
    private static final long LEAST_PARALLEL_JOB_BYTES = 192 << 20;

    /** Those of this JVM. No job gets less than ample memory for the sake of another one. */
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
