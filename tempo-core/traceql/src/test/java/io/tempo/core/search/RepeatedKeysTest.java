package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.List;

/** The SDK for Rust sends each value that a key was set to. The last one counts. */
final class RepeatedKeysTest {

    /** Keys with and without a column of their own in blocks. */
    @ParameterizedTest
    @ValueSource(strings = {"task.state", "http.method", "http.status_code", "k8s.pod.name"})
    void theLastValueCountsInMemoryAndInBlocks(String key) throws IOException {
        KeyValue queued = Traces.attribute(key, "queued");
        KeyValue finished = Traces.attribute(key, "finished");
        KeyValue number = Traces.attribute(key, 7);
        check(key, List.of(queued, finished), "\"queued\"", "\"finished\"");
        check(key, List.of(number, finished), "7", "\"finished\"");
        check(key, List.of(queued, number), "\"queued\"", "7");
    }

    private static void check(String key, List<KeyValue> attributes, String first, String last)
            throws IOException {
        SpanColumns columns = everywhere(attributes);
        for (TraceTable table :
                List.of(
                        new SpanTable(columns),
                        TableSource.written(columns, BlockVersion.VPARQUET4).table(0),
                        TableSource.written(columns, BlockVersion.VPARQUET5).table(0))) {
            for (String scope : List.of("span", "resource", "event", "link", "instrumentation")) {
                assertThat(finds(scope + "." + key + " = " + last, table))
                        .as("%s of %s in %s", scope, attributes, table)
                        .isTrue();
                assertThat(finds(scope + "." + key + " = " + first, table))
                        .as("%s of %s in %s", scope, attributes, table)
                        .isFalse();
            }
            assertThat(finds("words(\"finished\")", table)).isEqualTo(!last.equals("7"));
        }
    }

    private static boolean finds(String filter, TraceTable table) {
        return !Searches.search("{ " + filter + " }", List.of(table)).isEmpty();
    }

    private static SpanColumns everywhere(List<KeyValue> attributes) {
        TracesData.Builder trace = TracesData.newBuilder();
        ResourceSpans.Builder resource = trace.addResourceSpansBuilder();
        resource.getResourceBuilder().addAllAttributes(attributes);
        ScopeSpans.Builder scope = resource.addScopeSpansBuilder();
        scope.getScopeBuilder().addAllAttributes(attributes);
        Span.Builder span =
                scope.addSpansBuilder()
                        .setTraceId(Traces.hex("0102030405060708090a0b0c0d0e0f10"))
                        .setSpanId(Traces.spanId(1))
                        .addAllAttributes(attributes);
        span.addEventsBuilder().addAllAttributes(attributes);
        span.addLinksBuilder().addAllAttributes(attributes);
        return Traces.columns(trace.build().toByteArray());
    }
}
