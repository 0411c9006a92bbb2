package io.tempo.querier.api.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Rewrites a response of the HTTP API so that a language model needs fewer tokens to read it. The
 * root cause comes first, times become text, and attributes become objects. Fields that are empty,
 * or that only the web UI needs, are removed.
 */
public final class CompactResponses {

    /** The limit of a short answer. */
    public static final int MAX_BYTES = 6_000;

    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final MathContext DIGITS = new MathContext(4);

    private static final List<String> FIRST = List.of("text", "outcome", "cause");

    private static final Set<String> LEFT_OUT =
            Set.of(
                    "spanSet",
                    "serviceStats",
                    "metrics",
                    "exemplars",
                    "promLabels",
                    "request",
                    "endTimeUnixNano",
                    "messages",
                    "chain",
                    "rootStatusCode",
                    "condition",
                    "literal",
                    "compared");

    /** The entries that are kept of lists that only illustrate. */
    private static final Map<String, Integer> ILLUSTRATIONS =
            Map.of(
                    "examples",
                    1,
                    "roots",
                    2,
                    "values",
                    3,
                    "spanSets",
                    1,
                    "otherErrors",
                    2,
                    "calls",
                    0);

    /** Fields whose keys and values are the user's. */
    private static final Set<String> ATTRIBUTES = Set.of("attributes", "labels", "resource");

    private CompactResponses() {}

    /** The short form of an answer, which is not changed. It is not yet within the limit. */
    public static ObjectNode of(ObjectNode answer) {
        ObjectNode shortened = fields(answer);
        // An empty list at the top is the answer "none".
        answer.properties().stream()
                .filter(field -> field.getValue().isArray() && !field.getKey().equals("warnings"))
                .forEach(field -> shortened.withArrayProperty(field.getKey()));
        alignSamples(answer.path("series"), shortened);
        return shortened;
    }

    private static ObjectNode fields(JsonNode object) {
        List<Map.Entry<String, JsonNode>> fields = new ArrayList<>(object.properties());
        fields.sort(
                Comparator.comparingInt(
                        field -> Math.floorMod(FIRST.indexOf(field.getKey()), FIRST.size() + 1)));

        ObjectNode kept = JSON.objectNode();
        for (Map.Entry<String, JsonNode> field : fields) {
            String key = field.getKey();
            if (LEFT_OUT.contains(key) || key.equals("samples")) {
                continue;
            }
            JsonNode value = value(key, field.getValue());
            if (isEmpty(value)) {
                continue;
            }
            if (key.endsWith("UnixMs") || key.endsWith("UnixNano")) {
                long millis = value.asLong() / (key.endsWith("UnixMs") ? 1 : 1_000_000);
                kept.put(key.substring(0, key.lastIndexOf("Unix")), time(millis));
            } else if (key.equals("durationNanos")) {
                kept.set("durationMs", rounded(JSON.numberNode(value.asLong() / 1e6)));
            } else {
                kept.set(key, value);
            }
        }
        return kept;
    }

    private static JsonNode value(String key, JsonNode value) {
        if (ATTRIBUTES.contains(key) && (value.isObject() || value.path(0).has("value"))) {
            return value.isObject() ? value : attributes(value);
        }
        return switch (value) {
            case ObjectNode object -> fields(object);
            case ArrayNode list -> {
                ArrayNode kept = JSON.arrayNode();
                Iterables.limit(list, ILLUSTRATIONS.getOrDefault(key, list.size()))
                        .forEach(entry -> kept.add(value("", entry)));
                yield kept;
            }
            case DoubleNode number -> rounded(number);
            default -> value;
        };
    }

    /** Converts OTLP's list of keys and typed values to a plain JSON object. */
    private static ObjectNode attributes(JsonNode list) {
        ObjectNode attributes = JSON.objectNode();
        for (JsonNode one : list) {
            attributes.set(
                    one.path("key").asText(),
                    Iterables.getFirst(one.path("value"), JSON.nullNode()));
        }
        return attributes;
    }

    /** Rounds a fraction. Whole numbers may be exact counts, and keep their digits. */
    private static JsonNode rounded(JsonNode number) {
        double value = number.asDouble();
        if (!Double.isFinite(value)) {
            return number;
        }
        return (Math.abs(value) >= 1000 || value == Math.rint(value)) && Math.abs(value) < 1e18
                ? JSON.numberNode(Math.round(value))
                : JSON.numberNode(new BigDecimal(value, DIGITS).doubleValue());
    }

    private static boolean isEmpty(JsonNode value) {
        return value.isNull()
                || (value.isContainerNode() && value.isEmpty())
                || (value.isTextual() && value.textValue().isEmpty())
                || (value.isBoolean() && !value.booleanValue())
                || (value.isIntegralNumber() && value.asLong() == 0);
    }

    /** Lists the timestamps once, and gives each series a value or null for each of them. */
    private static void alignSamples(JsonNode series, ObjectNode shortened) {
        SortedSet<Long> times = new TreeSet<>();
        for (JsonNode one : series) {
            one.path("samples").forEach(sample -> times.add(sample.path("timestampMs").asLong()));
        }
        if (times.isEmpty()) {
            return;
        }
        times.forEach(time -> shortened.withArrayProperty("times").add(time(time)));
        for (int i = 0; i < series.size(); i++) {
            ArrayNode values = ((ObjectNode) shortened.get("series").get(i)).putArray("values");
            times.forEach(_ -> values.addNull());
            for (JsonNode sample : series.get(i).path("samples")) {
                values.set(
                        times.headSet(sample.path("timestampMs").asLong()).size(),
                        rounded(sample.has("value") ? sample.get("value") : JSON.numberNode(0)));
            }
        }
    }

    private static String time(long unixMillis) {
        return Instant.ofEpochMilli(unixMillis).toString();
    }
}
