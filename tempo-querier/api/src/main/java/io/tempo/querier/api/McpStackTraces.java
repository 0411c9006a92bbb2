package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.LogRecordFormat;
import io.tempo.querier.frontend.context.Caller;

import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adds the first frames of a stack trace to each error group in the response of an MCP tool. The
 * frames come from the group's newest example that has any.
 */
final class McpStackTraces {

    /** The error groups in a list that get a stack trace. Each costs the lookup of a trace. */
    private static final int LISTED_GROUPS = 3;

    private static final int LINES_IN_LIST = 4;
    private static final int LINES_OF_ONE_GROUP = 12;
    private static final int LINE_LENGTH = 160;
    private static final int DISTINCT_TOPS = 5;
    private static final String CAUSED_BY = "\nCaused by: ";
    private static final Pattern PYTHON = Pattern.compile(" *+(?:\\+ Exception Group )?Traceback");

    /** The borders that Python draws around a group of exceptions, and its marks below code. */
    private static final Pattern PYTHON_ART =
            Pattern.compile("^[ |]*+(?:[~^]++$|\\+-[-+ .\\d]*+$|\\+ (?=Exception Group))?");

    private static final Pattern FRAME = Pattern.compile("^(?:at|File) |\\.go:\\d");

    private final TraceApi traces;

    McpStackTraces(TraceApi traces) {
        this.traces = traces;
    }

    /**
     * Adds {@code stackTrace} to the {@code group} of an answer, or to its first {@code groups},
     * and shortens its {@code stackTraces}.
     */
    void addTo(ObjectNode answer, Caller caller) throws InterruptedException {
        boolean isOne = answer.has("group");
        Iterable<JsonNode> groups = isOne ? List.of(answer.get("group")) : answer.path("groups");
        for (JsonNode group : Iterables.limit(groups, LISTED_GROUPS)) {
            try {
                stackTraceOf(group, caller)
                        .or(() -> Optional.ofNullable(answer.at("/stackTraces/0/text").textValue()))
                        .map(text -> top(text, isOne ? LINES_OF_ONE_GROUP : LINES_IN_LIST))
                        .ifPresent(text -> ((ObjectNode) group).put("stackTrace", text));
            } catch (ApiException e) {
                answer.withArrayProperty("warnings")
                        .add("A stack trace could not be read: " + e.getMessage());
            }
        }
        shorten(answer);
    }

    /** Keeps the tops of {@code stackTraces}, and none if these only repeat {@code stackTrace}. */
    static void shorten(ObjectNode answer) {
        Map<List<String>, ObjectNode> byFrames = new LinkedHashMap<>();
        for (JsonNode one : answer.path("stackTraces")) {
            String top = top(one.path("text").asText(), LINES_OF_ONE_GROUP);
            byFrames.merge(
                    top.lines().filter(FRAME.asPredicate()).toList(),
                    ((ObjectNode) one).put("text", top),
                    (a, b) -> a.put("traces", a.path("traces").asInt() + b.path("traces").asInt()));
        }
        answer.remove("stackTraces");
        if (byFrames.size() > 1) {
            byFrames.values().stream()
                    .limit(DISTINCT_TOPS)
                    .forEach(answer.putArray("stackTraces")::add);
            answer.put("omittedStackTraces", Math.max(0, byFrames.size() - DISTINCT_TOPS));
        }
    }

    private Optional<String> stackTraceOf(JsonNode group, Caller caller)
            throws ApiException, InterruptedException {
        for (JsonNode example : group.path("examples")) {
            Optional<String> found = stackTraceOf(group, example, caller);
            // Most errors without an exception type have no stack trace in any example.
            if (found.isPresent() || group.path("exceptionType").asText().isEmpty()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the stack trace of the example's span, or else that of the same exception in a log
     * record.
     */
    private Optional<String> stackTraceOf(JsonNode group, JsonNode example, Caller caller)
            throws ApiException, InterruptedException {
        String spanId = example.path("spanID").asText();
        List<Span> spans =
                traces
                        .v2(
                                example.path("traceID").asText(),
                                LogRecordFormat.AS_STORED,
                                caller.auxiliary())
                        .getTrace()
                        .getResourceSpansList()
                        .stream()
                        .flatMap(resource -> resource.getScopeSpansList().stream())
                        .flatMap(scope -> scope.getSpansList().stream())
                        .toList();
        Stream<List<KeyValue>> own =
                spans.stream()
                        .filter(span ->
                                HexFormat.of()
                                        .formatHex(span.getSpanId().toByteArray())
                                        .equals(spanId))
                        .flatMap(McpStackTraces::attributesOf);
        Stream<List<KeyValue>> logged =
                spans.stream()
                        .filter(span -> span.getName().equals(LogRecordSpans.SPAN_NAME))
                        .flatMap(McpStackTraces::attributesOf)
                        .filter(attributes -> isExceptionOf(group, attributes));
        return Stream.concat(own, logged)
                .map(attributes -> KeyValues.text(attributes, "exception.stacktrace"))
                .filter(text -> !text.isBlank())
                .findFirst();
    }

    private static Stream<List<KeyValue>> attributesOf(Span span) {
        return Stream.concat(
                Stream.of(span.getAttributesList()),
                span.getEventsList().stream().map(Span.Event::getAttributesList));
    }

    /**
     * The message of an example may be cut, and then ends with an ellipsis. A group that has a
     * message omits a type that is only a number.
     */
    static boolean isExceptionOf(JsonNode group, List<KeyValue> event) {
        String message = group.at("/examples/0/message").asText().replaceFirst("…$", "");
        String groupType = group.path("exceptionType").asText();
        String type = KeyValues.text(event, "exception.type");
        boolean hasType =
                groupType.isEmpty()
                        ? !message.isEmpty() && type.chars().allMatch(Character::isDigit)
                        : type.equals(groupType);
        return hasType && KeyValues.text(event, "exception.message").startsWith(message);
    }

    /**
     * The innermost calls, which Python prints last, and Java below the last cause. An ellipsis
     * stands for the others.
     */
    static String top(String stackTrace, int most) {
        boolean isPython = PYTHON.matcher(stackTrace).lookingAt();
        List<String> lines =
                stackTrace
                        .substring(isPython ? 0 : stackTrace.lastIndexOf(CAUSED_BY) + 1)
                        .lines()
                        .map(line -> isPython ? PYTHON_ART.matcher(line).replaceFirst("") : line)
                        .map(String::strip)
                        .filter(line -> !line.isEmpty())
                        .toList();
        Stream<String> kept =
                lines.size() <= most
                        ? lines.stream()
                        : isPython
                                ? Stream.concat(
                                        Stream.of("…"), lines.stream().skip(lines.size() - most))
                                : Stream.concat(lines.stream().limit(most), Stream.of("…"));
        return kept.map(line -> Ascii.truncate(line, LINE_LENGTH, "…"))
                .collect(Collectors.joining("\n"));
    }
}
