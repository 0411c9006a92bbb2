package io.tempo.querier.api.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.collect.Maps;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Shortens a JSON response to a size that a language model can read. The fields of an object get
 * equal shares of the space, a list keeps its first entries, and a string keeps its beginning. The
 * field {@code omitted} then says what is missing and how to ask for it.
 *
 * <p>The newest data is never the part that is cut: a span keeps its last events, and a time series
 * is kept or left out as a whole.
 */
public final class ResponseTruncator {

    /**
     * The size limit of a response, which leaves room for the notice and the JSON-RPC envelope
     * within 50 kB.
     */
    public static final int MAX_BYTES = 47_000;

    /**
     * A list with at most this many entries keeps them all, and they share its space as fields do.
     */
    private static final int FEW = 6;

    /** The minimum space for each part. With less, parts are omitted instead of shortened. */
    private static final int MIN_SHARE = 200;

    private static final int MAX_NOTICES = 8;
    private static final int MAX_KEY_LENGTH = 60;

    /** The lists that have an entry for each time step, the oldest first. */
    private static final Set<String> TIME_SERIES = Set.of("samples", "times", "counts");

    private static final String EVENTS = "events";

    /** How much was omitted, by field name and unit. */
    private final Map<String, Long> omitted = new LinkedHashMap<>();

    private ResponseTruncator() {}

    /**
     * Shortens an answer in place if it is too large.
     *
     * @param advice tells the client how to request the omitted data
     */
    public static ObjectNode apply(ObjectNode answer, int maxBytes, String advice) {
        ResponseTruncator limit = new ResponseTruncator();
        JsonNode earlier = answer.remove("omitted");
        limit.fit(answer, "the answer", maxBytes);
        List<String> notices = new ArrayList<>();
        if (earlier != null) {
            notices.add(earlier.asText());
        }
        limit.omitted.entrySet().stream()
                .limit(MAX_NOTICES)
                .forEach(part -> notices.add(part.getValue() + " " + part.getKey()));
        if (!notices.isEmpty()) {
            answer.put(
                    "omitted",
                    "Left out to keep this answer short: "
                            + String.join("; ", notices)
                            + ". "
                            + advice);
        }
        return answer;
    }

    /** Notes a part that the caller has left out, for the notice that {@link #apply} writes. */
    public static void addNotice(ObjectNode answer, String part) {
        JsonNode earlier = answer.get("omitted");
        answer.put("omitted", earlier == null ? part : earlier.asText() + "; " + part);
    }

    /** The bytes of a value in a message, where the answer is a JSON string. */
    public static int sizeOf(JsonNode value) {
        return value.toString().chars().map(ResponseTruncator::sizeOf).sum();
    }

    private static int sizeOf(int c) {
        return c >= 0x800 ? 3 : c >= 0x80 || c == '"' || c == '\\' ? 2 : 1;
    }

    private JsonNode fit(JsonNode value, String name, int room) {
        if (sizeOf(value) <= room) {
            return value;
        }
        return switch (value) {
            case ObjectNode object -> fitFields(object, name, room);
            case ArrayNode list when isTimeSeries(list, name) -> {
                note("entries (all) of ", name, list.size());
                yield list.arrayNode();
            }
            case ArrayNode list when name.equals(EVENTS) ->
                    reversed(fitEntries(reversed(list), name, room));
            case ArrayNode list -> fitEntries(list, name, room);
            case TextNode text -> fitText(text, name, room);
            default -> value;
        };
    }

    private static boolean isTimeSeries(ArrayNode list, String name) {
        return TIME_SERIES.contains(name)
                || (name.equals("values") && (list.path(0).isNumber() || list.path(0).isNull()));
    }

    private static ArrayNode reversed(ArrayNode list) {
        return list.arrayNode().addAll(list.valueStream().toList().reversed());
    }

    private ObjectNode fitFields(ObjectNode object, String name, int room) {
        List<String> keys = new ArrayList<>();
        int left = room - 2;
        int needed = 0;
        for (Map.Entry<String, JsonNode> field : object.properties()) {
            int ofKey = sizeOf(TextNode.valueOf(field.getKey())) + 2;
            needed += Math.min(MIN_SHARE, sizeOf(field.getValue()));
            if (needed > left - ofKey) {
                break;
            }
            left -= ofKey;
            keys.add(field.getKey());
        }
        note("fields of ", name, object.size() - keys.size());
        object.retain(keys);
        keys.sort(Comparator.comparing(Maps.toMap(keys, key -> sizeOf(object.get(key)))::get));
        for (int i = 0; i < keys.size(); i++) {
            JsonNode value = fit(object.get(keys.get(i)), keys.get(i), left / (keys.size() - i));
            object.set(keys.get(i), value);
            left -= sizeOf(value);
        }
        return object;
    }

    private ArrayNode fitEntries(ArrayNode list, String name, int room) {
        ArrayNode kept = list.arrayNode();
        int left = room - 2;
        boolean keepsAll = list.size() <= FEW && left / list.size() > MIN_SHARE;
        for (int i = 0; i < list.size(); i++) {
            JsonNode entry = list.get(i);
            if (keepsAll) {
                entry = fit(entry, name, left / (list.size() - i) - 1);
            } else if (sizeOf(entry) > room / 2 && left / 2 > MIN_SHARE) {
                entry = fit(entry, name, left / 2);
            }
            left -= sizeOf(entry) + 1;
            if (left < 0) {
                break;
            }
            kept.add(entry);
        }
        String unit = name.equals(EVENTS) ? "earlier entries of " : "more entries of ";
        note(unit, name, list.size() - kept.size());
        return kept;
    }

    private TextNode fitText(TextNode value, String name, int room) {
        String text = value.textValue();
        int length = Math.min(text.length(), Math.max(0, room));
        TextNode cut = beginning(text, length);
        while (length > 0 && sizeOf(cut) > room) {
            length = length * 3 / 4;
            cut = beginning(text, length);
        }
        note("characters of ", name, text.length() - length);
        return cut;
    }

    /** The first characters of a text, marked as cut. */
    public static TextNode beginning(String text, int length) {
        boolean splits = length > 0 && Character.isHighSurrogate(text.charAt(length - 1));
        return TextNode.valueOf(text.substring(0, splits ? length - 1 : length) + "…");
    }

    private void note(String unit, String name, int count) {
        if (count > 0) {
            String shown =
                    name.length() > MAX_KEY_LENGTH
                            ? beginning(name, MAX_KEY_LENGTH).asText()
                            : name;
            omitted.merge(unit + shown, (long) count, Long::sum);
        }
    }
}
