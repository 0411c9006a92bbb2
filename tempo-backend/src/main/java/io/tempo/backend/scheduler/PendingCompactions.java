package io.tempo.backend.scheduler;

import io.tempo.backend.scheduler.index.UpcomingBlockChanges;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.JobLock;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/** Tells the index scheduler which blocks are not worth indexing yet. Thread-safe. */
record PendingCompactions(
        SchedulerStateStore stateStore,
        SchedulerContext context,
        MergeQueue merges,
        JobLock jobLock)
        implements UpcomingBlockChanges {

    @Override
    public Set<UUID> changing(TenantId tenant) {
        synchronized (jobLock) {
            Set<UUID> changing = new HashSet<>(stateStore.state().busy());
            changing.addAll(merges.mergeable(tenant, stateStore.state()));
            return changing;
        }
    }

    @Override
    public Duration window(TenantId tenant) {
        CompactionPolicy policy = context.policy().apply(tenant);
        if (policy.disabled()) {
            return Duration.ZERO;
        }
        return policy.window().isZero() ? context.settings().limits().window() : policy.window();
    }

    @Override
    public boolean dropsTraces(TenantId tenant) {
        return !context.policy().apply(tenant).retention().traces().isEmpty();
    }
}
