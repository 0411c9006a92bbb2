package io.tempo.core.config;

import java.time.Duration;

/**
 * How what has failed is tried again: after twice as long each time.
 *
 * @param minPeriod how long to wait after the first failure
 * @param maxPeriod the longest to wait
 */
public record BackoffConfig(Duration minPeriod, Duration maxPeriod) {

    /**
     * How long to wait after a failure; never less than a millisecond.
     *
     * @param failures in a row, with this one; at least 1
     */
    public Duration after(int failures) {
        long first = Math.max(1, minPeriod().toMillis());
        long longest = Math.max(1, maxPeriod().toMillis());
        int doublings = Math.min(failures - 1, Long.numberOfLeadingZeros(first) - 1);
        return Duration.ofMillis(Math.min(first << doublings, longest));
    }
}
