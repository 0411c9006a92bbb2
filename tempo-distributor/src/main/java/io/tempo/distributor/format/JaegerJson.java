package io.tempo.distributor.format;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.server.RequestException;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * Decodes one trace in the JSON that Jaeger's UI saves: {@code spans}, which refer to their process
 * by ID, and {@code processes}, in either order. Not thread-safe.
 */
final class JaegerJson {

    private final JsonFieldReader in;
    private final OtlpAssembler out;
    private final Map<String, OtlpAssembler.Group> processes = new HashMap<>();

    JaegerJson(JsonFieldReader in, OtlpAssembler out) {
        this.in = in;
        this.out = out;
    }

    /** Reads the value of {@code spans}, which begins at the current token. */
    void spans() throws IOException, RequestException {
        in.expect(JsonToken.START_ARRAY, "a list of spans");
        while (in.next() != JsonToken.END_ARRAY) {
            add(in.tree("a span"));
        }
    }

    /** Adds a span that has its process in it, or names one of {@link #processes}. */
    void add(JsonNode json) throws RequestException {
        JsonNode own = in.object(json, "process");
        Tags resource = resource(own);
        String processId = in.text(json, "processID");
        JaegerSpan span = span(json);
        if (in.endSpan(out)) {
            span.addTo(own.isObject() ? out.group(resource) : process(processId));
        }
    }

    /** Reads the value of {@code processes}, which begins at the current token. */
    void processes() throws IOException, RequestException {
        in.expect(JsonToken.START_OBJECT, "processes by id");
        while (in.next() != JsonToken.END_OBJECT) {
            String id = in.parser().currentName();
            in.next();
            process(id).resource(resource(in.tree("a process")));
            in.requireValid();
        }
    }

    private OtlpAssembler.Group process(String id) throws RequestException {
        OtlpAssembler.Group group = processes.get(id);
        if (group == null) {
            group = out.group();
            processes.put(id, group);
        }
        return group;
    }

    private Tags resource(JsonNode process) {
        return JaegerSpan.resource(
                in.text(process, "serviceName"), tags(process, "tags", new Tags()));
    }

    private JaegerSpan span(JsonNode json) throws RequestException {
        if (!json.has("spanID")) {
            throw in.malformed("expected a span of Jaeger, with traceID and spanID");
        }
        JaegerSpan jaeger = new JaegerSpan();
        jaeger.span
                .setTraceId(in.id(json, "traceID", OtlpIds.TRACE_BYTES))
                .setSpanId(in.id(json, "spanID", OtlpIds.SPAN_BYTES))
                .setParentSpanId(in.id(json, "parentSpanID", OtlpIds.SPAN_BYTES))
                .setName(in.text(json, "operationName"));
        jaeger.times(in.nanos(in.number(json, "startTime")), in.nanos(in.number(json, "duration")));
        for (JsonNode reference : in.objects(json, "references")) {
            jaeger.references.add(
                    new JaegerSpan.Reference(
                            in.id(reference, "traceID", OtlpIds.TRACE_BYTES),
                            in.id(reference, "spanID", OtlpIds.SPAN_BYTES),
                            !in.text(reference, "refType").equals("FOLLOWS_FROM")));
        }
        tags(json, "tags", jaeger.tags);
        for (JsonNode log : in.objects(json, "logs")) {
            jaeger.log(in.nanos(in.number(log, "timestamp")), tags(log, "fields", new Tags()));
        }
        return jaeger;
    }

    private Tags tags(JsonNode owner, String name, Tags tags) {
        for (JsonNode tag : in.objects(owner, name)) {
            tags.put(in.text(tag, "key"), value(tag));
        }
        return tags;
    }

    private AnyValue value(JsonNode tag) {
        JsonNode value = tag.path("value");
        return switch (in.text(tag, "type")) {
            case "string" -> Tags.value(JsonFieldReader.asText(value));
            case "bool" -> Tags.value(value.asBoolean());
            // Integers that JavaScript cannot hold are saved as strings.
            case "int64" -> Tags.value(in.number(tag, "value"));
            case "float64" -> Tags.value(value.asDouble());
            case "binary" -> binary(value);
            default -> JsonFieldReader.attribute(value);
        };
    }

    /** Base64; other text stays text. */
    private static AnyValue binary(JsonNode value) {
        try {
            byte[] bytes = value.binaryValue();
            return bytes == null
                    ? JsonFieldReader.attribute(value)
                    : Tags.value(ByteString.copyFrom(bytes));
        } catch (IOException notBase64) {
            return Tags.value(value.asText());
        }
    }
}
