package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.frontend.Caller;

import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Gives groups of errors the top of the stack trace of their newest example. */
final class McpStackTraces {

    /** Each costs the lookup of a trace. */
    private static final int LISTED_GROUPS = 3;

    private static final int LINES_IN_LIST = 4;
    private static final int LINES_OF_ONE_GROUP = 12;
    private static final int LINE_LENGTH = 160;

    private final TraceApi traces;

    McpStackTraces(TraceApi traces) {
        this.traces = traces;
    }

    /**
     * Adds {@code stackTrace} to the {@code group} of an answer, or to its first {@code groups}.
     */
    void addTo(ObjectNode answer, Caller caller) throws InterruptedException {
        boolean isOne = answer.has("group");
        Iterable<JsonNode> groups = isOne ? List.of(answer.get("group")) : answer.path("groups");
        for (JsonNode group : Iterables.limit(groups, LISTED_GROUPS)) {
            try {
                stackTraceOf(group.at("/examples/0"), caller)
                        .map(text -> top(text, isOne ? LINES_OF_ONE_GROUP : LINES_IN_LIST))
                        .ifPresent(text -> ((ObjectNode) group).put("stackTrace", text));
            } catch (ApiException e) {
                answer.withArrayProperty("warnings")
                        .add("A stack trace could not be read: " + e.getMessage());
            }
        }
    }

    private Optional<String> stackTraceOf(JsonNode example, Caller caller)
            throws ApiException, InterruptedException {
        String spanId = example.path("spanID").asText();
        return traces
                .v2(example.path("traceID").asText(), Parameters.NONE, caller)
                .getTrace()
                .getResourceSpansList()
                .stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .filter(
                        span ->
                                HexFormat.of()
                                        .formatHex(span.getSpanId().toByteArray())
                                        .equals(spanId))
                .flatMap(
                        span ->
                                Stream.concat(
                                        Stream.of(span.getAttributesList()),
                                        span.getEventsList().stream()
                                                .map(Span.Event::getAttributesList)))
                .map(attributes -> KeyValues.text(attributes, "exception.stacktrace"))
                .filter(text -> !text.isBlank())
                .findFirst();
    }

    /** The innermost calls, which Python prints last. An ellipsis stands for the others. */
    static String top(String stackTrace, int most) {
        List<String> lines =
                stackTrace.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
        Stream<String> kept =
                lines.size() <= most
                        ? lines.stream()
                        : stackTrace.startsWith("Traceback")
                                ? Stream.concat(
                                        Stream.of("…"), lines.stream().skip(lines.size() - most))
                                : Stream.concat(lines.stream().limit(most), Stream.of("…"));
        return kept.map(line -> Ascii.truncate(line, LINE_LENGTH, "…"))
                .collect(Collectors.joining("\n"));
    }
}
