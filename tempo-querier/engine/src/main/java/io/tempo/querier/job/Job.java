package io.tempo.querier.job;

import io.tempo.core.model.TenantId;

import java.util.function.UnaryOperator;

/**
 * The unit of a query's work that one querier runs: a task, and the data to run it on. Each kind of
 * job accepts only the scopes on which its task can run.
 */
public sealed interface Job {

    TenantId tenant();

    Task<?> task();

    JobScope scope();

    /** The traces of its scope that it covers. */
    default TraceSubset subset() {
        return TraceSubset.ALL;
    }

    /** Evaluates TraceQL, on fragments or on joined traces. */
    record Scan(TenantId tenant, Task.OfTables<?> task, JobScope scope, TraceSubset subset)
            implements Job {

        /** A job on all traces of its scope. */
        public Scan(TenantId tenant, Task.OfTables<?> task, JobScope scope) {
            this(tenant, task, scope, TraceSubset.ALL);
        }
    }

    /** Runs a plugin's task on one source. */
    record PluginScan(TenantId tenant, PluginTask.Scan<?> task, JobScope.Source scope)
            implements Job {}

    /** Runs a plugin's task that joins split traces. */
    record PluginJoin(TenantId tenant, PluginTask.Join<?> task, JobScope.Shares scope)
            implements Job {}

    /** Reads index files. */
    record Index(TenantId tenant, IndexTask<?> task, JobScope.Places scope) implements Job {}

    /** Finds split traces. */
    record FindSplit(TenantId tenant, Task.FindSplit task, JobScope.Shares scope) implements Job {}

    /** Asks a live-store for the ids or the spans of traces that may be split. */
    record Recent(TenantId tenant, Task.OfRecent<?> task, JobScope.Partitions scope)
            implements Job {}

    /** Finds or reads traces by their ids. */
    record Lookup(TenantId tenant, Task.OfTraces<?> task, JobScope.Whole scope) implements Job {}

    /**
     * Returns a copy in which a change is applied to all partitions that the job reads, even as one
     * of several sources.
     */
    default Job withPartitions(UnaryOperator<JobScope.Partitions> change) {
        return switch (this) {
            case Scan job ->
                    new Scan(job.tenant, job.task, job.scope.withPartitions(change), job.subset);
            case PluginScan job ->
                    new PluginScan(job.tenant, job.task, job.scope.withPartitions(change));
            case PluginJoin job ->
                    new PluginJoin(job.tenant, job.task, job.scope.withPartitions(change));
            case FindSplit job ->
                    new FindSplit(job.tenant, job.task, job.scope.withPartitions(change));
            case Recent job -> new Recent(job.tenant, job.task, change.apply(job.scope));
            case Lookup job -> new Lookup(job.tenant, job.task, job.scope.withPartitions(change));
            case Index job -> job;
        };
    }

    /**
     * Whether it reads columns of many spans here, which keeps a processor busy. Other jobs mostly
     * wait: for a live-store, or for a few pages.
     */
    default boolean isScan() {
        return switch (this) {
            case Scan _, PluginScan _, PluginJoin _, FindSplit _ -> scope().partitionCount() == 0;
            case Index _, Recent _, Lookup _ -> false;
        };
    }

    /** Whether several partitions share it, which could have a job each. */
    default boolean isSplittable() {
        return scope().partitionCount() > 1;
    }
}
