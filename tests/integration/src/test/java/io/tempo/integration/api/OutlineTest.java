package io.tempo.integration.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.app.GoldenBlock;
import io.tempo.core.model.TraceId;
import io.tempo.core.outline.Outline;
import io.tempo.core.testing.Traces;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** Compares the outline of a trace with the whole trace. */
class OutlineTest {

    private static final TraceId TRACE = TraceId.fromHex("0a11ce");

    @TempDir private static Path folder;

    private static TestTempo tempo;
    private static TempoClient client;

    @BeforeAll
    static void start() throws Exception {
        GoldenBlock.put(folder, "vParquet5");
        tempo = TestTempo.start(folder);
        client = tempo.client();
        long now = System.currentTimeMillis() - 5_000;
        send(
                span(1, 0, SpanKind.SPAN_KIND_INTERNAL, "root", now),
                span(2, 1, SpanKind.SPAN_KIND_CLIENT, "call", now + 1));
        // Zipkin's way: the server has the client's id, and the client's parent.
        send(
                span(2, 1, SpanKind.SPAN_KIND_SERVER, "serve", now + 2),
                span(3, 2, SpanKind.SPAN_KIND_INTERNAL, "work", now + 3),
                span(4, 99, SpanKind.SPAN_KIND_INTERNAL, "lost", now + 4),
                span(5, 6, SpanKind.SPAN_KIND_INTERNAL, "egg", now + 5),
                span(6, 5, SpanKind.SPAN_KIND_INTERNAL, "hen", now + 6));
    }

    @AfterAll
    static void stop() {
        client.close();
        tempo.close();
    }

    private static Span span(long id, long parent, SpanKind kind, String name, long millis) {
        Span.Builder span =
                Span.newBuilder()
                        .setTraceId(Traces.hex(TRACE.toHex()))
                        .setSpanId(Traces.spanId(id))
                        .setKind(kind)
                        .setName(name)
                        .setStartTimeUnixNano(millis * 1_000_000)
                        .setEndTimeUnixNano((millis + 10) * 1_000_000);
        return (parent == 0 ? span : span.setParentSpanId(Traces.spanId(parent))).build();
    }

    private static void send(Span... spans) throws Exception {
        ResourceSpans.Builder resource =
                ResourceSpans.newBuilder()
                        .addScopeSpans(ScopeSpans.newBuilder().addAllSpans(List.of(spans)));
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", "shop"));
        byte[] body = TracesData.newBuilder().addResourceSpans(resource).build().toByteArray();
        assertThat(client.send(body)).isEqualTo(200);
    }

    private static JsonNode outline(String id, String parameters) throws Exception {
        return client.json("/api/v2/traces/" + id + "/outline" + parameters);
    }

    private static List<String> texts(JsonNode outline, String column) {
        List<String> texts = new ArrayList<>();
        outline.path("spans")
                .path(column)
                .forEach(text -> texts.add(outline.path("texts").path(text.asInt()).asText()));
        return texts;
    }

    private static List<Integer> numbers(JsonNode outline, String column) {
        List<Integer> numbers = new ArrayList<>();
        outline.path("spans").path(column).forEach(number -> numbers.add(number.asInt()));
        return numbers;
    }

    @Test
    void parentsAreFoundThoughIdsAreSharedAbsentOrInACircle() throws Exception {
        JsonNode outline = outline(TRACE.toHex(), "");
        assertThat(texts(outline, "name"))
                .containsExactly("root", "call", "serve", "work", "lost", "egg", "hen");
        assertThat(numbers(outline, "parent")).containsExactly(-1, 0, 1, 2, 7, -1, 5);
        assertThat(outline.path("spans").path("id")).hasSize(8);
        assertThat(outline.path("spans").path("id").path(7).asText()).isEqualTo("0000000000000063");
        assertThat(texts(outline, "service")).containsOnly("shop").hasSize(7);
        assertThat(numbers(outline, "start").subList(0, 3))
                .containsExactly(0, 1_000_000, 2_000_000);
        assertThat(outline.has("status")).isFalse();
    }

    @Test
    void aQueryLeavesTheSpansThatMatch() throws Exception {
        String query = "?q=" + TestTempo.encode("{ name =~ \"work|call\" }");
        JsonNode outline = outline(TRACE.toHex(), query);
        assertThat(texts(outline, "name")).containsExactly("call", "work");
        assertThat(numbers(outline, "parent")).containsExactly(2, 0);
        assertThat(client.get("/api/v2/traces/1/outline?q=%7B%20name").statusCode()).isEqualTo(400);
    }

    @Test
    void aTraceThatIsNotThereHasNoSpans() throws Exception {
        assertThat(client.get("/api/v2/traces/bad/outline").body())
                .isEqualTo(
                        "{\"startTimeUnixNano\":\"0\",\"texts\":[\"\"],\"spans\":{\"id\":[],"
                                + "\"parent\":[],\"start\":[],\"duration\":[],\"service\":[],"
                                + "\"name\":[],\"kind\":[],\"status\":[],\"events\":[],"
                                + "\"links\":[]}}");
    }

    @Test
    void saysTheSameAsTheWholeTrace() throws Exception {
        JsonNode found =
                client.json(
                        "/api/search?start=1&end=4000000000&limit=40&q="
                                + TestTempo.encode("{ resource.service.name != \"shop\" }"));
        assertThat(found.path("traces").size()).isGreaterThan(30);
        for (JsonNode trace : found.path("traces")) {
            String id = trace.path("traceID").asText();
            assertThat(ofOutline(outline(id, "")))
                    .as(id)
                    .containsExactlyInAnyOrderElementsOf(
                            ofTrace(client.trace(TraceId.fromHex(id), "").getTrace()));
        }
    }

    @Test
    void protobufSaysTheSameAsJson() throws Exception {
        JsonNode json = outline(TRACE.toHex(), "");
        Outline outline = protobuf(TRACE.toHex());
        List<Long> starts = new ArrayList<>();
        List<String> names = new ArrayList<>();
        List<Integer> kinds = new ArrayList<>();
        long start = 0;
        for (int span = 0; span < outline.getStartCount(); span++) {
            starts.add(start += outline.getStart(span));
            int combination = 6 * outline.getCombination(span);
            int name = outline.getCombinations(combination + 1);
            names.add(outline.getTexts(name).toStringUtf8());
            kinds.add(outline.getCombinations(combination + 2));
        }
        assertThat(names).isEqualTo(texts(json, "name"));
        assertThat(kinds).isEqualTo(numbers(json, "kind"));
        assertThat(starts.stream().map(Long::intValue)).isEqualTo(numbers(json, "start"));
        assertThat(outline.getDurationList().stream().map(Long::intValue))
                .isEqualTo(numbers(json, "duration"));
        assertThat(outline.getParentList().stream().map(parent -> parent - 1))
                .isEqualTo(numbers(json, "parent"));
        List<String> ids = new ArrayList<>();
        json.path("spans").path("id").forEach(id -> ids.add(id.asText()));
        assertThat(outline.getIdList().stream().map(HexFormat.of()::toHexDigits)).isEqualTo(ids);
        assertThat(Long.toString(outline.getStartTimeUnixNano()))
                .isEqualTo(json.path("startTimeUnixNano").asText());
        assertThat(protobuf("bad").getIdCount()).isZero();
    }

    private static Outline protobuf(String id) throws Exception {
        return Outline.parseFrom(
                client.getBytes(
                                "/api/v2/traces/" + id + "/outline",
                                "Accept",
                                "application/protobuf")
                        .body());
    }

    private static List<String> ofOutline(JsonNode outline) {
        List<String> services = texts(outline, "service");
        List<String> names = texts(outline, "name");
        long first = Long.parseLong(outline.path("startTimeUnixNano").asText());
        JsonNode spans = outline.path("spans");
        List<String> lines = new ArrayList<>();
        for (int s = 0; s < names.size(); s++) {
            StringBuilder line = new StringBuilder(services.get(s) + ' ' + names.get(s));
            line.append(' ').append(first + spans.path("start").path(s).asLong());
            for (String column : List.of("duration", "kind", "status", "events", "links")) {
                line.append(' ').append(spans.path(column).path(s).asLong());
            }
            int parent = spans.path("parent").path(s).asInt();
            boolean known = parent >= 0 && parent < names.size();
            lines.add(line + " < " + (known ? names.get(parent) : ""));
        }
        return lines;
    }

    private static List<String> ofTrace(io.tempo.core.tempopb.Trace trace) {
        Map<Object, String> names = new HashMap<>();
        for (ResourceSpans resource : trace.getResourceSpansList()) {
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                scope.getSpansList().forEach(s -> names.put(s.getSpanId(), s.getName()));
            }
        }
        List<String> lines = new ArrayList<>();
        for (ResourceSpans resource : trace.getResourceSpansList()) {
            String service =
                    resource.getResource().getAttributesList().stream()
                            .filter(a -> a.getKey().equals("service.name"))
                            .map(a -> a.getValue().getStringValue())
                            .findFirst()
                            .orElse("");
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                for (Span s : scope.getSpansList()) {
                    lines.add(
                            "%s %s %d %d %d %d %d %d < %s"
                                    .formatted(
                                            service,
                                            s.getName(),
                                            s.getStartTimeUnixNano(),
                                            s.getEndTimeUnixNano() - s.getStartTimeUnixNano(),
                                            s.getKindValue(),
                                            s.getStatus().getCodeValue(),
                                            s.getEventsCount(),
                                            s.getLinksCount(),
                                            names.getOrDefault(s.getParentSpanId(), "")));
                }
            }
        }
        return lines;
    }
}
