package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.ServedTraces;
import io.tempo.app.client.TempoApi;
import io.tempo.app.client.TooLargeException;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Notices;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.TraceId;
import io.tempo.querier.api.LastRequest;

import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/** Finds the traces that a command line names, and reads their spans. */
public final class NamedTraces {

    /** In place of an id: the newest request. */
    static final String LAST = LastRequest.NAME;

    /** Leaves room for the second trace of a comparison. */
    private static final int HEAP_BYTES_PER_SPAN = 2400;

    private NamedTraces() {}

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

    /** The failure of a lookup whose response has no span. */
    static CommandFailedException notFound(String id, Notices notices) {
        return notices.notFound("trace " + id + " was not found");
    }

    /**
     * The spans of a response as a table.
     *
     * @throws CommandFailedException if there are none, or more than this process can show
     */
    static SpanTable table(String id, ServedTraces trace, Notices notices)
            throws CommandFailedException {
        int spans = trace.columns().spanCount;
        if (spans == 0) {
            throw notFound(id, notices);
        }
        if (spans > Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_SPAN) {
            throw TooLargeException.forHeap("a trace of " + Quantity.count(spans, "span"));
        }
        return new SpanTable(trace.columns());
    }

    /**
     * The id for an argument; see {@link LastRequest}.
     *
     * @throws CommandFailedException if the server fails, or has no request
     */
    public static String idOf(String argument, TempoApi api, Notices notices)
            throws CommandFailedException {
        if (!argument.equals(LAST)) {
            return argument;
        }
        long end = Instant.now().plus(LastRequest.LOOKS_AHEAD).getEpochSecond();
        for (String query : LastRequest.QUERIES) {
            Optional<String> id = LastRequest.in(search(query, end, api, notices));
            if (id.isPresent()) {
                return id.get();
            }
        }
        throw notices.notFound(LastRequest.NOT_FOUND);
    }

    private static JsonNode search(String query, long end, TempoApi api, Notices notices)
            throws CommandFailedException {
        long start = Math.max(1, end - LastRequest.LOOKS_BACK.toSeconds());
        ApiRequest request =
                new ApiRequest("api", "search")
                        .with("q", query)
                        .with(new TimeRange(start, end))
                        .with("limit", LastRequest.CANDIDATES);
        TempoApi.Answer answer = api.get(request);
        notices.report(answer.announced());
        return answer.json();
    }

    /** The id of the newest trace that a query finds in the day before a unix second. */
    static Optional<String> newest(
            String query, long end, Predicate<JsonNode> wanted, TempoApi api, Notices notices)
            throws CommandFailedException {
        return Streams.stream(search(DetailsHint.addedTo(query), end, api, notices).path("traces"))
                .filter(wanted)
                .map(trace -> trace.path("traceID").asText())
                .findFirst();
    }
}
