package io.tempo.querier.frontend;

import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;

import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** A merger whose behaviour a test chooses. */
record TestMerger(
        Predicate<PlannedJob> needed,
        BiConsumer<PlannedJob, JobResult> merged,
        boolean inOrder,
        JobRampUp rampUp)
        implements ResultMerger {

    /** Needs all jobs, and lets them begin at once. */
    TestMerger(BiConsumer<PlannedJob, JobResult> merged, boolean inOrder) {
        this(_ -> true, merged, inOrder, JobRampUp.none());
    }

    QueryRun.Plan plan(List<PlannedJob> jobs, int concurrency, int attempts) {
        return new QueryRun.Plan(
                jobs, this, _ -> Optional.empty(), concurrency, attempts, _ -> false);
    }

    @Override
    public void merge(PlannedJob job, JobResult result) {
        merged.accept(job, result);
    }

    @Override
    public boolean needs(PlannedJob job) {
        return needed.test(job);
    }

    @Override
    public JobRampUp rampUp(List<PlannedJob> jobs) {
        return rampUp;
    }
}
