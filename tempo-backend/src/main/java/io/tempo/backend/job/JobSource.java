package io.tempo.backend.job;

import io.tempo.core.block.BlockMeta;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A scheduler as its workers see it. Thread-safe. */
public interface JobSource {

    /** The interval of a worker's heartbeats. */
    Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(20);

    /**
     * Takes a job. The worker must call {@link #isWanted} every {@link #HEARTBEAT_INTERVAL}.
     *
     * @param worker the worker's unique name
     * @return empty if there is no job now
     * @throws IOException if the scheduler is unreachable or cannot assign jobs
     */
    Optional<BlockJob> next(String worker) throws IOException;

    /**
     * As {@link #next}, for a job of the kind {@link JobKind#INDEX}. A worker asks when there is no
     * other job.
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
     * Ends a job. May be repeated if the outcome of the call is unknown.
     *
     * @return false if the scheduler has given up the job and discards its result
     * @throws IOException if the scheduler is unreachable or cannot store the result
     */
    boolean report(UUID job, BlockJobResult result) throws IOException;
}
