package io.tempo.distributor.format;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.otlp.SpanRejection;
import io.tempo.core.server.RequestException;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the spans in the JSON values of a file, whatever they are wrapped in. An object is
 * recognised by its fields; a list may hold whatever a file may hold. Not thread-safe.
 */
final class JsonSpanFinder {

    /** Receives an encoded OTLP request, which may have no spans. */
    @FunctionalInterface
    interface Output {
        void accept(byte[] request, Optional<SpanRejection> discarded)
                throws IOException, RequestException;
    }

    /** Single spans are passed on in pieces of about this size. */
    private static final int PIECE_BYTES = 1 << 20;

    private static final ZipkinJson ZIPKIN = new ZipkinJson(false, false);

    /** The fields of OTLP's ResourceSpans that hold objects. */
    private static final Set<String> RESOURCE_SPANS_FIELDS =
            Set.of("resource", "scopeSpans", "scope_spans", "instrumentationLibrarySpans");

    /** The fields of a span of Zipkin, Jaeger or OTLP that hold objects or lists. */
    private static final Set<String> SPAN_FIELDS =
            Set.of(
                    "localEndpoint",
                    "remoteEndpoint",
                    "annotations",
                    "binaryAnnotations",
                    "tags",
                    "references",
                    "logs",
                    "process",
                    "attributes",
                    "events",
                    "links",
                    "status");

    private final JsonFieldReader in;
    private final OtlpAssembler.Memory memory;
    private final Output output;
    private OtlpAssembler singleSpans;
    private long singleSpanCount;

    JsonSpanFinder(JsonFieldReader in, OtlpAssembler.Memory memory, Output output) {
        this.in = in;
        this.memory = memory;
        this.output = output;
        this.singleSpans = new OtlpAssembler(memory);
    }

    /** Reads the object or list that begins at the current token. */
    void read() throws IOException, RequestException {
        if (in.parser().currentToken() == JsonToken.START_OBJECT) {
            object();
            return;
        }
        while (in.next() != JsonToken.END_ARRAY) {
            if (in.parser().currentToken().isStructStart()) {
                read();
            }
        }
    }

    /** How many spans without a wrapping were read, including those that await {@link #flush}. */
    long singleSpanCount() {
        return singleSpanCount;
    }

    /** Passes on the spans without a wrapping that were read since the last call. */
    void flush() throws IOException, RequestException {
        OtlpAssembler spans = singleSpans;
        singleSpans = new OtlpAssembler(memory);
        emit(spans);
    }

    private void emit(OtlpAssembler spans) throws IOException, RequestException {
        output.accept(spans.toByteArray(), spans.discarded());
    }

    private void object() throws IOException, RequestException {
        OtlpAssembler ofJaeger = new OtlpAssembler(memory);
        JaegerJson jaeger = new JaegerJson(in, ofJaeger);
        ObjectNode own = JsonNodeFactory.instance.objectNode();
        JsonLocation start = in.beginTree();
        while (in.next() != JsonToken.END_OBJECT) {
            String name = in.parser().currentName();
            if (own.isEmpty() && RESOURCE_SPANS_FIELDS.contains(name)) {
                output.accept(OtlpJson.restOfResourceSpans(in.parser()), Optional.empty());
                break;
            }
            if (in.next().isScalarValue() || SPAN_FIELDS.contains(name)) {
                field(name, own);
                continue;
            }
            switch (name) {
                case "resourceSpans", "resource_spans", "batches" -> resourceSpans();
                case "trace", "traces", "result", "data" -> read();
                case "spans" -> jaeger.spans();
                case "processes" -> jaeger.processes();
                default -> in.parser().skipChildren();
            }
        }
        emit(ofJaeger);
        in.endTree(start);
        singleSpan(own);
    }

    private void field(String name, ObjectNode own) throws IOException, RequestException {
        if (!in.countField()) {
            throw in.tooManyFields();
        }
        if (!name.equals("schemaUrl") && !name.equals("schema_url")) {
            own.set(name, in.value());
        }
    }

    private void resourceSpans() throws IOException, RequestException {
        in.expect(JsonToken.START_ARRAY, "a list");
        while (in.next() != JsonToken.END_ARRAY) {
            output.accept(OtlpJson.resourceSpans(in.parser()), Optional.empty());
        }
    }

    /** Adds an object if it is a span itself. */
    private void singleSpan(ObjectNode object) throws IOException, RequestException {
        if (object.has("traceId") && object.has("id")) {
            ZIPKIN.span(in, object, singleSpans);
        } else if (object.has("spanID") && object.has("operationName")) {
            new JaegerJson(in, singleSpans).add(object);
        } else if ((object.has("spanId") && object.has("startTimeUnixNano"))
                || (object.has("span_id") && object.has("start_time_unix_nano"))) {
            otlpSpan(object);
        } else {
            return;
        }
        singleSpanCount++;
        if (singleSpans.encodedBytes() >= PIECE_BYTES) {
            flush();
        }
    }

    private void otlpSpan(ObjectNode span) throws IOException, RequestException {
        ObjectNode resourceSpans = JsonNodeFactory.instance.objectNode();
        resourceSpans.putArray("scopeSpans").addObject().putArray("spans").add(span);
        byte[] request;
        try (JsonParser parser = resourceSpans.traverse()) {
            parser.nextToken();
            request = OtlpJson.resourceSpans(parser);
        } catch (OtlpException e) {
            singleSpans.discard("the span at " + in.place() + ": " + e.getMessage());
            return;
        }
        output.accept(request, Optional.empty());
    }
}
