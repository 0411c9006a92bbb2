package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Records the events and mechanisms of scenarios, so that none drops out unnoticed. */
final class Coverage {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Set<Mechanism> reached = EnumSet.noneOf(Mechanism.class);
    private final Set<Event> happened = EnumSet.noneOf(Event.class);

    void add(Event event) {
        happened.add(event);
    }

    void addAll(Coverage other) {
        reached.addAll(other.reached);
        happened.addAll(other.happened);
    }

    /** The events that have had an effect, unlike a retry without a request to repeat. */
    Set<Event> happened() {
        return happened;
    }

    void addIf(boolean isReached, Mechanism mechanism) {
        if (isReached) {
            add(mechanism);
        }
    }

    void add(Mechanism mechanism) {
        reached.add(mechanism);
    }

    Set<Mechanism> reached() {
        return reached;
    }

    void lookAtLog(List<String> log) {
        Stream.of(Mechanism.values()).filter(mechanism -> mechanism.isIn(log)).forEach(this::add);
    }

    /** Notes what the bucket has now. */
    void look(Model model) {
        for (String key : model.keys("")) {
            if (key.endsWith("/expired.json")) {
                add(Mechanism.EXPIRED_BLOCKS);
            } else if (key.startsWith("@index/") && key.endsWith(".idx")) {
                if (new String(model.read(key), ISO_8859_1).contains("rollup.sums")) {
                    add(Mechanism.GROUPS_WITH_SUMS);
                }
            } else if (key.endsWith("/meta.json")) {
                lookAtBlock(model.read(key));
            }
        }
    }

    /** Whether a range, written as {@code seed:min-max}, has at most half of all hashes. */
    private static boolean isNarrow(JsonNode range) {
        String[] parts = range.asText().split("[:-]", -1);
        return parts.length == 3
                && Long.parseLong(parts[2], 16) - Long.parseLong(parts[1], 16) < 1L << 31;
    }

    private void lookAtBlock(byte[] content) {
        try {
            JsonNode meta = JSON.readTree(content);
            if (meta.has("replaces")) {
                add(Mechanism.MERGED_BLOCKS);
                if (meta.path("totalObjects").asInt() >= 12 && isNarrow(meta.path("hashRange"))) {
                    add(Mechanism.MERGES_WITHIN_HASH_RANGES);
                }
            }
            if (meta.path("origin").asText().equals("deduplicated")) {
                add(Mechanism.REMOVED_DUPLICATES);
            }
            addIf(meta.has("retentionApplied"), Mechanism.DROPPED_TRACES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
