package io.tempo.querier.api.request;

import io.tempo.core.config.QueryFrontendConfig;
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
public record TimeWindow(long startSeconds, long endSeconds) {

    private static final long MAX_SECONDS = 0xFFFFFFFFL;

    /** All that there is. */
    static final TimeWindow ALL = new TimeWindow(0, MAX_SECONDS);

    /** Whether a request says which time it means. */
    static boolean isGiven(Parameters parameters) {
        return Stream.of("since", "start", "end").anyMatch(p -> parameters.text(p).isPresent());
    }

    /**
     * Reads {@code since}, or {@code start} and {@code end}; without any, the recent time.
     *
     * @param maxDuration the longest window of the tenant; zero for that of the configuration
     */
    public static TimeWindow parse(
            Parameters parameters, QueryFrontendConfig config, Duration maxDuration, Instant now)
            throws ApiException {
        long latest = now.minus(config.queryEndCutoff()).getEpochSecond();
        TimeWindow recent =
                new TimeWindow(latest - config.search().queryBackendAfter().toSeconds(), latest);
        Optional<Duration> since = parameters.since(ChronoUnit.FOREVER.getDuration());
        if (since.isPresent()) {
            return checked(latest - since.get().toSeconds(), latest, config, maxDuration);
        }
        boolean hasStart = parameters.text("start").isPresent();
        boolean hasEnd = parameters.text("end").isPresent();
        long start = parameters.number("start", MAX_SECONDS, 0);
        long end = parameters.number("end", MAX_SECONDS, 0);
        if (hasStart != hasEnd) {
            throw ApiException.badRequest(
                    "start and end must be given together: only "
                            + (hasStart ? "start" : "end")
                            + " was given");
        }
        if (end == 0 && start == 0) {
            return recent;
        }
        if (end <= start) {
            throw ApiException.badRequest(
                    "start must be before end: got start=" + start + " end=" + end);
        }
        TimeWindow window = checked(start, end, config, maxDuration);
        if (window.endSeconds <= latest || config.queryEndCutoff().isZero()) {
            return window;
        }
        return start <= latest ? new TimeWindow(start, latest) : recent;
    }

    /** A window, unless it is too long. */
    static TimeWindow checked(
            long start, long end, QueryFrontendConfig config, Duration maxDuration)
            throws ApiException {
        Duration longest = maxDuration.isZero() ? config.search().maxDuration() : maxDuration;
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
    public long startNanos() {
        return startSeconds * 1_000_000_000L;
    }

    /** Last nanosecond. */
    public long endNanos() {
        return endSeconds * 1_000_000_000L + 999_999_999L;
    }
}
