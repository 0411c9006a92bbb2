package io.tempo.core.config;

import java.util.List;

/**
 * The configuration blocks {@code cors}, which say which web pages of other origins may use an API.
 *
 * @param allowedOrigins such as {@code https://*.example.com}; {@code *} for all, none for no page
 * @param allowedHeaders the request headers that pages may send besides the usual ones; {@code *}
 *     for all
 * @param exposedHeaders the response headers that pages may read besides the usual ones
 * @param maxAge seconds that a browser may keep the answer to a preflight request; 0 for its
 *     default
 */
public record CorsConfig(
        List<String> allowedOrigins,
        List<String> allowedHeaders,
        List<String> exposedHeaders,
        int maxAge) {}
