package io.tempo.querier.api.request;

import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.GoDuration;
import io.tempo.core.traceql.Hints;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The parsed parameters of {@code /api/metrics/query_range} and {@code /api/metrics/query}.
 *
 * @param query TraceQL, not parsed yet
 * @param axis the intervals of the answer; one for an instant query
 * @param exact whether a range query has partial steps at its ends, and overall quantiles
 * @param maxExemplars exemplars of the answer, 0 for none
 * @param maxSeries series of the answer; 0 for no limit
 */
public record MetricsParameters(
        String query,
        TimeAxis axis,
        boolean instant,
        boolean exact,
        int maxExemplars,
        int maxSeries) {

    private static final long SECOND = 1_000_000_000L;

    /**
     * The latest accepted time, in the year 2116, so that times and steps can be added without
     * overflow.
     */
    private static final long MAX_TIME = Long.MAX_VALUE / 2;

    private static final long MAX_STEP = 10L * 366 * 86_400 * SECOND;

    /** Longest text of a number or a time that is looked at. */
    private static final int MAX_TEXT = 64;

    private static final Pattern DECIMAL = Pattern.compile("\\d+\\.?\\d*|\\.\\d+");

    private static final Duration DEFAULT_SINCE = Duration.ofHours(1);

    /** Digits up to which a time is in seconds, not nanoseconds. */
    private static final int SECONDS_DIGITS = 10;

    /**
     * Reads and checks the parameters of a range query or an instant query.
     *
     * @param maxDuration the longest time range of the tenant; zero for that of the configuration
     */
    public static MetricsParameters parse(
            Parameters parameters,
            boolean instant,
            QueryFrontendConfig config,
            Duration maxDuration,
            Instant now)
            throws ApiException {
        QueryFrontendConfig.Metrics metrics = config.metrics();
        Optional<Long> askedStep = instant ? Optional.empty() : step(parameters);
        long nowNanos = nanos(now);
        long end = time(parameters, "end").orElse(nowNanos);
        Optional<Long> given = time(parameters, "start");
        long start =
                given.isPresent()
                        ? given.get()
                        : Math.max(0, Math.min(end, nowNanos) - since(parameters).toNanos());
        int maxSeries = (int) parameters.number("maxSeries", Integer.MAX_VALUE, 0);
        if (metrics.maxResponseSeries() != 0) {
            maxSeries = atMost(maxSeries, metrics.maxResponseSeries());
        }
        String query = queryText(parameters);
        if (query.isEmpty()) {
            throw ApiException.badRequest(
                    "invalid q: expected a TraceQL metrics query such as {} | rate(), got none");
        }
        SearchParameters.checkSize(query, config);
        checkRange(start, end, maxDuration.isZero() ? metrics.maxDuration() : maxDuration);
        MetricsAxis axes = new MetricsAxis(nowNanos, config.queryEndCutoff().toNanos());
        if (instant) {
            return new MetricsParameters(
                    query, axes.instant(start, end), true, false, 0, maxSeries);
        }
        long step = askedStep.orElseGet(() -> TimeAxis.defaultStepNanos(start, end));
        TimeAxis axis = axes.range(start, end, step, metrics.maxIntervals());
        boolean exact = parameters.bool("exact", false);
        if (exact) {
            axis = axes.exact(start, end, askedStep.orElse(axis.stepNanos()));
        }
        int maxExemplars = atMost(exemplars(parameters), metrics.maxExemplars());
        return new MetricsParameters(query, axis, false, exact, maxExemplars, maxSeries);
    }

    /** These parameters with the hint {@code extrapolate=true}, unless the query has that hint. */
    public MetricsParameters extrapolatingByDefault() {
        Query parsed;
        try {
            parsed = TraceQl.parseAndValidate(query);
        } catch (TraceQlException reportedWhenItRuns) {
            return this;
        }
        // The first hint of a name counts.
        List<Hints.Hint> hints = new ArrayList<>(parsed.hints().list());
        hints.add(new Hints.Hint("extrapolate", Static.TRUE, Position.NONE));
        String text = new Query(parsed.body(), new Hints(hints)).text();
        return new MetricsParameters(text, axis, instant, exact, maxExemplars, maxSeries);
    }

    /** The parameter {@code q}, or else {@code query}; empty if neither is given. */
    public static String queryText(Parameters parameters) {
        return parameters.text("q").or(() -> parameters.text("query")).orElse("");
    }

    private static Duration since(Parameters parameters) throws ApiException {
        return parameters.since(Duration.ofNanos(MAX_TIME)).orElse(DEFAULT_SINCE);
    }

    private static void checkRange(long startNanos, long endNanos, Duration longest)
            throws ApiException {
        if (endNanos <= startNanos) {
            throw ApiException.badRequest(
                    "start must be before end: got start="
                            + startNanos
                            + " end="
                            + endNanos
                            + " (unix nanoseconds)");
        }
        if (!longest.isZero() && endNanos - startNanos > longest.toNanos()) {
            throw ApiException.badRequest(
                    "the range from start to end is "
                            + GoDuration.format(endNanos - startNanos)
                            + ": a metrics query covers at most "
                            + GoDuration.format(longest)
                            + " (metrics.max_duration)");
        }
    }

    /**
     * Converts the parameters to the engine's request.
     *
     * @param maxBytes the memory that the series of one partial result may take
     */
    public MetricsRequest request(long maxBytes) {
        return new MetricsRequest(axis, instant, maxExemplars, maxBytes);
    }

    private static int atMost(long wanted, int limit) {
        return wanted <= 0 ? limit : (int) Math.min(wanted, limit);
    }

    private static Optional<Long> time(Parameters parameters, String name) throws ApiException {
        return parameters.value(
                name,
                "expected unix seconds, unix nanoseconds or a time such as 2026-01-31T10:00:00Z",
                MetricsParameters::time,
                nanos -> nanos >= 0 && nanos <= MAX_TIME);
    }

    private static long time(String text) {
        if (isDecimal(text)) {
            return text.contains(".") || text.length() <= SECONDS_DIGITS
                    ? seconds(text)
                    : Long.parseLong(text);
        }
        return text.length() > MAX_TEXT ? -1 : nanos(OffsetDateTime.parse(text).toInstant());
    }

    private static boolean isDecimal(String text) {
        return text.length() <= MAX_TEXT && DECIMAL.matcher(text).matches();
    }

    private static long seconds(String text) {
        return new BigDecimal(text).movePointRight(9).toBigInteger().longValueExact();
    }

    private static long nanos(Instant time) {
        return Math.addExact(Math.multiplyExact(time.getEpochSecond(), SECOND), time.getNano());
    }

    private static Optional<Long> step(Parameters parameters) throws ApiException {
        return parameters.value(
                "step",
                "expected a positive number of seconds or a duration such as 15s or 1m30s, at most"
                        + " ten years",
                text -> isDecimal(text) ? seconds(text) : GoDuration.parse(text).toNanos(),
                step -> step > 0 && step <= MAX_STEP);
    }

    /**
     * Parses the number of exemplars. An invalid value means the maximum, as Tempo's clients
     * expect.
     */
    private static long exemplars(Parameters parameters) {
        String text = parameters.text("exemplars").orElse("0");
        return text.length() <= 9 && isDecimal(text) && !text.contains(".")
                ? Long.parseLong(text)
                : 0;
    }
}
