package io.tempo.core.config;

/**
 * A link that each span has if it has all the fields in the address.
 *
 * @param url its address, with fields of the span in braces as TraceQL names them, such as {@code
 *     https://logs.example.com/?trace={trace:id}}
 */
public record UiLinkConfig(String title, String url) {}
