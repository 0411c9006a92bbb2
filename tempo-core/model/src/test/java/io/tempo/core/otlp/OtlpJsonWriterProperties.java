package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.testing.EncodedTraces;
import io.tempo.core.testing.RandomTraces;
import io.tempo.core.testing.Traces;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.nio.charset.StandardCharsets;
import java.util.Random;

class OtlpJsonWriterProperties {

    @Property(tries = 300)
    void whatIsWrittenIsReadBack(@ForAll long seed) throws Exception {
        SpanColumns columns =
                Traces.columns(new RandomTraces(new Random(seed)).request().toByteArray());
        TraceLayout layout = TraceLayout.of(columns);
        for (int trace = 0; trace < layout.traceCount; trace++) {
            byte[] encoded = EncodedTraces.of(columns, layout, trace).toByteArray();
            byte[] json = OtlpJsonWriter.toJson(encoded);
            assertThat(json).doesNotContain('\n');
            TracesData written = withRightIds(TracesData.parseFrom(encoded));
            assertThat(TracesData.parseFrom(OtlpJson.toProtobuf(json))).isEqualTo(written);
            assertThat(ReferenceJson.parse(new JsonMapper().readTree(json)).getResourceSpansList())
                    .as("as protobuf's own parser reads it")
                    .isEqualTo(written.getResourceSpansList());
        }
    }

    private static TracesData withRightIds(TracesData trace) {
        TracesData.Builder copy = trace.toBuilder();
        for (ResourceSpans.Builder resource : copy.getResourceSpansBuilderList()) {
            for (ScopeSpans.Builder scope : resource.getScopeSpansBuilderList()) {
                for (Span.Builder span : scope.getSpansBuilderList()) {
                    for (Span.Link.Builder link : span.getLinksBuilderList()) {
                        if (link.getTraceId().size() != 16) {
                            link.clearTraceId();
                        }
                        if (link.getSpanId().size() != 8) {
                            link.clearSpanId();
                        }
                    }
                }
            }
        }
        return copy.build();
    }

    @Example
    void writesIdsEnumsAndNumbersAsOtlpWantsThem() throws Exception {
        byte[] request =
                OtlpJson.toProtobuf(
                        """
                        {"resourceSpans":[{"scopeSpans":[{"spans":[{
                          "traceId":"5b8efff798038103d269b633813fc60c","spanId":"eee19b7ec3c1b174",
                          "kind":2,"startTimeUnixNano":"1767225600000000001","status":{"code":2},
                          "attributes":[{"key":"i","value":{"intValue":"-7"}},
                                        {"key":"d","value":{"doubleValue":0.5}},
                                        {"key":"n","value":{"doubleValue":"NaN"}},
                                        {"key":"b","value":{"bytesValue":"AQI="}}]}]}]}]}
                        """
                                .getBytes(StandardCharsets.UTF_8));
        JsonNode span =
                new JsonMapper()
                        .readTree(OtlpJsonWriter.toJson(request))
                        .at("/resourceSpans/0/scopeSpans/0/spans/0");
        assertThat(span)
                .hasToString(
                        "{\"traceId\":\"5b8efff798038103d269b633813fc60c\","
                                + "\"spanId\":\"eee19b7ec3c1b174\",\"kind\":2,"
                                + "\"startTimeUnixNano\":\"1767225600000000001\","
                                + "\"status\":{\"code\":2},\"attributes\":["
                                + "{\"key\":\"i\",\"value\":{\"intValue\":\"-7\"}},"
                                + "{\"key\":\"d\",\"value\":{\"doubleValue\":0.5}},"
                                + "{\"key\":\"n\",\"value\":{\"doubleValue\":\"NaN\"}},"
                                + "{\"key\":\"b\",\"value\":{\"bytesValue\":\"AQI=\"}}]}");
    }
}
