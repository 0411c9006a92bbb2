package io.tempo.querier.job;

import io.tempo.core.model.TraceId;

import java.util.UUID;

/**
 * A source that has spans of a trace.
 *
 * @param block the block, or the one that live data is going to be
 */
public record TraceLocation(TraceId id, UUID block) {}
