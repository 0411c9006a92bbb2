package io.tempo.backend.job;

import io.tempo.core.block.BlockMeta;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The interface through which workers get jobs from a scheduler and report their results.
 * Thread-safe.
 */
public interface JobSource {

    /** The interval of a worker's heartbeats. */
    Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(20);

    /**
     * Assigns a job to a worker, which must then call {@link #isWanted} every {@link
     * #HEARTBEAT_INTERVAL}.
     *
     * @param worker the worker's unique name
     * @return empty if there is no job now
     * @throws IOException if the scheduler is unreachable or cannot assign jobs
     */
    Optional<BlockJob> next(String worker) throws IOException;

    /**
     * Assigns a job of the kind {@link JobKind#INDEX}, under the rules of {@link #next}. A worker
     * asks for one when there is no other job.
     */
    default Optional<BlockJob> nextIndexJob(String worker) throws IOException {
        return Optional.empty();
    }

    /**
     * The live blocks that are most likely to share traces with a block, which need not be
     * published.
     *
     * @throws IOException if the scheduler is unreachable
     */
    default List<BlockMeta> neighbours(BlockMeta block) throws IOException {
        return List.of();
    }

    /** Whether an idle worker should ask now rather than wait; answers without blocking. */
    default boolean hasUrgentWork() {
        return false;
    }

    /**
     * Whether the worker should continue a job. The call is also its heartbeat.
     *
     * @throws IOException if the scheduler is unreachable; the job may still be wanted
     */
    boolean isWanted(UUID job) throws IOException;

    /**
     * Reports the result of a job. The call may be repeated if its outcome is unknown.
     *
     * @return false if the scheduler has given up the job and discards its result
     * @throws IOException if the scheduler is unreachable or cannot store the result
     */
    boolean report(UUID job, BlockJobResult result) throws IOException;
}
