package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.ArrayValue;
import io.opentelemetry.proto.common.v1.KeyValueList;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.testing.Traces;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Conditions on maps and lists of maps, in live data and in blocks. */
class NestedValuesTest {

    /** Trace 1 has a map, 2 a list of maps, 3 a string, 4 nothing, 5 no value, 6 an empty list. */
    private static SpanColumns spans() {
        AnyValue list =
                AnyValue.newBuilder()
                        .setArrayValue(
                                ArrayValue.newBuilder().addValues(message("bob@example.com")))
                        .build();
        byte[] map = message("Zoë").toByteArray();
        TestSpans spans = new TestSpans();
        spans.service("assistant");
        spans.begin(1, 1, 0).attribute("m", map).event(1, "e", Map.of("m", map)).end();
        spans.begin(2, 2, 0).attribute("m", list.toByteArray()).end();
        spans.begin(3, 3, 0).attribute("m", "bob").end();
        spans.begin(4, 4, 0).end();
        spans.begin(5, 5, 0).attribute("m", new byte[0]).end();
        spans.begin(6, 6, 0).attribute("m", List.of()).end();
        return spans.columns();
    }

    private static AnyValue message(String content) {
        return AnyValue.newBuilder()
                .setKvlistValue(
                        KeyValueList.newBuilder()
                                .addValues(Traces.attribute("role", "user"))
                                .addValues(Traces.attribute("content", content)))
                .build();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    span.m != nil; 1236
                    .m != nil; 1236
                    span.m = nil; 45
                    span.m =~ ".*bob.*"; 23
                    .m =~ "(?i).*BOB@.*"; 2
                    span.m !~ ".*bob.*"; 1
                    span.m =~ `\\{"role":"user","content":"Zoë"\\}`; 1
                    span.m =~ `\\[\\{"role".*\\]`; 2
                    event.m =~ ".*Zoë.*"; 1
                    (span.m =~ ".*bob.*") = true; 23
                    (span.m !~ ".*bob.*") = true; 1
                    (span.m != nil) = true; 1236
                    span.m != "x"; 3
                    """)
    void findsTheSameEverywhere(String condition, String traces) throws IOException {
        SpanColumns spans = spans();
        for (TraceTable table :
                List.of(
                        new SpanTable(spans),
                        TableSource.written(spans, BlockVersion.VPARQUET4).table(0),
                        TableSource.written(spans, BlockVersion.VPARQUET5).table(0))) {
            String query = "{ " + condition + " }";
            assertThat(
                            Searches.search(query, List.of(table)).stream()
                                    .map(trace -> trace.traceId().toHex().replace("0", "")))
                    .containsExactlyInAnyOrder(traces.split(""));
            assertThat(MatchingTraces.of(TraceQl.parseAndValidate(query)).in(table).cardinality())
                    .as("traces that a redaction deletes")
                    .isEqualTo(traces.length());
        }
    }
}
