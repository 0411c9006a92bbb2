package io.tempo.core.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.otlp.OtlpScanner;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

final class TrafficPatternTest {

    private static final long NOW = 1_777_636_800_000_000_000L;

    private static List<ResourceSpans> parse(byte[] request) throws IOException {
        return ExportTraceServiceRequest.parseFrom(request).getResourceSpansList();
    }

    private static List<Span> spans(TrafficPattern traffic, int from, int to, int step)
            throws IOException {
        RequestSource source = traffic.requests(1);
        List<Span> spans = new ArrayList<>();
        for (int n = from; n < to; n += step) {
            for (ResourceSpans resource : parse(source.request(n, NOW))) {
                spans.addAll(resource.getScopeSpans(0).getSpansList());
            }
        }
        return spans;
    }

    @ParameterizedTest
    @EnumSource
    void requestsAreValidRepeatableAndHaveNoSpanTwice(TrafficPattern traffic) throws Exception {
        RequestSource source = traffic.requests(1);
        int counted = 0;
        for (int n = 0; n < 26; n++) {
            byte[] request = source.request(n, NOW);
            assertThat(OtlpScanner.scan(request).spanCount()).isEqualTo(source.spanCount());
            counted += source.spanCount();
        }
        assertThat(source.request(7, NOW))
                .isEqualTo(traffic.requests(1).request(7, NOW))
                .isNotEqualTo(traffic.requests(2).request(7, NOW));
        assertThat(spans(traffic, 0, 26, 1).stream().map(Span::getSpanId).distinct().count())
                .isEqualTo(counted);
    }

    @Test
    void aFleetSendsATraceInEightRequestsChildrenFirst() throws IOException {
        List<Span> cohort = spans(TrafficPattern.FLEET, 0, 8 * 257, 257);
        ByteString id = cohort.getFirst().getTraceId();
        List<Span> trace = cohort.stream().filter(span -> span.getTraceId().equals(id)).toList();
        assertThat(trace).hasSize(24).allMatch(span -> span.getAttributesCount() == 20);
        assertThat(trace.getLast().getParentSpanId().isEmpty()).isTrue();
        for (int s = 0; s < 23; s++) {
            assertThat(trace.subList(s + 1, 24).stream().map(Span::getSpanId))
                    .contains(trace.get(s).getParentSpanId());
        }
        ResourceSpans pod = parse(TrafficPattern.FLEET.requests(1).request(0, NOW)).getFirst();
        assertThat(pod.getResource().getAttributesCount()).isEqualTo(25);
    }

    @Test
    void shapesHaveWhatTheyAreNamedFor() throws IOException {
        assertThat(spans(TrafficPattern.GENAI, 0, 30, 1))
                .allMatch(span -> span.getSerializedSize() > 4_000)
                .anyMatch(span -> span.getSerializedSize() > 80_000);
        assertThat(spans(TrafficPattern.LONG, 0, 36, 1).stream().map(Span::getTraceId).distinct())
                .hasSize(12);
        Set<String> keys = new HashSet<>();
        for (Span span : spans(TrafficPattern.KEYS, 0, 20, 1)) {
            span.getAttributesList().stream().map(KeyValue::getKey).forEach(keys::add);
        }
        assertThat(keys.size()).isGreaterThan(9_000);
        assertThat(TrafficPattern.TENANTS.tenant(null, 503, 500)).isEqualTo("tenant-3");
        assertThat(TrafficPattern.KEYS.tenant("a", 503, 500)).isEqualTo("a");
    }
}
