package io.tempo.querier.api.request;

import com.linecorp.armeria.common.QueryParams;

import io.tempo.core.model.GoDuration;
import io.tempo.core.model.PrometheusDuration;

import java.time.DateTimeException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Typed access to the parameters of a request's URL. An empty parameter counts as absent; of
 * repeated ones, the first counts.
 */
public record Parameters(QueryParams params) {

    public static final Parameters NONE = new Parameters(QueryParams.of());

    /** Returns a copy with one parameter set to the text of a value; null or "" removes it. */
    public Parameters with(String name, Object value) {
        return new Parameters(params.toBuilder().set(name, Objects.toString(value, "")).build());
    }

    /** Returns only the parameters of the time range. */
    public Parameters timeRange() {
        return NONE.with("since", params.get("since"))
                .with("start", params.get("start"))
                .with("end", params.get("end"));
    }

    public Optional<String> text(String name) {
        String value = params.get(name);
        return value == null || value.isEmpty() ? Optional.empty() : Optional.of(value);
    }

    /**
     * Parses a parameter and checks its range.
     *
     * @param expected describes both, for the error
     * @param parser throws if a text is malformed
     */
    public <T> Optional<T> value(
            String name, String expected, Function<String, T> parser, Predicate<T> isValid)
            throws ApiException {
        Optional<String> text = text(name);
        try {
            Optional<T> value = text.map(parser);
            if (value.isEmpty() || isValid.test(value.get())) {
                return value;
            }
        } catch (IllegalArgumentException | ArithmeticException | DateTimeException malformed) {
            // Reported below.
        }
        throw invalid(name, expected, text.orElseThrow());
    }

    /** A number from 0 to {@code max}. */
    public long number(String name, long max, long absent) throws ApiException {
        String expected = "expected a whole number from 0 to " + max;
        return value(name, expected, Long::valueOf, n -> n >= 0 && n <= max).orElse(absent);
    }

    /** A number that is at least {@code min}. */
    int integer(String name, int min, int absent) throws ApiException {
        int value;
        try {
            value = text(name).map(Integer::valueOf).orElse(absent);
        } catch (NumberFormatException e) {
            throw invalid("value for " + name, "expected a whole number", params.get(name));
        }
        if (value < min) {
            throw ApiException.badRequest("invalid value for " + name + ": must be >= " + min);
        }
        return value;
    }

    /** A boolean in one of Go's spellings. */
    public boolean bool(String name, boolean absent) throws ApiException {
        return switch (params.get(name, "")) {
            case "" -> absent;
            case "1", "t", "T", "TRUE", "true", "True" -> true;
            case "0", "f", "F", "FALSE", "false", "False" -> false;
            default ->
                    throw invalid("value for " + name, "expected true or false", params.get(name));
        };
    }

    /** False with {@code index=false}, which stands for the hint where there is no query. */
    public boolean usesIndex() throws ApiException {
        return bool("index", true);
    }

    /** A duration in Go's syntax, such as {@code 1.5s}. */
    public Optional<Duration> duration(String name) throws ApiException {
        try {
            return text(name).map(GoDuration::parse);
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest("invalid " + name + ": " + printable(e.getMessage()));
        }
    }

    /** {@code since}: a positive duration in the syntax of Prometheus, at most {@code max}. */
    public Optional<Duration> since(Duration max) throws ApiException {
        return value(
                "since",
                "expected a duration such as 15m, 2h or 1d",
                PrometheusDuration::parse,
                since -> since.isPositive() && since.compareTo(max) <= 0);
    }

    static ApiException invalid(String name, String expected, String got) {
        return ApiException.badRequest(
                "invalid " + name + ": " + expected + ", got " + quoted(got));
    }

    /** Quotes a client's value for an error message, truncated to one line. */
    public static String quoted(String value) {
        return '"' + shown(value) + '"';
    }

    /** {@link #quoted} without quotes. */
    public static String shown(String value) {
        String cut = value.length() <= 80 ? value : value.substring(0, 80) + "…";
        return printable(cut);
    }

    private static String printable(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\u2028\\u2029]", "?");
    }
}
