package io.tempo.querier.api;

import com.linecorp.armeria.common.QueryParams;

import io.tempo.core.model.GoDuration;
import io.tempo.core.model.PrometheusDuration;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The parameters of a request's URL, typed. A parameter that is there but empty is not there; of
 * several, the first counts.
 */
record Parameters(QueryParams params) {

    static final Parameters NONE = new Parameters(QueryParams.of());

    /** These, with one set to the text of a value; null or "" takes it away. */
    Parameters with(String name, Object value) {
        return new Parameters(params.toBuilder().set(name, Objects.toString(value, "")).build());
    }

    /** Only those of the time range. */
    Parameters timeRange() {
        return NONE.with("since", params.get("since"))
                .with("start", params.get("start"))
                .with("end", params.get("end"));
    }

    Optional<String> text(String name) {
        String value = params.get(name);
        return value == null || value.isEmpty() ? Optional.empty() : Optional.of(value);
    }

    /** A number from 0 to {@code max}. */
    long number(String name, long max, long absent) throws ApiException {
        Optional<String> text = text(name);
        if (text.isEmpty()) {
            return absent;
        }
        try {
            long value = Long.parseLong(text.get());
            if (value >= 0 && value <= max) {
                return value;
            }
        } catch (NumberFormatException notANumber) {
            // Said below.
        }
        throw invalid(name, "expected a whole number from 0 to " + max, text.get());
    }

    /** A number from {@code min} to {@code max}. */
    int integer(String name, int min, int max, int absent) throws ApiException {
        Optional<String> text = text(name);
        if (text.isEmpty()) {
            return absent;
        }
        try {
            int value = Integer.parseInt(text.get());
            if (value >= min && value <= max) {
                return value;
            }
            throw ApiException.badRequest(
                    "invalid value for "
                            + name
                            + ": must be "
                            + (max == Integer.MAX_VALUE ? ">= " + min : min + " to " + max));
        } catch (NumberFormatException e) {
            throw ApiException.badRequest(
                    "invalid value for "
                            + name
                            + ": expected a whole number, got "
                            + quoted(text.get()));
        }
    }

    /** A boolean in one of Go's spellings. */
    boolean bool(String name, boolean absent) throws ApiException {
        Optional<String> text = text(name);
        if (text.isEmpty()) {
            return absent;
        }
        return switch (text.get()) {
            case "1", "t", "T", "TRUE", "true", "True" -> true;
            case "0", "f", "F", "FALSE", "false", "False" -> false;
            default ->
                    throw ApiException.badRequest(
                            "invalid value for "
                                    + name
                                    + ": expected true or false, got "
                                    + quoted(text.get()));
        };
    }

    /** False with {@code index=false}, which stands for the hint where there is no query. */
    boolean usesIndex() throws ApiException {
        return bool("index", true);
    }

    /** A duration in Go's syntax, such as {@code 1.5s}. */
    Optional<Duration> duration(String name) throws ApiException {
        Optional<String> text = text(name);
        if (text.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(GoDuration.parse(text.get()));
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest("invalid " + name + ": " + printable(e.getMessage()));
        }
    }

    /** {@code since}: a positive duration in the syntax of Prometheus, at most {@code max}. */
    Optional<Duration> since(Duration max) throws ApiException {
        Optional<String> text = text("since");
        if (text.isEmpty()) {
            return Optional.empty();
        }
        try {
            Duration since = PrometheusDuration.parse(text.get());
            if (since.isPositive() && since.compareTo(max) <= 0) {
                return Optional.of(since);
            }
        } catch (IllegalArgumentException notADuration) {
            // Reported below.
        }
        throw invalid("since", "expected a duration such as 15m, 2h or 1d", text.get());
    }

    static ApiException invalid(String name, String expected, String got) {
        return ApiException.badRequest(
                "invalid " + name + ": " + expected + ", got " + quoted(got));
    }

    /** A value from outside as part of a message: no longer than a line. */
    static String quoted(String value) {
        return '"' + shown(value) + '"';
    }

    /** {@link #quoted} without quotes. */
    static String shown(String value) {
        String cut = value.length() <= 80 ? value : value.substring(0, 80) + "…";
        return printable(cut);
    }

    private static String printable(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\u2028\\u2029]", "?");
    }
}
