package io.tempo.core.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Timer;

import java.time.Duration;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Builds meters with histogram buckets for durations and sizes. Without buckets, a meter has no
 * {@code _bucket} series.
 */
public final class Histograms {

    private static final Duration[] USUAL =
            seconds(.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10);

    private Histograms() {}

    /** A timer with the default buckets of Prometheus, from 5 ms to 10 s. */
    public static Timer.Builder timer(String name) {
        return Timer.builder(name).serviceLevelObjectives(USUAL);
    }

    /** Upper bounds from numbers of seconds. */
    public static Duration[] seconds(double... bounds) {
        return Arrays.stream(bounds)
                .mapToObj(bound -> Duration.ofNanos(Math.round(bound * 1e9)))
                .toArray(Duration[]::new);
    }

    /** Upper bounds that begin with {@code first}, each twice the one before. */
    public static Duration[] doubling(Duration first, int count) {
        return IntStream.range(0, count)
                .mapToObj(k -> first.multipliedBy(1L << k))
                .toArray(Duration[]::new);
    }

    /** A summary of bytes with buckets that double from 1 MiB to 512 MiB. */
    public static DistributionSummary.Builder blockSizes(String name) {
        double[] bounds = IntStream.range(20, 30).mapToDouble(k -> 1 << k).toArray();
        return DistributionSummary.builder(name).serviceLevelObjectives(bounds);
    }
}
