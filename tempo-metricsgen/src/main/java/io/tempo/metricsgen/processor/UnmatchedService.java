package io.tempo.metricsgen.processor;

import io.tempo.core.model.TraceId;

/**
 * The count of one service's spans for which the service graph found no matching client or server
 * span.
 *
 * @param client whether they are spans of clients and producers
 * @param example the trace of the last one
 */
public record UnmatchedService(String service, boolean client, long spans, TraceId example) {}
