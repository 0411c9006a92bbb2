package io.tempo.metricsgen.registry;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Histogram settings.
 *
 * @param bounds upper bounds of the buckets, in any order; they are sorted, and duplicates and
 *     infinity are dropped. Without classic buckets they still define the ranges that keep an
 *     exemplar
 * @param classic whether there are series for these buckets
 * @param nativeBuckets settings of Prometheus' native histograms, if enabled
 */
public record HistogramSettings(
        List<Double> bounds, boolean classic, Optional<NativeBuckets> nativeBuckets) {

    public HistogramSettings {
        bounds = bounds.stream().filter(Double::isFinite).sorted().distinct().toList();
    }

    /**
     * Exponential buckets.
     *
     * @param factor the largest ratio between the bounds of a bucket; more than 1
     * @param most the limit on buckets per series; 0 for no limit. Beyond it, the series is reset
     *     or its buckets are widened
     * @param leastReset the minimum time between resets of a series
     */
    public record NativeBuckets(double factor, int most, Duration leastReset) {}
}
