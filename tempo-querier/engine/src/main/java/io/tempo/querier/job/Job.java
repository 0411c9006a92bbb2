package io.tempo.querier.job;

import io.tempo.core.model.TenantId;
import java.util.Set;

/**
 * A part of a query that one querier does at one go.
 *
 * @param task what is asked
 * @param scope which data it is asked of
 */
public record Job(TenantId tenant, Task<?> task, Scope scope, TraceSubset subset) {

    /** A job on all traces of its scope. */
    public Job(TenantId tenant, Task<?> task, Scope scope) {
        this(tenant, task, scope, TraceSubset.ALL);
    }

    /** The same job on other data. */
    public Job on(Scope other) {
        return new Job(tenant, task, other, subset);
    }

    /**
     * Whether it reads columns of many spans here, which keeps a processor busy. Other jobs mostly
     * wait: for a live-store, or for a few pages.
     */
    public boolean isScan() {
        return !(task instanceof Task.OfTraces || task instanceof IndexTask || scope instanceof Scope.Partitions);
    }

    /** Whether several partitions share it, which could have a job each. */
    public boolean isSplittable() {
        return scope.partitionCount() > 1;
    }

    /** The features that a process needs to run it. None for the jobs that version 0.8 knows. */
    public Set<JobFeature> requiredFeatures() {
        return switch (task) {
            case IndexTask.Sum sum when sum.query() instanceof SumsQuery.Times ->
                    Set.of(JobFeature.INDEX_JOBS, JobFeature.BLOCK_TIMES);
            case IndexTask<?> _ -> Set.of(JobFeature.INDEX_JOBS);
            case JoinTask _ -> Set.of(JobFeature.RANGE_JOINS);
            default -> Set.of();
        };
    }
}
