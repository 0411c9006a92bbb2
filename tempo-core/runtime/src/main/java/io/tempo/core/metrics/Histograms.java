package io.tempo.core.metrics;

import io.micrometer.core.instrument.Timer;

import java.time.Duration;
import java.util.Arrays;

/** Buckets of durations. Without them a timer has no {@code _bucket} series on the page. */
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
}
