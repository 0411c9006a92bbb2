package io.tempo.core.traceql;

import io.tempo.core.model.GoDuration;
import io.tempo.core.model.PrometheusDuration;

import java.util.OptionalLong;

/**
 * Unsigned durations in two notations, tried in this order: Prometheus' ({@code 1d12h}: whole
 * numbers, each unit of {@code y w d h m s ms} at most once, largest first) and Go's ({@code 1.5h},
 * {@code 1ms1s}: decimals, units {@code h m s ms us µs ns} in any order).
 */
final class DurationLiteral {

    private DurationLiteral() {}

    /** Nanoseconds; empty if the text is not a duration, or exceeds 2^63-1 ns. */
    static OptionalLong parse(String text) {
        try {
            return OptionalLong.of(PrometheusDuration.parse(text).toNanos());
        } catch (IllegalArgumentException notOfPrometheus) {
            try {
                return OptionalLong.of(GoDuration.parseNanos(text));
            } catch (IllegalArgumentException notOfGo) {
                return OptionalLong.empty();
            }
        }
    }
}
