package io.tempo.metricsgen.registry;

/**
 * An immutable snapshot of a registry's totals.
 *
 * @param activeSeries the current number of series
 * @param entities the current number of label sets
 * @param seriesLimited updates that went to an overflow series because of the series limit
 * @param entitiesLimited the same because of the limit on label sets
 * @param memoryLimited the same because the memory for series was used up
 * @param seriesWanted the estimated number of series without limits
 * @param entitiesWanted the estimated number of label sets without limits
 * @param seriesWouldBe the estimated number of series with the label sets given to {@link
 *     SeriesRegistry#wouldBe}; 0 if there were none
 */
public record RegistryCounts(
        long activeSeries,
        long entities,
        long seriesAdded,
        long seriesRemoved,
        long entitiesAdded,
        long entitiesRemoved,
        long seriesLimited,
        long entitiesLimited,
        long memoryLimited,
        long seriesWanted,
        long entitiesWanted,
        long seriesWouldBe) {}
