package io.tempo.querier.api;

import io.tempo.core.model.GoDuration;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The time that a search looks at, in unix seconds, both ends included whole.
 *
 * @param startSeconds first second
 * @param endSeconds last second
 */
record TimeWindow(long startSeconds, long endSeconds) {

    private static final long MAX_SECONDS = 0xFFFFFFFFL;

    /** All that there is. */
    static final TimeWindow ALL = new TimeWindow(0, MAX_SECONDS);

    /** Whether a request says which time it means. */
    static boolean isGiven(Parameters parameters) {
        return Stream.of("since", "start", "end").anyMatch(p -> parameters.text(p).isPresent());
    }

    /**
     * Reads {@code since}, or {@code start} and {@code end}; without any, the last {@code recent}.
     *
     * @param cutoff how close to now a window may end
     * @param longest the longest window; zero for any
     */
    static TimeWindow parse(
            Parameters parameters, Instant now, Duration recent, Duration cutoff, Duration longest)
            throws ApiException {
        long latest = now.minus(cutoff).getEpochSecond();
        Optional<Duration> since = parameters.since(ChronoUnit.FOREVER.getDuration());
        if (since.isPresent()) {
            return checked(latest - since.get().toSeconds(), latest, longest);
        }
        boolean hasStart = parameters.text("start").isPresent();
        boolean hasEnd = parameters.text("end").isPresent();
        if (!hasStart && !hasEnd) {
            return new TimeWindow(latest - recent.toSeconds(), latest);
        }
        long start = parameters.number("start", MAX_SECONDS, 0);
        long end = parameters.number("end", MAX_SECONDS, 0);
        if (!hasStart || !hasEnd) {
            throw ApiException.badRequest(
                    "start and end must be given together: only "
                            + (hasStart ? "start" : "end")
                            + " was given");
        }
        if (end == 0 && start == 0) {
            return new TimeWindow(latest - recent.toSeconds(), latest);
        }
        if (end <= start) {
            throw ApiException.badRequest(
                    "start must be before end: got start=" + start + " end=" + end);
        }
        TimeWindow window = checked(start, end, longest);
        if (window.endSeconds <= latest || cutoff.isZero()) {
            return window;
        }
        return start <= latest
                ? new TimeWindow(start, latest)
                : new TimeWindow(latest - recent.toSeconds(), latest);
    }

    /** A window, unless it is longer than {@code longest}; zero allows any. */
    static TimeWindow checked(long start, long end, Duration longest) throws ApiException {
        if (!longest.isZero() && end - start > longest.toSeconds()) {
            throw ApiException.badRequest(
                    "the range from start="
                            + start
                            + " to end="
                            + end
                            + " is longer than "
                            + GoDuration.format(longest)
                            + ", the most that one search covers (search.max_duration): ask for a"
                            + " shorter one");
        }
        return new TimeWindow(Math.max(0, start), end);
    }

    /** First nanosecond. */
    long startNanos() {
        return startSeconds * 1_000_000_000L;
    }

    /** Last nanosecond. */
    long endNanos() {
        return endSeconds * 1_000_000_000L + 999_999_999L;
    }
}
