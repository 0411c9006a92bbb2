package io.tempo.querier.frontend;

import io.tempo.core.model.TenantId;
import io.tempo.core.server.MemoryBudget;

import java.util.HashMap;
import java.util.Map;

/**
 * The memory for answers, shared fairly among tenants. However many queries or slow clients a
 * tenant has, it stops at three quarters, and several such tenants still leave room for another.
 * Thread-safe.
 */
final class AnswerMemory {

    /** A tenant may hold this many times the memory that remains free. */
    private static final int RATIO = 3;

    private final MemoryBudget budget;

    /** Job results that wait to be merged: a third, which leaves room for the largest answer. */
    private final MemoryBudget unmerged;

    /** Only tenants that hold memory. */
    private final Map<String, Long> held = new HashMap<>();

    AnswerMemory(MemoryBudget budget) {
        this.budget = budget;
        this.unmerged = new MemoryBudget(budget.limit() / 3);
    }

    MemoryBudget budget() {
        return budget;
    }

    /** The most that one answer may take. */
    long maxAnswerBytes() {
        return budget.limit() / 2;
    }

    /** Takes memory for a tenant; false if that would exceed its share. */
    synchronized boolean tryAcquire(String tenant, long bytes) {
        boolean taken =
                tenant.equals(TenantId.SINGLE_TENANT.value())
                        ? budget.tryAcquire(bytes)
                        : budget.tryAcquireShare(bytes, held.getOrDefault(tenant, 0L), RATIO);
        if (taken) {
            held.merge(tenant, bytes, Long::sum);
        }
        return taken;
    }

    /** Takes memory for a job result that has to wait for others; false if there is none. */
    synchronized boolean tryAcquireUnmerged(long bytes) {
        return bytes <= unmerged.limit() - unmerged.used()
                && budget.tryAcquire(bytes)
                && unmerged.tryAcquire(bytes);
    }

    void releaseUnmerged(long bytes) {
        unmerged.release(bytes);
        budget.release(bytes);
    }

    synchronized void release(String tenant, long bytes) {
        held.computeIfPresent(tenant, (name, before) -> before == bytes ? null : before - bytes);
        budget.release(bytes);
    }
}
