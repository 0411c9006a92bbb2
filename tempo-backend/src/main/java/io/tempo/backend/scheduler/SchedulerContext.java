package io.tempo.backend.scheduler;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;

import java.util.function.Function;

/**
 * The dependencies that all parts of the scheduler share.
 *
 * @param blocks of {@code store}, updated by the poller and by the scheduler's own changes
 * @param process names this process and its disk to the others; stays the same across restarts
 */
record SchedulerContext(
        SchedulerSettings settings,
        Function<TenantId, CompactionPolicy> policy,
        BlockStore store,
        BlockList blocks,
        Time time,
        SchedulerMetrics metrics,
        RecentSpans recent,
        Disk disk,
        String process) {}
