package io.tempo.core.otlp;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.LogRecordSpans;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns stored {@linkplain LogRecordSpans log records} into events of the spans that logged them.
 * Thread-safe.
 */
public final class LogRecordEvents {

    private static final ByteString NAME = ByteString.copyFromUtf8(LogRecordSpans.SPAN_NAME);

    private record Id(ByteString trace, ByteString span) {

        static Id of(Span span) {
            return new Id(span.getTraceId(), span.getSpanId());
        }

        static Id ofParent(Span span) {
            return new Id(span.getTraceId(), span.getParentSpanId());
        }
    }

    private LogRecordEvents() {}

    /** Whether any of the spans is a stored record. */
    public static boolean hasRecords(TracesData traces) {
        return spans(traces).anyMatch(LogRecordEvents::isRecord);
    }

    /**
     * Appends the event of each record to those of its span, the earliest first.
     *
     * @param stays whether a record whose span is absent stays in its stored form
     */
    public static TracesData attach(TracesData traces, Predicate<Span> stays) {
        if (!hasRecords(traces)) {
            return traces;
        }
        Map<Id, List<Span.Event>> events = new HashMap<>();
        spans(traces)
                .filter(LogRecordEvents::isRecord)
                .sorted(Comparator.comparing(Span::getStartTimeUnixNano, Long::compareUnsigned))
                .forEach(record ->
                        events.computeIfAbsent(Id.ofParent(record), _ -> new ArrayList<>())
                                .addAll(
                                        Lists.transform(
                                                record.getEventsList(),
                                                LogRecordEvents::withSeverity)));
        Set<Id> owners =
                spans(traces)
                        .filter(span -> !isRecord(span))
                        .map(Id::of)
                        .filter(events::containsKey)
                        .collect(Collectors.toSet());
        return rewrite(
                traces,
                record -> !owners.contains(Id.ofParent(record)) && stays.test(record),
                span -> {
                    List<Span.Event> logged = events.remove(Id.of(span));
                    return logged == null ? span : span.toBuilder().addAllEvents(logged).build();
                });
    }

    /** The severity marks the event as a record; see {@link LogRecordSpans#isEvent}. */
    private static Span.Event withSeverity(Span.Event event) {
        if (event.getAttributesList().stream()
                .anyMatch(one -> one.getKey().equals(LogRecordSpans.SEVERITY))) {
            return event;
        }
        Span.Event.Builder marked = event.toBuilder();
        marked.addAttributesBuilder()
                .setKey(LogRecordSpans.SEVERITY)
                .getValueBuilder()
                .setIntValue(LogRecordSpans.ERROR_SEVERITY);
        return marked.build();
    }

    /** Removes the records that fail a test, and leaves the others in their stored form. */
    public static TracesData retain(TracesData traces, Predicate<Span> stays) {
        return hasRecords(traces) ? rewrite(traces, stays, span -> span) : traces;
    }

    private static TracesData rewrite(
            TracesData traces, Predicate<Span> keepsRecord, UnaryOperator<Span> ofSpan) {
        TracesData.Builder result = TracesData.newBuilder();
        for (ResourceSpans resource : traces.getResourceSpansList()) {
            ResourceSpans.Builder keptResource = resource.toBuilder().clearScopeSpans();
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                ScopeSpans.Builder kept = scope.toBuilder().clearSpans();
                for (Span span : scope.getSpansList()) {
                    if (!isRecord(span)) {
                        kept.addSpans(ofSpan.apply(span));
                    } else if (keepsRecord.test(span)) {
                        kept.addSpans(span);
                    }
                }
                if (kept.getSpansCount() > 0) {
                    keptResource.addScopeSpans(kept);
                }
            }
            if (keptResource.getScopeSpansCount() > 0) {
                result.addResourceSpans(keptResource);
            }
        }
        return result.build();
    }

    private static Stream<Span> spans(TracesData traces) {
        return traces.getResourceSpansList().stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream());
    }

    static boolean isRecord(Span span) {
        return span.getStatus().getCodeValue() == LogRecordSpans.STATUS
                && span.getNameBytes().equals(NAME);
    }
}
