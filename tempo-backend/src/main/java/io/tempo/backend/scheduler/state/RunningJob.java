package io.tempo.backend.scheduler.state;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.JobKind;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;

import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * The stored record of an assigned job.
 *
 * @param redaction the id of its redaction; null for other kinds of job
 */
public record RunningJob(
        UUID id,
        JobKind kind,
        TenantId tenant,
        List<UUID> inputs,
        UUID output,
        String worker,
        Instant began,
        UUID redaction) {

    public RunningJob {
        inputs = List.copyOf(inputs);
    }

    public static RunningJob of(BlockJob job, String worker, Instant began, UUID redaction) {
        List<UUID> inputs = job.inputs().stream().map(BlockMeta::blockId).toList();
        return new RunningJob(
                job.id(), job.kind(), job.tenant(), inputs, job.output(), worker, began, redaction);
    }
}
