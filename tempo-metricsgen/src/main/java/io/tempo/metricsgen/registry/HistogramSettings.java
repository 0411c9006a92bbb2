package io.tempo.metricsgen.registry;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How histograms are made.
 *
 * @param bounds upper bounds of the buckets, in any order; they are sorted, and duplicates and
 *     infinity are dropped. Without classic buckets they still tell for which ranges an exemplar is
 *     kept
 * @param classic whether there are series for these buckets
 * @param nativeBuckets how Prometheus' native histograms are made, if they are
 */
public record HistogramSettings(
        List<Double> bounds, boolean classic, Optional<NativeBuckets> nativeBuckets) {

    public HistogramSettings {
        bounds = bounds.stream().filter(Double::isFinite).sorted().distinct().toList();
    }

    /**
     * Buckets whose bounds grow by a factor.
     *
     * @param factor the largest by which the bounds of a bucket may differ; more than 1
     * @param most buckets of a series; 0 for no limit. With more, the series begins anew, or its
     *     buckets get wider
     * @param leastReset how long a series is kept at least before it begins anew
     */
    public record NativeBuckets(double factor, int most, Duration leastReset) {}
}
