package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

/**
 * A link that each span has if it has all the fields in the address.
 *
 * @param url its address, with fields of the span in braces as TraceQL names them, such as {@code
 *     https://logs.example.com/?trace={trace:id}}
 */
public record UiLinkConfig(String title, String url) {

    static UiLinkConfig of(Section s) {
        return new UiLinkConfig(s.text("title"), s.text("url"));
    }
}
