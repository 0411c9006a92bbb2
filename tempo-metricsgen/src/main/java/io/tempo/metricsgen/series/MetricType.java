package io.tempo.metricsgen.series;

/** The type of a metric family. */
public enum MetricType {
    COUNTER,
    GAUGE,
    HISTOGRAM
}
