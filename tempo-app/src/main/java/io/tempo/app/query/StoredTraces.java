package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApi;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.querier.api.diff.TraceOperations;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/** Finds the traces that a command line names, and reads their spans. */
final class StoredTraces {

    /** In place of an id: the newest request. */
    static final String LAST = "last";

    private static final Duration LOOKS_BACK = Duration.ofDays(1);
    private static final int CANDIDATES = 100;

    private StoredTraces() {}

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

    /**
     * The id for an argument. Background work, such as a lone connection, is not the last trace.
     */
    static String idOf(String argument, TempoApi api) throws CommandFailedException {
        if (!argument.equals(LAST)) {
            return argument;
        }
        // An application's clock may be a little ahead.
        long end = Instant.now().plusSeconds(60).getEpochSecond();
        return newest("{ }", end, trace -> !trace.at("/request/background").asBoolean(), api)
                .orElseThrow(
                        () ->
                                new CommandFailedException(
                                        "there is no request among the newest %d traces of the last day"
                                                .formatted(CANDIDATES)));
    }

    /** The id of the newest trace that a query finds in the day before a unix second. */
    static Optional<String> newest(String query, long end, Predicate<JsonNode> wanted, TempoApi api)
            throws CommandFailedException {
        ApiRequest request =
                new ApiRequest("api", "search")
                        .with("q", DetailsHint.addedTo(query))
                        .with(new TimeRange(Math.max(1, end - LOOKS_BACK.toSeconds()), end))
                        .with("limit", CANDIDATES);
        return Streams.stream(api.get(request).json().path("traces"))
                .filter(wanted)
                .map(trace -> trace.path("traceID").asText())
                .findFirst();
    }

    /** The operations of a trace in the JSON form of {@code tempopb.Trace}. */
    static TraceOperations operationsOf(JsonNode trace) throws CommandFailedException {
        try {
            byte[] encoded = OtlpJson.toProtobuf(trace.toString().getBytes(StandardCharsets.UTF_8));
            return new TraceOperations(TracesData.parseFrom(encoded).getResourceSpansList());
        } catch (OtlpException | InvalidProtocolBufferException e) {
            throw new CommandFailedException(
                    "the server's trace is malformed: " + Cells.clean(e.getMessage()));
        }
    }
}
