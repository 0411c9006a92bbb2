package io.tempo.metricsgen.registry;

/**
 * Limits on a tenant's series; 0 each for no limit.
 *
 * @param activeSeries Prometheus' series: a histogram has one for each bucket, and two more
 * @param entities distinct label sets
 * @param valuesPerLabel distinct values of one label
 */
public record RegistryLimits(int activeSeries, int entities, int valuesPerLabel) {

    public static final RegistryLimits NONE = new RegistryLimits(0, 0, 0);
}
