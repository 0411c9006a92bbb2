package io.tempo.backend.scheduler;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;

import java.util.function.Function;

/**
 * What every part of the scheduler works with.
 *
 * @param blocks of {@code store}, kept up to date by whoever polls it, and by the scheduler's own
 *     changes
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
