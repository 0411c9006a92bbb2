package io.tempo.lifecycle;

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
            if (key.endsWith("/spans.idx")) {
                add("block indexes");
            } else if (key.endsWith("/expired.json")) {
                add("expired blocks");
            } else if (key.startsWith("@index/") && key.endsWith(".idx")) {
                add("day files");
            } else if (key.endsWith("/meta.json")) {
                lookAtBlock(model.read(key));
            }
        }
    }

    private void lookAtBlock(byte[] content) {
        try {
            JsonNode meta = JSON.readTree(content);
            if (meta.has("replaces")) {
                add("merged blocks");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
