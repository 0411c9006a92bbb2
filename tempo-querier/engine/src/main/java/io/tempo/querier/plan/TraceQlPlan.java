package io.tempo.querier.plan;

import io.tempo.querier.job.PlannedJob;

import java.util.List;

/**
 * The plan of a search, a metrics query or a tag query, for what the indexes have left. Immutable.
 *
 * @param scans the jobs to run, in their order
 * @param candidates how many scans would read everything
 */
public record TraceQlPlan(
        List<PlannedJob> scans, int candidates, Coverage coverage, JoinStrategy join)
        implements ReadPlan {}
