package io.tempo.querier.job;

import io.tempo.core.model.TenantId;

/**
 * A part of a query that one querier does at one go.
 *
 * @param task what is asked
 * @param scope which data it is asked of
 */
public record Job(TenantId tenant, Task<?> task, Scope scope) {

    /**
     * Whether it reads columns of many spans here, which keeps a processor busy. Other jobs mostly
     * wait: for a live-store, or for a few pages.
     */
    public boolean isScan() {
        return task instanceof Task.OfTables && !(scope instanceof Scope.Partitions);
    }

    /** Whether several partitions share it, which could have a job each. */
    public boolean isSplittable() {
        return scope.partitionCount() > 1;
    }
}
