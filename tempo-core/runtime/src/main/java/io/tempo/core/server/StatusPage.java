package io.tempo.core.server;

import com.fasterxml.jackson.databind.JsonNode;

import java.util.Objects;
import java.util.function.Supplier;

/**
 * A page that a component gives to operators: JSON for whoever asks for it, and otherwise a web
 * page with the same content, an array of objects as a table.
 *
 * @param path such as {@code /partition-ring}
 * @param title what the content is, in a few words
 * @param content what is known now, an object; called for each request, may block
 */
public record StatusPage(String path, String title, Supplier<? extends JsonNode> content) {

    public StatusPage {
        Objects.requireNonNull(content);
        if (!path.startsWith("/")) {
            throw new IllegalArgumentException("path " + path + " does not begin with /");
        }
    }
}
