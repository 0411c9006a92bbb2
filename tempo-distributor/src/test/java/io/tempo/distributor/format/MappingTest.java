package io.tempo.distributor.format;

import static io.tempo.distributor.format.JaegerMessages.tag;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jaegertracing.thriftjava.Batch;
import io.jaegertracing.thriftjava.Log;
import io.jaegertracing.thriftjava.SpanRef;
import io.jaegertracing.thriftjava.SpanRefType;
import io.jaegertracing.thriftjava.Tag;
import io.jaegertracing.thriftjava.TagType;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.server.RequestException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * The rules of {@code docs/internals/span-mapping.md} by which Zipkin's and Jaeger's spans become
 * OTLP.
 */
class MappingTest {

    private static List<FlatSpan> zipkin(boolean parseTags, String fields) throws RequestException {
        String json = "[{\"traceId\":\"ABC\",\"id\":\"1\"," + fields + "}]";
        return Decoding.spans(
                new ZipkinJson(false, parseTags), json.getBytes(StandardCharsets.UTF_8));
    }

    private static FlatSpan jaeger(Batch batch) throws Exception {
        return Decoding.spans(JaegerThrift.BATCH, JaegerMessages.thrift(batch)).getFirst();
    }

    @Test
    void zipkinTagsGoToResourceScopeStatusAndLinks() throws Exception {
        FlatSpan read =
                zipkin(
                                false,
                                """
                                "name": "GET /Cart", "parentId": "1", "timestamp": 5, "duration": 2,
                                "localEndpoint": {"serviceName": "Shop", "ipv6": "2001:DB8:0:0:0:0:0:1", "port": 80},
                                "annotations": [{"timestamp": 6, "value": "retry|{\\"n\\":2}|3"}],
                                "tags": {"host.name": "a", "otel.library.name": "http", "error": "refused",
                                  "span.kind": "internal", "otlp.link.0": "2|3|k=v|{}|0", "rows": 3}
                                """)
                        .getFirst();
        assertThat(read.traceId()).isEqualTo("0".repeat(29) + "abc");
        assertThat(read.name()).isEqualTo("GET /Cart");
        assertThat(read.resource()).isEqualTo(Map.of("service.name", "Shop", "host.name", "a"));
        assertThat(read.scope().getName()).isEqualTo("http");
        assertThat(read.attributes())
                .isEqualTo(
                        Map.of(
                                "error", "refused",
                                "rows", "3",
                                "network.local.address", "2001:db8::1",
                                "net.host.port", 80L));
        Span span = read.span();
        assertThat(span.getParentSpanId().isEmpty()).isTrue();
        assertThat(span.getKind()).isEqualTo(Span.SpanKind.SPAN_KIND_INTERNAL);
        assertThat(span.getStatus().getCodeValue()).isEqualTo(2);
        assertThat(span.getLinks(0).getTraceState()).isEqualTo("k=v");
        assertThat(span.getEvents(0).getName()).isEqualTo("retry");
        assertThat(span.getEvents(0).getDroppedAttributesCount()).isEqualTo(3);
        assertThat(FlatSpan.values(span.getEvents(0).getAttributesList()))
                .isEqualTo(Map.of("n", 2L));
    }

    @Test
    void parsedTagsGetTypesUnlessThatWouldChangeThem() throws Exception {
        String tags =
                """
                "timestamp": 1, "tags": {"a": "-3", "b": "0.5", "c": "true", "d": "1e3", "e": "99999999999999999999"}
                """;
        assertThat(zipkin(true, tags).getFirst().attributes())
                .isEqualTo(
                        Map.of(
                                "a",
                                -3L,
                                "b",
                                0.5,
                                "c",
                                true,
                                "d",
                                "1e3",
                                "e",
                                "99999999999999999999"));
    }

    @Test
    void aSpanOfVersion1WithBothSidesBecomesTwo() throws Exception {
        List<FlatSpan> spans =
                zipkin(
                        false,
                        """
                        "timestamp": 10, "duration": 9,
                        "annotations": [
                          {"timestamp": 12, "value": "sr", "endpoint": {"serviceName": "cart"}},
                          {"timestamp": 10, "value": "cs", "endpoint": {"serviceName": "web"}},
                          {"timestamp": 15, "value": "ss", "endpoint": {"serviceName": "cart"}}],
                        "binaryAnnotations": [
                          {"key": "http.status_code", "value": "503", "endpoint": {"serviceName": "cart"}},
                          {"key": "lc", "value": "pool"}]
                        """);
        assertThat(spans)
                .extracting(s ->
                        List.of(
                                s.resource().get("service.name"),
                                s.span().getKindValue(),
                                s.span().getStartTimeUnixNano(),
                                s.span().getEndTimeUnixNano(),
                                s.span().getStatus().getCodeValue(),
                                s.attributes()))
                .containsExactly(
                        List.of("cart", 2, 12_000L, 15_000L, 2, Map.of("http.status_code", "503")),
                        List.of("web", 3, 10_000L, 19_000L, 0, Map.of("component", "pool")));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "\"timestamp\": \"today\" | timestamp: expected a whole number, got \"today\"",
                "\"timestamp\": 1767225600001000000 | expected microseconds, got"
                        + " 1767225600001000000",
                "\"parentId\": \"xyz\" | parentId: expected up to 16 hex digits, got \"xyz\"",
                "\"tags\": [] | tags: expected an object, got []"
            })
    void wrongFieldsAreNamed(String field, String reason) {
        assertThatThrownBy(() -> zipkin(false, field))
                .hasMessageStartingWith("malformed Zipkin JSON at line 1, column 2: " + reason);
    }

    /** The zeros make Jackson take these for UTF-32. The first begins a list in Thrift. */
    @ParameterizedTest
    @ValueSource(strings = {"0c000000010a00011234567811111111", "0001000061626364"})
    void aBinaryBodyIsRefusedAsJson(String hex) {
        byte[] body = HexFormat.of().parseHex(hex);

        assertThatThrownBy(() -> Decoding.spans(new ZipkinJson(false, false), body))
                .isInstanceOf(RequestException.class)
                .hasMessage("malformed Zipkin JSON: not UTF-8 text");
    }

    @Test
    void jaegerReferencesGiveTheParentAndLinks() throws Exception {
        Batch batch =
                JaegerMessages.batch(
                        JaegerMessages.span(
                                        7, tag("span.kind", "client"), tag("otel.scope.name", "db"))
                                .setLogs(List.of(new Log(1_010, List.of(tag("event", "retry")))))
                                .setReferences(
                                        List.of(
                                                new SpanRef(SpanRefType.CHILD_OF, 9, 9, 4),
                                                new SpanRef(SpanRefType.FOLLOWS_FROM, 2, 1, 5),
                                                new SpanRef(SpanRefType.CHILD_OF, 2, 1, 6))));
        batch.process.setTags(List.of(tag("hostname", "a")));
        FlatSpan read = jaeger(batch);
        assertThat(read.resource()).isEqualTo(Map.of("service.name", "shop", "host.name", "a"));
        assertThat(read.scope().getName()).isEqualTo("db");
        assertThat(read.attributes()).isEmpty();
        assertThat(read.span().getKind()).isEqualTo(Span.SpanKind.SPAN_KIND_CLIENT);
        assertThat(read.span().getParentSpanId()).isEqualTo(OtlpIds.span(6));
        assertThat(read.span().getEvents(0).getName()).isEqualTo("retry");
        assertThat(read.span().getLinksList())
                .extracting(Span.Link::getSpanId)
                .containsExactly(OtlpIds.span(4), OtlpIds.span(5));
    }

    @ParameterizedTest
    @CsvSource({
        "client, http.status_code, 404, 2",
        "server, http.status_code, 404, 0",
        "server, http.status_code, 500, 2",
        "server, otel.status_code, ok, 1",
        "server, error, true, 0"
    })
    void jaegerStatus(String kind, String key, String value, int code) throws Exception {
        Batch batch =
                JaegerMessages.batch(
                        JaegerMessages.span(1, tag("span.kind", kind), tag(key, value)));
        assertThat(jaeger(batch).span().getStatus().getCodeValue()).isEqualTo(code);
        batch.spans
                .getFirst()
                .setTags(List.of(tag(key, value), new Tag("error", TagType.BOOL).setVBool(true)));
        assertThat(jaeger(batch).span().getStatus().getCodeValue()).isEqualTo(2);
    }
}
