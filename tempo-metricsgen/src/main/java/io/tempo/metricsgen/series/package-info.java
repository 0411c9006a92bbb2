/**
 * The interface between a tenant's registry and the consumers of its series: {@link
 * io.tempo.metricsgen.series.SampleSink} and its argument types. A registry calls a sink; a sink
 * never calls a registry.
 */
package io.tempo.metricsgen.series;
