package io.tempo.distributor.forward;

import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.ForwarderConfig;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.otlp.OtlpJsonWriter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Removes the spans and span events that match any of a forwarder's conditions. Thread-safe. */
final class ForwardFilter {

    private final List<Predicate<OttlContext>> spans;
    private final List<Predicate<OttlContext>> events;

    /**
     * @param key the configuration key, for errors
     * @throws IOException naming a condition that is wrong or not supported
     */
    ForwardFilter(String key, ForwarderConfig.Conditions config) throws IOException {
        spans = parse(key + ".span", config.span(), false);
        events = parse(key + ".spanevent", config.spanevent(), true);
    }

    private static List<Predicate<OttlContext>> parse(
            String key, List<String> texts, boolean ofEvents) throws IOException {
        List<Predicate<OttlContext>> conditions = new ArrayList<>();
        for (String text : texts) {
            try {
                conditions.add(OttlParser.parse(text, ofEvents));
            } catch (IllegalArgumentException e) {
                throw new IOException(key + ": " + e.getMessage() + " in: " + text, e);
            }
        }
        return conditions;
    }

    /** Filters an encoded request; the result is empty if no span is left. */
    byte[] apply(byte[] request) throws IOException {
        if (spans.isEmpty() && events.isEmpty()) {
            return request;
        }
        TracesData.Builder kept = TracesData.newBuilder();
        for (ResourceSpans resource : decode(request).getResourceSpansList()) {
            ResourceSpans.Builder keptResource = resource.toBuilder().clearScopeSpans();
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                ScopeSpans.Builder keptScope = filter(resource, scope);
                if (keptScope.getSpansCount() > 0) {
                    keptResource.addScopeSpans(keptScope);
                }
            }
            if (keptResource.getScopeSpansCount() > 0) {
                kept.addResourceSpans(keptResource);
            }
        }
        return kept.build().toByteArray();
    }

    private ScopeSpans.Builder filter(ResourceSpans resource, ScopeSpans scope) {
        ScopeSpans.Builder kept = scope.toBuilder().clearSpans();
        for (Span span : scope.getSpansList()) {
            OttlContext item =
                    new OttlContext(resource.getResource(), scope.getScope(), span, null);
            if (!matches(spans, item)) {
                kept.addSpansBuilder()
                        .mergeFrom(span)
                        .clearEvents()
                        .addAllEvents(
                                span.getEventsList().stream()
                                        .filter(event -> !matches(events, item.with(event)))
                                        .toList());
            }
        }
        return kept;
    }

    private static boolean matches(List<Predicate<OttlContext>> conditions, OttlContext item) {
        return conditions.stream().anyMatch(condition -> condition.test(item));
    }

    private static TracesData decode(byte[] request) throws IOException {
        try {
            return TracesData.parseFrom(request);
        } catch (InvalidProtocolBufferException notUtf8) {
            // The receivers accept such text; reading it as JSON repairs it.
            return TracesData.parseFrom(OtlpJson.toProtobuf(OtlpJsonWriter.toJson(request)));
        }
    }
}
