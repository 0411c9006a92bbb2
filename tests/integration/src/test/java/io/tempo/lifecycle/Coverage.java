package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.TreeSet;

/** Records which mechanisms the scenarios have reached, so that none drops out unnoticed. */
final class Coverage {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Set<String> reached = new TreeSet<>();

    void add(String mechanism) {
        reached.add(mechanism);
    }

    Set<String> reached() {
        return reached;
    }

    /** Notes what the bucket has now. */
    void look(Model model) {
        for (String key : model.keys("")) {
            if (key.endsWith("/expired.json")) {
                add("expired blocks");
            } else if (key.startsWith("@index/") && key.endsWith(".idx")) {
                if (new String(model.read(key), ISO_8859_1).contains("rollup.sums")) {
                    add("groups with sums");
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
                add("merged blocks");
                if (meta.path("totalObjects").asInt() >= 12 && isNarrow(meta.path("hashRange"))) {
                    add("merges within hash ranges");
                }
            }
            if (meta.path("origin").asText().equals("deduplicated")) {
                add("removed duplicates");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
