package io.tempo.core.traceql.metrics;

import static java.util.Objects.requireNonNull;

/**
 * The parameters of a metrics query other than its text: the time axis and the limits.
 *
 * @param axis the intervals of the answer
 * @param instant whether one value for the whole time is asked for; the axis then has one interval
 * @param maxExemplars exemplars of an answer; hints may ask for fewer, never more
 * @param maxBytes heap bytes that the series of one partial result may take
 * @param groupHalvings the groups are divided into 2<sup>n</sup> slices by the hash of their labels
 * @param groupSlice the only slice that is counted, from 0
 */
public record MetricsRequest(
        TimeAxis axis, boolean instant, int maxExemplars, long maxBytes, int groupHalvings, int groupSlice) {

    /** The most {@link #groupHalvings}. */
    public static final int MAX_HALVINGS = 24;

    /** A request for all groups. */
    public MetricsRequest(TimeAxis axis, boolean instant, int maxExemplars, long maxBytes) {
        this(axis, instant, maxExemplars, maxBytes, 0, 0);
    }

    /** Returns a copy that covers only the first quarter of this request's groups. */
    public MetricsRequest withFewerGroups() {
        return new MetricsRequest(axis, instant, maxExemplars, maxBytes, groupHalvings + 2, 4 * groupSlice);
    }

    /** Returns how many slices of this size follow this request's slice. */
    public int furtherSlices() {
        return (1 << groupHalvings) - 1 - groupSlice;
    }

    /** Returns a copy for the next slice of groups. */
    public MetricsRequest withNextSlice() {
        return new MetricsRequest(axis, instant, maxExemplars, maxBytes, groupHalvings, groupSlice + 1);
    }

    /**
     * @throws IllegalArgumentException if a number is negative, or an instant query has several
     *     intervals
     */
    public MetricsRequest {
        requireNonNull(axis, "axis");
        if (maxExemplars < 0 || maxBytes < 0 || groupHalvings < 0 || groupSlice < 0) {
            throw new IllegalArgumentException("limits of a metrics query must not be negative");
        }
        if (instant && axis.intervals() != 1) {
            throw new IllegalArgumentException("an instant query has one interval");
        }
    }
}
