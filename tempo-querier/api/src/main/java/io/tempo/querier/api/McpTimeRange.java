package io.tempo.querier.api;

import io.tempo.core.model.PrometheusDuration;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Parses the time range in the arguments of an MCP tool. Times may be relative, because a language
 * model seldom knows the current time.
 */
record McpTimeRange(Instant start, Instant end) {

    private static final String AGO = "now-";

    /** The arguments of a tool that has a query, a range, and maybe others. */
    static List<Tool.Argument> arguments(Tool.Argument query, Tool.Argument... others) {
        return arguments("1h", query, others);
    }

    /** The arguments of a tool that lists attributes; see {@link #ofTags}. */
    static List<Tool.Argument> argumentsOfTags(Tool.Argument first, Tool.Argument... others) {
        return arguments("24h", first, others);
    }

    private static List<Tool.Argument> arguments(
            String length, Tool.Argument query, Tool.Argument... others) {
        List<Tool.Argument> all = new ArrayList<>(List.of(query));
        all.add(
                Tool.Argument.optional(
                        "start",
                        "beginning of the time range, such as now-15m or 2026-01-31T10:00:00Z"));
        all.add(Tool.Argument.optional("end", "end of the time range; now if left out"));
        all.add(
                Tool.Argument.optional(
                        "since",
                        "instead of start, the length of the range, such as 5m; %s if left out"
                                .formatted(length)));
        all.addAll(List.of(others));
        return all;
    }

    /**
     * Returns the time range of a tag query. Without any time, the tag API uses the last day, as
     * far as the tenant may search it.
     */
    static Parameters ofTags(Map<String, String> arguments, Instant now) throws ApiException {
        return Stream.of("start", "end", "since").anyMatch(arguments::containsKey)
                ? of(arguments, now, Duration.ofDays(1)).inSeconds()
                : Parameters.NONE;
    }

    static McpTimeRange of(Map<String, String> arguments, Instant now) throws ApiException {
        return of(arguments, now, Duration.ofHours(1));
    }

    private static McpTimeRange of(
            Map<String, String> arguments, Instant now, Duration defaultLength)
            throws ApiException {
        Instant end = time(arguments, "end", now).orElse(now);
        Duration length =
                Parameters.NONE
                        .with("since", arguments.get("since"))
                        .since(Duration.ofSeconds(end.getEpochSecond()))
                        .orElse(defaultLength);
        return new McpTimeRange(time(arguments, "start", now).orElse(end.minus(length)), end);
    }

    /** As the parameters of a search, whose window is of whole seconds and includes its end. */
    Parameters inSeconds() {
        return Parameters.NONE
                .with("start", start.getEpochSecond())
                .with("end", end.getEpochSecond());
    }

    /**
     * Parses a time argument: RFC 3339, {@code now}, or a relative time such as {@code now-15m}.
     */
    static Optional<Instant> time(Map<String, String> arguments, String name, Instant now)
            throws ApiException {
        return Parameters.NONE
                .with(name, arguments.get(name))
                .value(
                        name,
                        "expected now-15m or a time in RFC 3339 such as 2026-01-31T10:00:00Z",
                        text -> time(text, now),
                        time -> time.getEpochSecond() >= 0);
    }

    private static Instant time(String text, Instant now) {
        if (text.startsWith(AGO)) {
            return now.minus(PrometheusDuration.parse(text.substring(AGO.length())));
        }
        return text.equals("now") ? now : OffsetDateTime.parse(text).toInstant();
    }
}
