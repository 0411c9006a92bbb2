package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.common.v1.AnyValue;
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
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Values of another type than the column that blocks have for their attribute: {@code "503"} and
 * {@code true} beside status codes and ports that are integers.
 */
class OtherTypesTest {

    private enum Place {
        FRESH,
        VPARQUET4,
        VPARQUET5
    }

    static List<Arguments> places() {
        List<Arguments> places = new ArrayList<>();
        for (String key :
                List.of("http.status_code", "http.response.status_code", "server.port", "other")) {
            for (Place place : Place.values()) {
                places.add(Arguments.of(key, place.name()));
            }
        }
        return places;
    }

    @ParameterizedTest
    @MethodSource("places")
    void areFoundGroupedAndShownAsTheyAre(String key, String place) throws IOException {
        TraceTable table = table(key, Place.valueOf(place));
        String field = "span." + key;
        String shown = key + "=";
        assertThat(groups("{ } | by(" + field + ")", table))
                .containsExactly(
                        "500: " + shown + "500",
                        "\"500\": " + shown + "\"500\"",
                        "true: " + shown + "true",
                        "nil: -");
        assertThat(groups("{ " + field + " = \"500\" }", table))
                .containsExactly(": " + shown + "\"500\"");
        assertThat(groups("{ " + field + " = 500 }", table)).containsExactly(": " + shown + "500");
        assertThat(groups("{ } | select(" + field + ")", table))
                .containsExactly(": %1$s500, %1$s\"500\", %1$strue, -".formatted(shown));
        TagValues values = new TagValues(TraceQl.parseAttribute(field), null, 0, 0);
        values.collect(table, SearchRequest.EVERYTHING, new SearchStats());
        assertThat(values.values())
                .containsExactlyInAnyOrder(
                        new TypedValue(TypedValue.INT, "500"),
                        new TypedValue(TypedValue.STRING, "500"),
                        new TypedValue(TypedValue.BOOL, "true"));
    }

    @ParameterizedTest
    @EnumSource
    void areGroupedInBlocksThatExist(TableSource source) throws Exception {
        assertThat(
                        Searches.search("{ } | by(span.http.status_code)", List.of(source.table()))
                                .stream()
                                .flatMap(trace -> trace.spanSets().stream())
                                .map(set -> texts(set.attributes())))
                .containsExactly("200", "\"503\"", "nil");
    }

    private static List<String> groups(String query, TraceTable table) {
        return Searches.search(query, List.of(table)).getFirst().spanSets().stream()
                .map(set ->
                        texts(set.attributes())
                                + ": "
                                + String.join(
                                        ", ",
                                        set.spans().stream().map(OtherTypesTest::text).toList()))
                .toList();
    }

    private static String texts(List<KeyValue> attributes) {
        return String.join(", ", attributes.stream().map(a -> text(a.getValue())).toList());
    }

    private static String text(SpanMatch span) {
        return span.attributes().isEmpty()
                ? "-"
                : String.join(
                        ", ",
                        span.attributes().stream()
                                .map(a -> a.getKey() + "=" + text(a.getValue()))
                                .toList());
    }

    private static String text(AnyValue value) {
        return switch (value.getValueCase()) {
            case INT_VALUE -> Long.toString(value.getIntValue());
            case BOOL_VALUE -> Boolean.toString(value.getBoolValue());
            case STRING_VALUE ->
                    value.getStringValue().equals("nil")
                            ? "nil"
                            : '"' + value.getStringValue() + '"';
            default -> throw new IllegalArgumentException(value.toString());
        };
    }

    private static TraceTable table(String key, Place place) throws IOException {
        KeyValue bool =
                KeyValue.newBuilder()
                        .setKey(key)
                        .setValue(AnyValue.newBuilder().setBoolValue(true))
                        .build();
        ScopeSpans.Builder spans =
                ScopeSpans.newBuilder()
                        .addSpans(span(1).addAttributes(Traces.attribute(key, 500)))
                        .addSpans(span(2).addAttributes(Traces.attribute(key, "500")))
                        .addSpans(span(3).addAttributes(bool))
                        .addSpans(span(4));
        TracesData trace =
                TracesData.newBuilder()
                        .addResourceSpans(ResourceSpans.newBuilder().addScopeSpans(spans))
                        .build();
        SpanColumns columns = Traces.columns(trace.toByteArray());
        return place == Place.FRESH
                ? new SpanTable(columns)
                : TableSource.written(columns, BlockVersion.valueOf(place.name())).table(0);
    }

    private static Span.Builder span(long id) {
        return Span.newBuilder()
                .setTraceId(Traces.hex("0102030405060708090a0b0c0d0e0f10"))
                .setSpanId(Traces.spanId(id))
                .setStartTimeUnixNano(id)
                .setEndTimeUnixNano(id + 1);
    }
}
