package io.tempo.backend.redaction;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.json.JsonBody;
import io.tempo.core.model.TraceId;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/** The body of a request for a redaction. */
record RedactionRequest(RedactionSelector traces, boolean dryRun) {

    private static final Set<String> KEYS =
            Set.of("traceIds", "query", "start", "end", "dryRun", "keepLaterSpans");

    /**
     * Parses a body.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    static RedactionRequest parse(byte[] body) {
        JsonNode json = JsonBody.parse(body);
        if (!json.isObject()) {
            throw new IllegalArgumentException(
                    "expected a JSON object such as {\"traceIds\": [\"5b8efff7…\"]}");
        }
        for (Iterator<String> keys = json.fieldNames(); keys.hasNext(); ) {
            String key = keys.next();
            if (!KEYS.contains(key)) {
                throw new IllegalArgumentException(
                        "unknown key \"%s\", expected traceIds or query, and start, end, dryRun, keepLaterSpans"
                                .formatted(key));
            }
        }
        String query = json.hasNonNull("query") ? text(json, "query") : null;
        RedactionSelector traces =
                new RedactionSelector(
                        traceIds(json),
                        query,
                        time(json, "start"),
                        time(json, "end"),
                        isTrue(json, "keepLaterSpans"));
        traces.checkQuery();
        return new RedactionRequest(traces, isTrue(json, "dryRun"));
    }

    private static List<TraceId> traceIds(JsonNode json) {
        JsonNode ids = json.path("traceIds");
        if (json.hasNonNull("traceIds") && !ids.isArray()) {
            throw new IllegalArgumentException("traceIds: expected a list of ids in hex");
        }
        List<TraceId> result = new ArrayList<>();
        for (JsonNode id : ids) {
            try {
                result.add(TraceId.fromHex(id.asText()));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("traceIds: " + e.getMessage(), e);
            }
        }
        return result;
    }

    private static String text(JsonNode json, String key) {
        JsonNode value = json.get(key);
        if (!value.isTextual()) {
            throw new IllegalArgumentException(key + ": expected a string, got " + value);
        }
        return value.asText();
    }

    /** Unix seconds, as in queries, or RFC 3339. */
    private static Instant time(JsonNode json, String key) {
        if (!json.hasNonNull(key)) {
            return null;
        }
        String text = json.get(key).asText();
        try {
            return text.matches("\\d{1,11}")
                    ? Instant.ofEpochSecond(Long.parseLong(text))
                    : Instant.parse(text);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "%s: expected unix seconds or a time such as 2026-01-31T12:00:00Z, got \"%s\""
                            .formatted(key, text),
                    e);
        }
    }

    private static boolean isTrue(JsonNode json, String key) {
        JsonNode value = json.path(key);
        if (!value.isMissingNode() && !value.isNull() && !value.isBoolean()) {
            throw new IllegalArgumentException(key + ": expected true or false, got " + value);
        }
        return value.asBoolean();
    }
}
