/**
 * The series of one tenant: label sets, their counters and histograms, limits, and how they age.
 * Processors add to a {@link io.tempo.metricsgen.registry.SeriesGroup}; the {@link
 * io.tempo.metricsgen.registry.SeriesRegistry} periodically writes all series to a {@link
 * io.tempo.metricsgen.series.SampleSink}. Nothing here is thread-safe; the owner of a registry
 * serializes access.
 */
package io.tempo.metricsgen.registry;
