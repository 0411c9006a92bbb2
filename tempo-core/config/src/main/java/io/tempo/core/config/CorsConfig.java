package io.tempo.core.config;

import java.util.List;

/**
 * Blocks {@code cors}: which web pages of other origins may use an API.
 *
 * @param allowedOrigins such as {@code https://*.example.com}; {@code *} for all, none for no page
 * @param allowedHeaders that pages may send besides the usual ones; {@code *} for all
 * @param exposedHeaders of answers that pages may read besides the usual ones
 * @param maxAge seconds that a browser may keep the answer to a preflight request; 0 for its
 *     default
 */
public record CorsConfig(
        List<String> allowedOrigins,
        List<String> allowedHeaders,
        List<String> exposedHeaders,
        int maxAge) {}
