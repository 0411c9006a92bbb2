package io.tempo.querier.plan;

import io.tempo.querier.job.PlannedJob;

import java.util.List;

/**
 * The plan of a search, a metrics query or a tag query. It covers only the data that still has to
 * be scanned after the indexes were consulted. Immutable.
 *
 * @param scans the jobs to run, in their order
 * @param candidates the number of scans that it would take to read all of that data
 */
public record TraceQlPlan(
        List<PlannedJob> scans, int candidates, Coverage coverage, JoinStrategy join)
        implements ReadPlan {

    /** Returns this plan for jobs that sample spans. A sample of blocks keeps its coverage. */
    public TraceQlPlan withSampledSpans() {
        return coverage instanceof Coverage.Complete
                ? new TraceQlPlan(scans, candidates, new Coverage.SampledSpans(), join)
                : this;
    }
}
