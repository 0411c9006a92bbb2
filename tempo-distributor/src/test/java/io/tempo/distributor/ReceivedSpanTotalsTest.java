package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;

import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

class ReceivedSpanTotalsTest {

    @Test
    void eachServiceOfARequestGetsItsOwnBytes() throws Exception {
        List<String> names = List.of("a", "a longer name");
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        Map<ReceivedSpanTotals.Service, ReceivedSpanTotals.Counts> expected = new HashMap<>();
        for (String name : names) {
            Span span =
                    Span.newBuilder()
                            .setName(name)
                            .setTraceId(ByteString.copyFromUtf8("t".repeat(16)))
                            .setSpanId(ByteString.copyFromUtf8("s".repeat(8)))
                            .build();
            ResourceSpans.Builder spans = request.addResourceSpansBuilder();
            spans.getResourceBuilder()
                    .addAttributesBuilder()
                    .setKey("service.name")
                    .getValueBuilder()
                    .setStringValue(name);
            spans.addScopeSpansBuilder().addSpans(span).addSpans(span);
            long bytes = 2L * span.getSerializedSize() + spans.getResource().getSerializedSize();
            expected.put(
                    new ReceivedSpanTotals.Service("t", name),
                    new ReceivedSpanTotals.Counts(2, bytes, 2));
        }
        byte[] body = request.build().toByteArray();
        ServiceSpanCounts counts = new ServiceSpanCounts();

        counts.received(new TenantId("t"), OtlpScanner.scan(body, 0, body.length))
                .refusedAll("try again", "why");

        assertThat(counts.totals())
                .isEqualTo(
                        new ReceivedSpanTotals(
                                4,
                                4,
                                Map.of(
                                        "t",
                                        new ReceivedSpanTotals.Tenant(
                                                new ReceivedSpanTotals.Counts(4, 0, 4), "why")),
                                expected));
    }
}
