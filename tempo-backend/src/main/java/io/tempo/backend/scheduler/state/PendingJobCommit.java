package io.tempo.backend.scheduler.state;

import io.tempo.core.block.BlockMeta;

/**
 * The result of a job, which is about to replace the job's inputs.
 *
 * @param block null if nothing replaces them
 */
public record PendingJobCommit(RunningJob job, BlockMeta block) {}
