package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.ResponseTooLargeException;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.client.TraceLookupResponse;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.TraceId;
import io.tempo.querier.api.LastTraceSelector;

import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/** Finds the traces that a command line names, and reads their spans. */
public final class TraceArgumentResolver {

    /** The argument that stands for the newest request instead of a trace ID. */
    static final String LAST = LastTraceSelector.NAME;

    /** The heap to reserve per span, which leaves room for the second trace of a comparison. */
    private static final int HEAP_BYTES_PER_SPAN = 2400;

    private TraceArgumentResolver() {}

    /**
     * Validates an argument that names a trace.
     *
     * @throws IllegalArgumentException if it is neither an id nor {@link #LAST}
     */
    static void check(String argument) {
        if (!argument.equals(LAST)) {
            TraceId.fromHex(argument);
        }
    }

    /** Creates the exception for a lookup whose response has no span. */
    static CommandFailedException notFound(String id, CommandWarnings notices) {
        return notices.notFound("trace " + id + " was not found");
    }

    /**
     * The spans of a response as a table.
     *
     * @throws CommandFailedException if there are none, or more than this process can show
     */
    static SpanTable table(String id, TraceLookupResponse trace, CommandWarnings notices)
            throws CommandFailedException {
        int spans = trace.columns().spanCount;
        if (spans == 0) {
            throw notFound(id, notices);
        }
        if (spans > Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_SPAN) {
            throw ResponseTooLargeException.forHeap("a trace of " + Quantity.count(spans, "span"));
        }
        return new SpanTable(trace.columns());
    }

    /**
     * The id for an argument; see {@link LastTraceSelector}.
     *
     * @throws CommandFailedException if the server fails, or has no request
     */
    public static String idOf(String argument, TempoApiClient api, CommandWarnings notices)
            throws CommandFailedException {
        if (!argument.equals(LAST)) {
            return argument;
        }
        long end = Instant.now().plus(LastTraceSelector.LOOKS_AHEAD).getEpochSecond();
        for (String query : LastTraceSelector.QUERIES) {
            Optional<String> id = LastTraceSelector.in(search(query, end, api, notices));
            if (id.isPresent()) {
                return id.get();
            }
        }
        throw notices.notFound(LastTraceSelector.NOT_FOUND);
    }

    private static JsonNode search(
            String query, long end, TempoApiClient api, CommandWarnings notices)
            throws CommandFailedException {
        long start = Math.max(1, end - LastTraceSelector.LOOKS_BACK.toSeconds());
        ApiRequest request =
                new ApiRequest("api", "search")
                        .with("q", query)
                        .with(new TimeRange(start, end))
                        .with("limit", LastTraceSelector.CANDIDATES);
        TempoApiClient.Answer answer = api.get(request);
        notices.report(answer.announced());
        return answer.json();
    }

    /** The id of the newest trace that a query finds in the day before a unix second. */
    static Optional<String> newest(
            String query,
            long end,
            Predicate<JsonNode> wanted,
            TempoApiClient api,
            CommandWarnings notices)
            throws CommandFailedException {
        return Streams.stream(search(DetailsHint.addedTo(query), end, api, notices).path("traces"))
                .filter(wanted)
                .map(trace -> trace.path("traceID").asText())
                .findFirst();
    }
}
