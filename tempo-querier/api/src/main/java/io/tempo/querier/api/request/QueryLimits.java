package io.tempo.querier.api.request;

import java.time.Duration;

/**
 * What a tenant's queries may do.
 *
 * @param maxSearchDuration longest time window of a search; zero: as configured for all
 * @param maxMetricsDuration longest time window of a metrics query; zero: as configured for all
 * @param maxBytesPerTrace of a trace that is read by id, beyond which it is cut; 0: no limit
 * @param maxBytesPerTagValues collection of tags and values ends at so many bytes; 0: no limit
 * @param maxConditionGroups alternatives in the filter of a tag query
 * @param leftPadTraceIds whether searches show all 32 digits of a trace id
 * @param extrapolates the default of the hint {@code extrapolate} in metrics queries
 */
public record QueryLimits(
        Duration maxSearchDuration,
        Duration maxMetricsDuration,
        long maxBytesPerTrace,
        long maxBytesPerTagValues,
        int maxConditionGroups,
        boolean leftPadTraceIds,
        boolean extrapolates) {}
