package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.querier.api.text.KnownAttributes;
import io.tempo.querier.api.text.QueryCorrection;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Completes and interprets TraceQL that was typed on a command line. The server reports its errors.
 */
public final class CommandLineQuery {

    private CommandLineQuery() {}

    /**
     * The server's interpretation of a text as a query.
     *
     * @param range the time range in which the query finds what the text names
     * @param notes explanations for the user; none if the text was TraceQL
     * @param traceId in hex, if the text names a trace
     */
    public record Interpretation(
            String query, TimeRange range, List<String> notes, Optional<String> traceId) {}

    /** Adds the braces to bare conditions, such as {@code status = error}; null stays null. */
    public static String completed(String text) {
        if (text == null || text.isBlank() || parse(text).isPresent()) {
            return text;
        }
        String braced = "{ " + text + " }";
        return parse(braced).isPresent() ? braced : text;
    }

    /**
     * Applies {@link #completed}, and lets the server interpret the text if it is still not valid
     * TraceQL.
     */
    public static Interpretation interpreted(String text, TimeRange range, TempoApiClient api) {
        String completed = completed(text);
        if (text == null || text.isBlank() || TraceQl.isValid(completed)) {
            // A valid query may still have a duration without a unit, which means nanoseconds.
            Optional<String> correction =
                    Optional.ofNullable(completed)
                            .flatMap(query -> QueryCorrection.of(query, KnownAttributes.NONE));
            return new Interpretation(
                    completed,
                    range,
                    correction.map(query -> "Did you mean " + query + "?").stream().toList(),
                    Optional.empty());
        }
        JsonNode answer = ask(api, "interpret", "text", text, range);
        String query = answer.path("query").asText(text);
        List<String> notes = new ArrayList<>();
        if (!query.equals(text)) {
            notes.add("query: " + query);
        }
        answer.path("notes").forEach(note -> notes.add(note.asText()));
        if (answer.has("correction")) {
            notes.add("Did you mean " + answer.get("correction").asText() + "?");
        }
        long start = answer.path("traceStart").asLong();
        return new Interpretation(
                query,
                start > 0 ? new TimeRange(start, answer.path("traceEnd").asLong(start + 1)) : range,
                notes,
                Optional.ofNullable(answer.path("traceID").textValue()));
    }

    /**
     * Returns possible reasons why a query found nothing, and alternative queries, one per line.
     */
    public static List<String> suggestions(String query, TimeRange range, TempoApiClient api) {
        JsonNode answer = ask(api, "suggest", "q", query, range);
        List<String> lines = new ArrayList<>();
        answer.path("notes").forEach(note -> lines.add(note.asText()));
        answer.path("suggestions").forEach(one -> lines.add(one.path("text").asText()));
        return lines;
    }

    private static JsonNode ask(
            TempoApiClient api, String route, String parameter, String text, TimeRange range) {
        try {
            return api.get(new ApiRequest("api", "query", route).with(parameter, text).with(range))
                    .json();
        } catch (CommandFailedException e) {
            // Tempo has no such route. The search itself reports any other failure.
            return MissingNode.getInstance();
        }
    }

    /** Returns whether a text is a valid metrics query. */
    public static boolean isMetrics(String text) {
        return parse(text).filter(query -> !(query.body() instanceof Pipeline)).isPresent();
    }

    static boolean isSearch(String text) {
        return parse(text).isPresent() && !isMetrics(text);
    }

    private static Optional<Query> parse(String text) {
        try {
            return Optional.of(TraceQl.parse(text));
        } catch (TraceQlException e) {
            return Optional.empty();
        }
    }
}
