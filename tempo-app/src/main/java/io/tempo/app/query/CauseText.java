package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.terminal.Cells;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.querier.frontend.TraceColumns;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The line that names the cause of a failed trace. */
final class CauseText {

    private CauseText() {}

    static String of(String service, String name, String exceptionType, String message) {
        return Cells.clean(
                Stream.of("cause", (service + " " + name).strip(), exceptionType, message)
                        .filter(part -> !part.isEmpty())
                        .collect(Collectors.joining(": ")));
    }

    /** For a trace in the JSON form of {@code tempopb.Trace}; empty if none of its spans failed. */
    static Optional<String> of(JsonNode trace) throws OtlpException {
        return TraceColumns.causeOf(
                        OtlpJson.toProtobuf(trace.toString().getBytes(StandardCharsets.UTF_8)))
                .map(
                        c ->
                                of(
                                        c.getServiceName(),
                                        c.getName(),
                                        c.getExceptionType(),
                                        c.getMessage()));
    }
}
