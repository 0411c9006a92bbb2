package io.tempo.querier.frontend;

import io.opentelemetry.proto.trace.v1.TracesData;

import io.tempo.querier.frontend.context.QueryWorkStats;

import java.util.Optional;

/**
 * A trace put together from all its fragments, or a page of a large one.
 *
 * @param trace no resource spans if there is no such trace
 * @param tooLarge whether spans were left out because the trace exceeds the limit
 * @param isFiltered whether spans were left out because they were not wanted
 * @param work what was done for it
 * @param rest the question for the next page; empty if this is the last
 */
public record TraceAnswer(
        TracesData trace,
        boolean tooLarge,
        boolean isFiltered,
        QueryWorkStats work,
        Optional<TraceByIdQuery> rest) {}
