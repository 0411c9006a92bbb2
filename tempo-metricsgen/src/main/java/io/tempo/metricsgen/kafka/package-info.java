/**
 * The span log as the source of a {@link io.tempo.metricsgen.MetricsGenerator}, for a process that
 * runs only the metrics-generator.
 */
package io.tempo.metricsgen.kafka;
