package io.tempo.core.search;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;

import io.tempo.core.json.Json;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The warnings that say why a query result is incomplete, limited or estimated. The engine reports
 * them, and every interface shows them to the user. Immutable.
 *
 * @param partial data that could not be read; the same query may find more later
 * @param limited limits that have ended a search or cut a list
 * @param estimated why figures are not exact
 */
public record Caveats(List<String> partial, List<String> limited, List<String> estimated) {

    /** The caveats of a complete and exact result. */
    public static final Caveats NONE = new Caveats(List.of(), List.of(), List.of());

    /** The caveats of a result that has as many entries as the request allows. */
    public static final Caveats LIMIT_REACHED =
            limited("the result has reached the request's limit, and more may match");

    private static final String HEADER = "x-tempo-caveats";
    private static final String PARTIAL_HEADER = "x-tempo-partial";

    /**
     * The length limit of one list, in characters. Proxies refuse a response with more than 4 kB of
     * headers.
     */
    private static final int MAX_LENGTH = 900;

    public Caveats {
        partial = partial.stream().distinct().toList();
        limited = limited.stream().distinct().toList();
        estimated = estimated.stream().distinct().toList();
    }

    public static Caveats partial(String message) {
        return new Caveats(List.of(message), List.of(), List.of());
    }

    public static Caveats limited(String message) {
        return new Caveats(List.of(), List.of(message), List.of());
    }

    public static Caveats estimated(String message) {
        return new Caveats(List.of(), List.of(), List.of(message));
    }

    /** The messages of both, each once. */
    public Caveats plus(Caveats other) {
        return new Caveats(
                concat(partial, other.partial),
                concat(limited, other.limited),
                concat(estimated, other.estimated));
    }

    public boolean isPartial() {
        return !partial.isEmpty();
    }

    /**
     * Returns the messages about requested data that is missing: all but {@link #LIMIT_REACHED}.
     */
    public List<String> missing() {
        List<String> missing = new ArrayList<>(concat(partial, limited));
        missing.removeAll(LIMIT_REACHED.limited);
        return missing;
    }

    /** All messages, the most serious first. */
    public List<String> messages() {
        return concat(concat(partial, limited), estimated);
    }

    /** Returns a JSON object with the non-empty lists of messages. Long lists are shortened. */
    public ObjectNode toJson() {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        shortened(partial).forEach(text -> json.withArrayProperty("partial").add(text));
        shortened(limited).forEach(text -> json.withArrayProperty("limited").add(text));
        shortened(estimated).forEach(text -> json.withArrayProperty("estimated").add(text));
        return json;
    }

    /** The headers of an HTTP response or the trailers of a gRPC stream, in printable ASCII. */
    public Map<String, String> toHeaders() {
        if (equals(NONE)) {
            return Map.of();
        }
        String json = printable(toJson().toString());
        String missing = printable(String.join("; ", shortened(missing())));
        return missing.isEmpty()
                ? Map.of(HEADER, json)
                : Map.of(HEADER, json, PARTIAL_HEADER, missing);
    }

    /**
     * Reads what {@link #toHeaders} has written. If the response has only {@code x-tempo-partial},
     * as that of the previous release does, the result counts as partial.
     *
     * @param headers gives the value for a name, or null
     */
    public static Caveats ofHeaders(UnaryOperator<String> headers) {
        String text = headers.apply(HEADER);
        if (text == null) {
            String missing = headers.apply(PARTIAL_HEADER);
            return missing == null ? NONE : partial(missing);
        }
        try {
            JsonNode json = Json.MAPPER.readTree(text);
            return new Caveats(
                    texts(json, "partial"), texts(json, "limited"), texts(json, "estimated"));
        } catch (JsonProcessingException e) {
            return partial("the header " + HEADER + " is not JSON: " + text);
        }
    }

    private static List<String> texts(JsonNode json, String kind) {
        return json.path(kind).valueStream().map(JsonNode::asText).toList();
    }

    private static List<String> shortened(List<String> messages) {
        List<String> kept = new ArrayList<>();
        int length = 0;
        for (String message : messages) {
            length += message.length() + 3;
            if (length > MAX_LENGTH && !kept.isEmpty()) {
                kept.add("and " + (messages.size() - kept.size()) + " more");
                break;
            }
            kept.add(Ascii.truncate(message, MAX_LENGTH, "..."));
        }
        return kept;
    }

    private static String printable(String text) {
        return text.replaceAll("[^\\x20-\\x7E]", "?");
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
