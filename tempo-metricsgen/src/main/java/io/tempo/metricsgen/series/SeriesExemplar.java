package io.tempo.metricsgen.series;

import io.tempo.core.model.TraceId;

/**
 * An exemplar: a trace in which a value was observed.
 *
 * @param value the observation, in the unit of the series
 * @param timeMillis since the epoch
 */
public record SeriesExemplar(TraceId traceId, double value, long timeMillis) {}
