package io.tempo.querier.frontend;

import io.opentelemetry.proto.trace.v1.TracesData;

import io.tempo.querier.frontend.context.QueryWorkStats;

import java.util.Optional;

/**
 * The result of a trace lookup: a trace that was assembled from all its fragments, or a page of a
 * large one.
 *
 * @param trace no resource spans if there is no such trace
 * @param tooLarge whether spans were left out because the trace exceeds the limit
 * @param isFiltered whether spans were left out because they were not wanted
 * @param work the statistics of the query's jobs
 * @param rest the question for the next page; empty if this is the last
 */
public record TraceAnswer(
        TracesData trace,
        boolean tooLarge,
        boolean isFiltered,
        QueryWorkStats work,
        Optional<TraceByIdQuery> rest) {}
