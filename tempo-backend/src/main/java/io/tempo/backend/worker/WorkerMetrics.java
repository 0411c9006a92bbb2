package io.tempo.backend.worker;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.LastSuccessfulJobs;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.merge.BlockMerger;

/** The worker's metrics, with Tempo's names. Thread-safe. */
final class WorkerMetrics {

    final MeterRegistry registry;
    final Counter errors;
    final Counter callRetries;
    final Counter badJobs;
    final LastSuccessfulJobs lastSuccess;

    WorkerMetrics(MeterRegistry registry) {
        this.registry = registry;
        this.badJobs =
                registry.counter(
                        "tempo_backend_worker_bad_jobs_received_total", "status", "invalid");
        this.lastSuccess =
                new LastSuccessfulJobs(
                        "tempo_backend_worker_last_successful_job_timestamp_seconds", registry);
        this.errors = registry.counter("tempodb_compaction_errors_total");
        this.callRetries = registry.counter("tempo_backend_worker_call_retries_total");
    }

    void rewritten(BlockJob job, BlockMerger.Merged merged) {
        int highest = 0;
        for (BlockMeta input : job.inputs()) {
            count("blocks_total", input.compactionLevel(), 1);
            highest = Math.max(highest, input.compactionLevel());
        }
        count("objects_combined_total", highest, merged.joinedTraces());
        if (merged.meta() != null) {
            count("objects_written_total", highest, merged.meta().totalObjects());
            count("bytes_written_total", highest, merged.meta().size());
        }
    }

    private void count(String name, int level, long amount) {
        registry.counter("tempodb_compaction_" + name, "level", Integer.toString(level))
                .increment((double) amount);
    }
}
