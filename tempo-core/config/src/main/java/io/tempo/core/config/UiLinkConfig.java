package io.tempo.core.config;

/**
 * A configured link that the web UI shows on each span that has all the fields in its URL.
 *
 * @param url its address, with fields of the span in braces as TraceQL names them, such as {@code
 *     https://logs.example.com/?trace={trace:id}}
 */
public record UiLinkConfig(String title, String url) {}
