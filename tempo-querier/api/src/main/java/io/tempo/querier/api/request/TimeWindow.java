package io.tempo.querier.api.request;

import com.google.common.collect.Comparators;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.GoDuration;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The time range of a search, in Unix seconds; both end seconds are included completely.
 *
 * @param startSeconds first second
 * @param endSeconds last second
 */
public record TimeWindow(long startSeconds, long endSeconds) {

    private static final long MAX_SECONDS = 0xFFFFFFFFL;

    /** The default window of tag queries. Grafana requests its menus without a range, and they should list quiet services too. */
    private static final Duration TAGS = Duration.ofDays(1);

    /** The window that covers all time. */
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

    /**
     * Parses the window of a tag query like {@link #parse}. Without a range it is the last day, as
     * far as a search may cover it.
     */
    public static TimeWindow ofTags(
            Parameters parameters, QueryFrontendConfig config, Duration maxDuration, Instant now)
            throws ApiException {
        TimeWindow window = parse(parameters, config, maxDuration, now);
        if (parameters.text("since").isPresent() || parameters.number("end", MAX_SECONDS, 0) > 0) {
            return window;
        }
        Duration longest = longest(config, maxDuration);
        Duration length = longest.isZero() ? TAGS : Comparators.min(TAGS, longest);
        long start = Math.max(0, window.endSeconds - length.toSeconds());
        return new TimeWindow(Math.min(start, window.startSeconds), window.endSeconds);
    }

    private static Duration longest(QueryFrontendConfig config, Duration maxDuration) {
        return maxDuration.isZero() ? config.search().maxDuration() : maxDuration;
    }

    /** Creates a window, and fails if it is too long. */
    static TimeWindow checked(
            long start, long end, QueryFrontendConfig config, Duration maxDuration)
            throws ApiException {
        Duration longest = longest(config, maxDuration);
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

    /** Returns the window's first nanosecond. */
    public long startNanos() {
        return startSeconds * 1_000_000_000L;
    }

    /** Returns the window's last nanosecond. */
    public long endNanos() {
        return endSeconds * 1_000_000_000L + 999_999_999L;
    }
}
