package io.tempo.querier.job;

import io.tempo.core.columns.Bounds;

import java.util.Optional;

/**
 * What came of a job.
 *
 * @param work what was done for it
 * @param starts holds the start times of all traces and spans of the tables that were looked at, in
 *     unix nanoseconds; empty if unknown. Any window around it selects all of them
 */
public record JobResult(Answer answer, JobWork work, Optional<Bounds> starts) {

    /** A result that says nothing of the times of its data. */
    public JobResult(Answer answer, JobWork work) {
        this(answer, work, Optional.empty());
    }
}
