package io.tempo.core.otlp;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Joins spans with the same id and kind that are parts of one span, as Zipkin's clients report
 * them: the start first, for example, and the duration and more tags later. Spans that contradict
 * each other stay apart, so no value is lost.
 */
final class PartialSpanMerger {

    /** Zipkin's mark of a part that came without a time. */
    private static final String ABSENT_START = "otel.zipkin.absentField.startTime";

    /**
     * The most spans of one ID and kind that a later one is compared with, which keeps the cost
     * linear.
     */
    private static final int MAX_COMPARED = 16;

    /** The position of a span's first part. */
    private record Place(Resource resource, ScopeSpans.Builder scope, int index) {}

    private PartialSpanMerger() {}

    /** Joins the parts in a trace that have equal resources; removes groups that become empty. */
    static void join(List<ResourceSpans.Builder> resources) {
        Map<SpanKey, List<Place>> places = new HashMap<>();
        for (ResourceSpans.Builder resource : resources) {
            for (ScopeSpans.Builder scope : resource.getScopeSpansBuilderList()) {
                List<Span> spans = List.copyOf(scope.getSpansList());
                scope.clearSpans();
                for (Span span : spans) {
                    Place here = new Place(resource.getResource(), scope, scope.getSpansCount());
                    List<Place> earlier =
                            places.computeIfAbsent(SpanKey.of(span), key -> new ArrayList<>(1));
                    if (!joinInto(earlier, here.resource, span)) {
                        scope.addSpans(span);
                        if (earlier.size() < MAX_COMPARED) {
                            earlier.add(here);
                        }
                    }
                }
            }
        }
        for (ResourceSpans.Builder resource : resources) {
            List<ScopeSpans> scopes = new ArrayList<>(resource.getScopeSpansList());
            scopes.removeIf(scope -> scope.getSpansCount() == 0);
            resource.clearScopeSpans().addAllScopeSpans(scopes);
        }
        resources.removeIf(resource -> resource.getScopeSpansCount() == 0);
    }

    /** Adds a span to the first earlier one that it fits; returns whether there was one. */
    private static boolean joinInto(List<Place> earlier, Resource resource, Span span) {
        for (Place place : earlier) {
            Optional<Span> whole =
                    areEqual(place.resource, resource)
                            ? join(place.scope.getSpans(place.index), span)
                            : Optional.empty();
            if (whole.isPresent()) {
                place.scope.setSpans(place.index, whole.get());
                return true;
            }
        }
        return false;
    }

    private static boolean areEqual(Resource a, Resource b) {
        return Set.copyOf(a.getAttributesList()).equals(Set.copyOf(b.getAttributesList()));
    }

    /** Whether a span has nothing that an earlier one with the same id and kind lacks. */
    static boolean repeats(Span first, Span later) {
        return first.equals(later) || join(first, later).filter(first::equals).isPresent();
    }

    /** Merges two parts into one span; empty if they contradict each other. */
    private static Optional<Span> join(Span a, Span b) {
        if (conflict(a.getName(), b.getName(), "")
                || conflict(a.getParentSpanId(), b.getParentSpanId(), ByteString.EMPTY)
                || conflict(a.getTraceState(), b.getTraceState(), "")
                || conflict(a.getStatus(), b.getStatus(), Status.getDefaultInstance())
                || conflict(a.getAttributesList(), b.getAttributesList())) {
            return Optional.empty();
        }
        Span.Builder whole = a.toBuilder();
        // Merging takes the fields that are set in the second part.
        whole.mergeFrom(b.toBuilder().clearAttributes().clearEvents().clearLinks().build());
        whole.addAllAttributes(missing(a.getAttributesList(), b.getAttributesList()))
                .addAllEvents(missingEvents(a, b))
                .addAllLinks(missing(a.getLinksList(), b.getLinksList()));
        boolean timedA = a.getStartTimeUnixNano() != 0;
        boolean timedB = b.getStartTimeUnixNano() != 0;
        if (timedA == timedB) {
            whole.setStartTimeUnixNano(Math.min(a.getStartTimeUnixNano(), b.getStartTimeUnixNano()))
                    .setEndTimeUnixNano(Math.max(a.getEndTimeUnixNano(), b.getEndTimeUnixNano()));
        } else {
            // A part without a start has its duration as its end.
            Span timed = timedA ? a : b;
            long end = timed.getStartTimeUnixNano() + (timedA ? b : a).getEndTimeUnixNano();
            whole.setEndTimeUnixNano(Math.max(end, timed.getEndTimeUnixNano()));
            List<KeyValue> attributes = new ArrayList<>(whole.getAttributesList());
            attributes.removeIf(attribute -> attribute.getKey().equals(ABSENT_START));
            whole.clearAttributes().addAllAttributes(attributes);
        }
        return Optional.of(whole.build());
    }

    private static <T> boolean conflict(T a, T b, T unset) {
        return !a.equals(b) && !a.equals(unset) && !b.equals(unset);
    }

    private static boolean conflict(List<KeyValue> a, List<KeyValue> b) {
        Set<String> keys = new HashSet<>();
        a.forEach(attribute -> keys.add(attribute.getKey()));
        return missing(a, b).stream().anyMatch(attribute -> keys.contains(attribute.getKey()));
    }

    private static <T> List<T> missing(List<T> present, List<T> offered) {
        Set<T> known = new HashSet<>(present);
        return offered.stream().filter(element -> !known.contains(element)).toList();
    }

    /** Blocks may return the attributes of an event in another order than recent data does. */
    private static List<Span.Event> missingEvents(Span a, Span b) {
        Set<Object> known = new HashSet<>();
        a.getEventsList().forEach(event -> known.add(identity(event)));
        return b.getEventsList().stream().filter(e -> !known.contains(identity(e))).toList();
    }

    private static Object identity(Span.Event event) {
        return List.of(
                event.getTimeUnixNano(), event.getName(), Set.copyOf(event.getAttributesList()));
    }
}
