package io.tempo.app.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.Span;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

class DemoShopTest {

    @Test
    void everySpanHasItsParentAndOnlyAConsumerOutlivesIt() {
        Instant now = Instant.parse("2026-01-01T12:00:00Z");
        List<Span> spans =
                new DemoShop(1, now)
                        .traffic(now.minusSeconds(300), now).getResourceSpansList().stream()
                                .flatMap(resource ->
                                        resource.getScopeSpans(0).getSpansList().stream())
                                .toList();
        Map<ByteString, Span> byId =
                spans.stream().collect(Collectors.toMap(Span::getSpanId, Function.identity()));

        assertThat(spans)
                .filteredOn(span -> span.getParentSpanId().isEmpty())
                .hasSizeBetween(500, 700);
        assertThat(spans)
                .filteredOn(span -> !span.getParentSpanId().isEmpty())
                .allSatisfy(span -> {
                    Span parent = byId.get(span.getParentSpanId());
                    assertThat(span.getStartTimeUnixNano())
                            .isBetween(parent.getStartTimeUnixNano(), parent.getEndTimeUnixNano());
                    if (span.getKind() != Span.SpanKind.SPAN_KIND_CONSUMER) {
                        assertThat(span.getEndTimeUnixNano())
                                .isLessThanOrEqualTo(parent.getEndTimeUnixNano());
                    }
                });
    }
}
