package io.tempo.querier.api.response;

import com.google.protobuf.MessageOrBuilder;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.tempopb.Sample;
import io.tempo.core.tempopb.ServiceStats;
import io.tempo.core.tempopb.Span;
import io.tempo.core.tempopb.SpanSet;
import io.tempo.core.tempopb.TimeSeries;
import io.tempo.core.tempopb.TraceSearchMetadata;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Writes the messages that answers have thousands of, as {@link ProtoJson} would, without asking
 * their descriptors. By descriptors a trace takes about three times the CPU, and series twice.
 * Stateless.
 */
final class FrequentMessages {

    private FrequentMessages() {}

    /** Writes a message if it is of a kind that is known here. */
    static boolean write(StringBuilder out, MessageOrBuilder message) {
        switch (message) {
            case Sample sample -> sample(out, sample);
            case KeyValue attribute -> attribute(out, attribute);
            case TimeSeries series -> series(out, series);
            case TraceSearchMetadata trace -> trace(out, trace);
            default -> {
                return false;
            }
        }
        return true;
    }

    private static void sample(StringBuilder out, Sample sample) {
        long millis = sample.getTimestampMs();
        if (millis == 0) {
            ProtoJson.anyMessage(out, sample);
            return;
        }
        // Most of an answer is samples: each in as few steps as can be.
        out.append("{\"timestampMs\":\"").append(millis);
        if (Double.doubleToRawLongBits(sample.getValue()) == 0) {
            out.append("\"}");
        } else {
            JsonText.number(out.append("\",\"value\":"), sample.getValue());
            out.append('}');
        }
    }

    private static void series(StringBuilder out, TimeSeries series) {
        out.append('{');
        list(out, "labels", series.getLabelsList(), FrequentMessages::attribute);
        if (series.getSamplesCount() > 0) {
            name(out, "samples").append('[');
            for (Sample sample : series.getSamplesList()) {
                sample(JsonText.next(out), sample);
            }
            out.append(']');
        }
        list(out, "exemplars", series.getExemplarsList(), ProtoJson::anyMessage);
        if (Double.doubleToRawLongBits(series.getOverall()) != 0) {
            JsonText.number(name(out, "overall"), series.getOverall());
        }
        out.append('}');
    }

    private static void trace(StringBuilder out, TraceSearchMetadata trace) {
        out.append('{');
        text(out, "traceID", trace.getTraceID());
        text(out, "rootServiceName", trace.getRootServiceName());
        text(out, "rootTraceName", trace.getRootTraceName());
        unsigned(out, "startTimeUnixNano", trace.getStartTimeUnixNano());
        small(out, "durationMs", trace.getDurationMs());
        if (trace.hasSpanSet()) {
            spanSet(name(out, "spanSet"), trace.getSpanSet());
        }
        list(out, "spanSets", trace.getSpanSetsList(), FrequentMessages::spanSet);
        if (trace.getServiceStatsCount() > 0) {
            services(name(out, "serviceStats"), trace.getServiceStatsMap());
        }
        if (trace.hasCause()) {
            ProtoJson.anyMessage(name(out, "cause"), trace.getCause());
        }
        unsigned(out, "durationNanos", trace.getDurationNanos());
        list(out, "otherErrors", trace.getOtherErrorsList(), ProtoJson::anyMessage);
        small(out, "otherErrorCount", trace.getOtherErrorCount());
        small(out, "rootStatusCode", trace.getRootStatusCode());
        list(out, "calls", trace.getCallsList(), ProtoJson::anyMessage);
        text(out, "outcome", trace.getOutcome());
        if (trace.hasRequest()) {
            ProtoJson.anyMessage(name(out, "request"), trace.getRequest());
        }
        out.append('}');
    }

    private static <T> void list(
            StringBuilder out, String name, List<T> items, BiConsumer<StringBuilder, T> writer) {
        if (!items.isEmpty()) {
            name(out, name).append('[');
            for (T item : items) {
                writer.accept(JsonText.next(out), item);
            }
            out.append(']');
        }
    }

    private static void services(StringBuilder out, Map<String, ServiceStats> services) {
        out.append('{');
        for (Map.Entry<String, ServiceStats> service : new TreeMap<>(services).entrySet()) {
            JsonText.text(JsonText.next(out), service.getKey());
            out.append(":{");
            small(out, "spanCount", service.getValue().getSpanCount());
            small(out, "errorCount", service.getValue().getErrorCount());
            out.append('}');
        }
        out.append('}');
    }

    private static void spanSet(StringBuilder out, SpanSet set) {
        out.append('{');
        list(out, "spans", set.getSpansList(), FrequentMessages::span);
        small(out, "matched", set.getMatched());
        list(out, "attributes", set.getAttributesList(), FrequentMessages::attribute);
        out.append('}');
    }

    private static void span(StringBuilder out, Span span) {
        out.append('{');
        text(out, "spanID", span.getSpanID());
        text(out, "name", span.getName());
        unsigned(out, "startTimeUnixNano", span.getStartTimeUnixNano());
        unsigned(out, "durationNanos", span.getDurationNanos());
        list(out, "attributes", span.getAttributesList(), FrequentMessages::attribute);
        out.append('}');
    }

    private static void attribute(StringBuilder out, KeyValue attribute) {
        if (attribute.getKeyStrindex() != 0) {
            ProtoJson.anyMessage(out, attribute);
            return;
        }
        out.append('{');
        text(out, "key", attribute.getKey());
        if (attribute.hasValue()) {
            value(name(out, "value"), attribute.getValue());
        }
        out.append('}');
    }

    private static void value(StringBuilder out, AnyValue value) {
        switch (value.getValueCase()) {
            case STRING_VALUE -> {
                out.append("{\"stringValue\":");
                JsonText.text(out, value.getStringValue());
                out.append('}');
            }
            case INT_VALUE ->
                    out.append("{\"intValue\":\"").append(value.getIntValue()).append("\"}");
            case BOOL_VALUE ->
                    out.append("{\"boolValue\":").append(value.getBoolValue()).append('}');
            case DOUBLE_VALUE -> {
                out.append("{\"doubleValue\":");
                JsonText.number(out, value.getDoubleValue());
                out.append('}');
            }
            case ARRAY_VALUE, KVLIST_VALUE, BYTES_VALUE, STRING_VALUE_STRINDEX, VALUE_NOT_SET ->
                    ProtoJson.anyMessage(out, value);
        }
    }

    // ---- fields; zero values are left out ----

    /** The name of a field, which needs no escapes; not for keys of maps. */
    private static StringBuilder name(StringBuilder out, String name) {
        return JsonText.next(out).append('"').append(name).append("\":");
    }

    private static void text(StringBuilder out, String name, String value) {
        if (!value.isEmpty()) {
            JsonText.text(name(out, name), value);
        }
    }

    private static void small(StringBuilder out, String name, int value) {
        if (value != 0) {
            name(out, name).append(Integer.toUnsignedLong(value));
        }
    }

    private static void unsigned(StringBuilder out, String name, long value) {
        if (value != 0) {
            name(out, name).append('"').append(Long.toUnsignedString(value)).append('"');
        }
    }
}
