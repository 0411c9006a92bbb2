package io.tempo.lifecycle;

import com.google.common.collect.Comparators;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The periods in which a process that writes blocks had a wrong clock. A block is dated by that
 * clock, so its spans expire that much later or earlier.
 */
final class WrongClocks {

    /** A block has the spans of at most this time, which all get its dates. */
    private static final Duration BLOCK = Duration.ofMinutes(10);

    private record Period(Instant from, Instant to, Duration error) {}

    private final List<Period> periods = new ArrayList<>();

    void begin(Instant now, Duration error) {
        periods.add(new Period(now, Instant.MAX.minus(BLOCK), error));
    }

    void endAll(Instant now) {
        periods.replaceAll(p -> new Period(p.from, Comparators.min(p.to, now), p.error));
    }

    /** The earliest time at which the server's clock can have seen a span arrive. */
    Instant earliestDate(ModelSpan span) {
        return span.earliestArrival.plus(errors(span).getFirst());
    }

    /** The latest such time. */
    Instant latestDate(ModelSpan span) {
        return span.latestArrival.plus(errors(span).getLast());
    }

    /**
     * A clock that is behind dates a block before its spans, so the fragments of a trace may seem
     * too far apart to be joined. Fragments that arrive at the same time are apart only if the
     * clock was set at that moment or twice, or if they reach different replicas.
     */
    boolean mayHaveSeparated(ModelTrace trace) {
        if (periods.isEmpty()) {
            return false;
        }
        List<ModelSpan> sent = trace.sentSpans();
        return sent.stream().anyMatch(span -> errors(span).getFirst().isNegative())
                && (sent.stream().map(span -> span.earliestArrival).distinct().count() > 1
                        || wasSetAt(sent.getFirst().earliestArrival)
                        || errors(sent.getFirst()).size() > 2
                        || trace.owners.size() > 1);
    }

    /**
     * Whether replicas may have dated two copies of a span so far apart that nothing compares them.
     */
    boolean mayHaveSeparatedCopies(ModelSpan span) {
        return errors(span).size() > 1;
    }

    private boolean wasSetAt(Instant time) {
        return periods.stream().anyMatch(p -> p.from.equals(time) || p.to.equals(time));
    }

    private List<Duration> errors(ModelSpan span) {
        List<Duration> errors = new ArrayList<>(List.of(Duration.ZERO));
        for (Period period : periods) {
            boolean isLater =
                    span.state == ModelSpan.State.QUEUED
                            || span.latestArrival.isAfter(period.from.minus(BLOCK));
            if (isLater && span.earliestArrival.isBefore(period.to.plus(BLOCK))) {
                errors.add(period.error);
            }
        }
        errors.sort(null);
        return errors;
    }
}
