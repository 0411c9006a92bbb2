package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.Quantity;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.tempopb.TraceCause;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the line that names the root cause of a failed trace, or the first error of any other
 * trace.
 */
final class RootCauseText {

    private RootCauseText() {}

    /** Formats the line for a trace in a search response; empty if it has no errors. */
    static Optional<String> ofMatch(JsonNode trace) {
        return line(
                trace.path("outcome").asText("handled"),
                trace.at("/cause/uncertain").asBoolean(),
                error(trace.path("cause")),
                error(trace.path("otherErrors").path(0)),
                trace.path("otherErrorCount").asInt());
    }

    /**
     * Formats the lines for a whole trace, including the errors above the root cause; empty if it
     * has no errors.
     */
    static List<String> of(TraceDetails details) {
        Optional<String> line =
                line(
                        details.outcome().word(),
                        details.cause().filter(TraceCause::getUncertain).isPresent(),
                        details.cause().map(RootCauseText::error),
                        details.otherErrors().stream().findFirst().map(RootCauseText::error),
                        details.otherErrorCount());
        Stream<String> above =
                details.cause().stream()
                        .flatMap(cause -> cause.getChainList().reversed().stream().skip(1))
                        .map(link -> "  led to: " + Cells.clean(error(link)));
        return Stream.concat(line.stream(), above).toList();
    }

    /** Describes an error, with its type's package removed; any part may be "". */
    static String error(
            String service,
            String name,
            String type,
            String message,
            String peer,
            String waitingFor) {
        String operation = (service + " " + name).strip();
        return Stream.of(
                                message.contains(peer) ? operation : operation + " to " + peer,
                                // Without its package, so that the message fits on the line.
                                type.replaceFirst("^[\\w.]+\\.(?=[A-Z])", ""),
                                message)
                        .filter(part -> !part.isEmpty())
                        .collect(Collectors.joining(": "))
                + (waitingFor.isEmpty() ? "" : ", while waiting for " + waitingFor);
    }

    private static Optional<String> line(
            String outcome,
            boolean uncertain,
            Optional<String> cause,
            Optional<String> other,
            int others) {
        String label =
                outcome.matches("refused|cancelled|background")
                        ? outcome
                        : uncertain ? "probable cause" : "cause";
        return cause.map(text -> label + ": " + text + more(others))
                .or(() -> other.map(text -> outcome + ": " + text + more(others - 1)))
                .map(Cells::clean);
    }

    private static String more(int errors) {
        return errors <= 0 ? "" : " (and " + Quantity.count(errors, "other error") + ")";
    }

    private static String error(TraceCause error) {
        return error(
                error.getServiceName(),
                error.getName(),
                error.getExceptionType(),
                error.getMessage(),
                error.getPeer(),
                error.getWaitingFor());
    }

    private static Optional<String> error(JsonNode error) {
        return error.isObject()
                ? Optional.of(
                        error(
                                error.path("serviceName").asText(),
                                error.path("name").asText(),
                                error.path("exceptionType").asText(),
                                error.path("message").asText(),
                                error.path("peer").asText(),
                                error.path("waitingFor").asText()))
                : Optional.empty();
    }
}
