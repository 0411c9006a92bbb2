package io.tempo.querier.api.diff;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** {@link TraceDiff} on the cases that also test the web UI's {@code comparison.ts}. */
class PairingTest {

    private static final Path CASES = Path.of("../../tempo-ui/src/test/ui/pairing.json");

    static Stream<Arguments> cases() throws IOException {
        return new ObjectMapper()
                .readTree(CASES.toFile())
                .path("cases")
                .propertyStream()
                .map(one -> Arguments.of(one.getKey(), one.getValue()));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void exactlyTheSpansWithTheSameIdArePartners(String name, JsonNode traces) {
        TraceDiff diff = TraceDiff.of(trace(traces.get(0)), trace(traces.get(1)));

        assertThat(diff.matches())
                .as(name)
                .allSatisfy(match -> assertThat(match.base().id()).isEqualTo(match.compare().id()));
        List<String> added = diff.added().stream().map(DiffSpanTree.Node::id).toList();
        assertThat(diff.removed()).as(name).noneMatch(node -> added.contains(node.id()));
    }

    private static List<ResourceSpans> trace(JsonNode lines) {
        List<ResourceSpans> trace = new ArrayList<>();
        for (JsonNode line : lines) {
            String[] parts = line.asText().split("\\|", -1);
            ResourceSpans.Builder resource = ResourceSpans.newBuilder();
            resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", parts[2]));
            Span.Builder span =
                    resource.addScopeSpansBuilder()
                            .addSpansBuilder()
                            .setTraceId(Traces.spanId(1).concat(Traces.spanId(1)))
                            .setSpanId(Traces.spanId(Long.parseLong(parts[0])))
                            .setKindValue(Integer.parseInt(parts[3]))
                            .setName(parts[4])
                            .setStartTimeUnixNano(1_000L + trace.size());
            if (!parts[1].isEmpty()) {
                span.setParentSpanId(Traces.spanId(Long.parseLong(parts[1])));
            }
            for (int i = 5; i < parts.length; i++) {
                String[] attribute = parts[i].split("=", 2);
                span.addAttributes(Traces.attribute(attribute[0], attribute[1]));
            }
            trace.add(resource.build());
        }
        return trace;
    }
}
