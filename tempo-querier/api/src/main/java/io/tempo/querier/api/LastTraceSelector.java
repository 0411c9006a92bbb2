package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Defines which trace the command line and MCP mean by {@code last}: the newest request. */
public final class LastTraceSelector {

    /** The word that stands in place of a trace id. */
    public static final String NAME = "last";

    public static final Duration LOOKS_BACK = Duration.ofDays(1);

    /** How far into the future to search, since an application's clock may be a little ahead. */
    public static final Duration LOOKS_AHEAD = Duration.ofMinutes(1);

    /** The limit of each search. */
    public static final int CANDIDATES = 500;

    /** The message if no search finds a request. */
    public static final String NOT_FOUND =
            "there is no request among the newest " + CANDIDATES + " traces of the last day";

    /**
     * The searches to try in turn. Only the first marks jobs, so a job or a script is the last
     * request only if no service was asked for anything.
     */
    public static final List<String> QUERIES =
            List.of(
                    "{ kind = server || kind = consumer } with (details=true, jobs=true)",
                    "{ } with (details=true)");

    private LastTraceSelector() {}

    /** Returns the id of the newest request in the JSON response to one of the {@link #QUERIES}. */
    public static Optional<String> in(JsonNode response) {
        return Streams.stream(response.path("traces"))
                .filter(trace -> !trace.at("/request/background").asBoolean())
                .filter(trace -> !trace.at("/request/internal").asBoolean())
                .map(trace -> trace.path("traceID").asText())
                .findFirst();
    }
}
