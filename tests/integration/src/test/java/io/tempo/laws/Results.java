package io.tempo.laws;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/** Turns responses into maps that have no order of spans and no statistics, and compares them. */
final class Results {

    private Results() {}

    /** By trace ID: all that a search shows of the trace. */
    static Map<String, Object> traces(JsonNode response) {
        Map<String, Object> traces = new TreeMap<>();
        for (JsonNode trace : response.path("traces")) {
            traces.put(
                    trace.path("traceID").asText(),
                    List.of(
                            trace.path("rootServiceName").asText(),
                            trace.path("rootTraceName").asText(),
                            trace.path("durationMs").asText(),
                            trace.path("serviceStats"),
                            trace.path("spanSets")
                                    .valueStream()
                                    .map(Results::spanSet)
                                    .sorted()
                                    .toList()));
        }
        return traces;
    }

    private static String spanSet(JsonNode set) {
        return attributes(set)
                + set.path("spans")
                        .valueStream()
                        .map(span ->
                                span.path("spanID").asText() + span.path("name") + attributes(span))
                        .sorted()
                        .toList();
    }

    /** Without the numbers of the tree, which depend on the order of siblings. */
    private static String attributes(JsonNode owner) {
        return owner.path("attributes")
                .valueStream()
                .filter(one -> !one.path("key").asText().startsWith("nestedSet"))
                .toList()
                .toString();
    }

    /** By trace ID: the IDs of the matched spans. */
    static Map<String, Object> spans(JsonNode response) {
        Map<String, Object> traces = new TreeMap<>();
        for (JsonNode trace : response.path("traces")) {
            traces.put(
                    trace.path("traceID").asText(),
                    new TreeSet<>(trace.path("spanSets").findValuesAsText("spanID")));
        }
        return traces;
    }

    /** By labels and time: the values of an instant or a range query. */
    static Map<String, Object> samples(JsonNode response) {
        Map<String, Object> samples = new TreeMap<>();
        for (JsonNode series : response.path("series")) {
            for (JsonNode sample :
                    series.has("samples") ? series.get("samples") : List.of(series)) {
                samples.put(
                        series.path("labels") + " " + sample.path("timestampMs").asText(),
                        sample.path("value").asDouble());
            }
        }
        return samples;
    }

    /** The values of a tag, as keys. */
    static Map<String, Object> tagValues(JsonNode response) {
        return Maps.toMap(
                response.path("tagValues").valueStream().map(JsonNode::toString).toList(),
                _ -> true);
    }

    /** Describes one entry in which two results differ by more than rounding. */
    static Optional<String> difference(Map<String, Object> a, Map<String, Object> b) {
        return Sets.union(a.keySet(), b.keySet()).stream()
                .filter(key -> !areClose(a.get(key), b.get(key)))
                .findFirst()
                .map(key -> "%s is%n    %s and%n    %s".formatted(key, a.get(key), b.get(key)));
    }

    private static boolean areClose(Object a, Object b) {
        return Objects.equals(a, b)
                || (a instanceof Double x
                        && b instanceof Double y
                        && Math.abs(x - y) <= 1e-9 * Math.max(1, Math.abs(x)));
    }
}
