package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.querier.api.mcp.ResponseTruncator;
import io.tempo.querier.api.response.LlmFormat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Shortens a trace in {@link LlmFormat} to its most informative spans. It keeps the spans that the
 * caller names, then the failed ones, then the longest, each with its ancestors.
 */
final class TraceShortener {

    /**
     * Long texts of all spans together get about this share of the answer, but at least so much.
     */
    private static final int TEXT_SHARE = 2;

    private static final int MIN_TEXT_LENGTH = 400;

    /** Spans that are chosen because they failed get this share of the answer. */
    private static final int FAILED_SHARE = 2;

    private final List<Placed> spans = new ArrayList<>();
    private final Map<String, Placed> byId = new HashMap<>();
    private final Set<JsonNode> kept = Collections.newSetFromMap(new IdentityHashMap<>());
    private int room;
    private int cutTexts;

    private record Placed(JsonNode span, JsonNode scope, JsonNode service) {}

    private TraceShortener(JsonNode services) {
        for (JsonNode service : services) {
            for (JsonNode scope : service.path("scopes")) {
                for (JsonNode span : scope.path("spans")) {
                    spans.add(new Placed(span, scope, service));
                    byId.put(span.path("spanId").asText(), spans.getLast());
                }
            }
        }
    }

    /**
     * Shortens an answer in place if it is too large, and says so in its field {@code omitted}.
     *
     * @param first the ids of the spans that matter most
     */
    static void shorten(ObjectNode answer, List<String> first, int maxBytes) {
        if (!(answer.at("/trace/services") instanceof ArrayNode services)) {
            return;
        }
        TraceShortener trace = new TraceShortener(services);
        if (trace.fits(answer, maxBytes)) {
            return;
        }
        int all = trace.spans.size();
        int textLength = Math.max(MIN_TEXT_LENGTH, maxBytes / TEXT_SHARE / all);
        ObjectNode parent = (ObjectNode) answer.get("trace");
        parent.remove("services");
        trace.room = maxBytes - ResponseTruncator.sizeOf(answer) - 100;
        parent.set("services", services);
        int left = all - trace.choose(first, textLength);
        trace.prune(services);
        List<String> omitted = new ArrayList<>();
        if (left > 0) {
            omitted.add(left + " of " + all + " spans (failed and long ones were kept first)");
        }
        if (trace.cutTexts > 0) {
            omitted.add("the ends of texts with more than " + textLength + " characters");
        }
        if (!omitted.isEmpty()) {
            answer.put("omitted", String.join("; ", omitted));
        }
    }

    /**
     * Returns whether a response fits the limit. A trace that clearly has too many spans is not
     * serialized.
     */
    private boolean fits(ObjectNode answer, int maxBytes) {
        return spans.size() < maxBytes / 100 && ResponseTruncator.sizeOf(answer) <= maxBytes;
    }

    /** Returns how many spans are kept. */
    private int choose(List<String> first, int textLength) {
        int forOthers = room / FAILED_SHARE;
        first.stream().filter(byId::containsKey).forEach(id -> keep(byId.get(id), textLength));
        spans.sort(Comparator.comparingDouble(one -> -one.span().path("durationMs").asDouble()));
        spans.stream()
                .filter(one -> one.span().at("/status/code").asText().equals("STATUS_CODE_ERROR"))
                .takeWhile(_ -> room > forOthers)
                .forEachOrdered(one -> keep(one, textLength));
        for (Placed one : spans) {
            if (!keep(one, textLength)) {
                break;
            }
        }
        return (int) spans.stream().filter(one -> kept.contains(one.span())).count();
    }

    /** Keeps a span, and its ancestors as far as there is room; false if there was too little. */
    private boolean keep(Placed span, int textLength) {
        Placed next = span;
        while (next != null && !kept.contains(next.span())) {
            cutTexts(next.span(), textLength);
            int size = ResponseTruncator.sizeOf(next.span()) + 1;
            if (!kept.contains(next.scope())) {
                size += sizeWithout(next.scope(), "spans");
            }
            if (!kept.contains(next.service())) {
                cutTexts(next.service().path("resource"), textLength);
                size += sizeWithout(next.service(), "scopes");
            }
            // A first span that is too large by itself is shortened by the general limit.
            if (size > room && !kept.isEmpty()) {
                return false;
            }
            room -= size;
            kept.addAll(List.of(next.span(), next.scope(), next.service()));
            next = byId.get(next.span().path("parentSpanId").asText());
        }
        return true;
    }

    private static int sizeWithout(JsonNode object, String list) {
        ObjectNode empty = ((ObjectNode) object).objectNode().setAll((ObjectNode) object);
        empty.putArray(list);
        return ResponseTruncator.sizeOf(empty) + 1;
    }

    private void cutTexts(JsonNode value, int length) {
        for (Map.Entry<String, JsonNode> field : value.properties()) {
            if (field.getValue().isTextual()
                    && field.getValue().textValue().length() > length + 1) {
                field.setValue(ResponseTruncator.beginning(field.getValue().textValue(), length));
                cutTexts++;
            }
        }
        value.forEach(part -> cutTexts(part, length));
    }

    private void prune(ArrayNode services) {
        services.removeIf(service -> !kept.contains(service));
        for (JsonNode service : services) {
            ((ArrayNode) service.get("scopes")).removeIf(scope -> !kept.contains(scope));
            for (JsonNode scope : service.get("scopes")) {
                ((ArrayNode) scope.get("spans")).removeIf(span -> !kept.contains(span));
            }
        }
    }
}
