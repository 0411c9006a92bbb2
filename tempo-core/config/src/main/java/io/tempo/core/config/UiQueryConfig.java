package io.tempo.core.config;

/**
 * A query that the web UI lists for all users and tenants.
 *
 * @param name unique among these queries
 * @param query valid TraceQL: a search or a metrics query
 */
public record UiQueryConfig(String name, String query) {}
