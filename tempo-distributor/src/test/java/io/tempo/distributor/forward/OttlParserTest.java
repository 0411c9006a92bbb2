package io.tempo.distributor.forward;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Random;

class OttlParserTest {

    private static final OttlContext SPAN =
            new OttlContext(
                    Resource.newBuilder()
                            .addAttributes(Traces.attribute("service.name", "shop"))
                            .build(),
                    InstrumentationScope.newBuilder().setName("http").build(),
                    Span.newBuilder()
                            .setName("GET \"/\"")
                            .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                            .setStartTimeUnixNano(1_000_000)
                            .setEndTimeUnixNano(3_000_000)
                            .addAttributes(Traces.attribute("code", 404))
                            .build(),
                    null);

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    name == "GET \\"/\\""; true
                    span.kind == SPAN_KIND_SERVER and kind.string == "Server"; true
                    status.code != STATUS_CODE_ERROR and IsRootSpan(); true
                    attributes["code"] >= 400 and attributes["code"] < 404.5; true
                    attributes["code"] == "404"; false
                    attributes["none"] == nil and attributes["none"] != -1; true
                    attributes["none"] < 1 or attributes["none"] >= 1; false
                    true or false and false; true
                    not (true or false) or not instrumentation_scope.name == "http"; false
                    IsMatch(resource.attributes["service.name"], "ho") == true; true
                    IsMatch(attributes["code"], "^4..$") and HasPrefix(name, "GET"); true
                    (end_time - start_time) < Duration("2ms"); false
                    """)
    void conditions(String condition, boolean holds) {
        assertThat(OttlParser.parse(condition, false).test(SPAN)).isEqualTo(holds);
    }

    @Test
    void aConditionOnEventsSeesTheirSpan() {
        OttlContext event = SPAN.with(Span.Event.newBuilder().setName("retry").build());
        assertThat(
                        OttlParser.parse(
                                        "name == \"retry\" and span.attributes[\"code\"] == 404",
                                        true)
                                .test(event))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    name = "a"; expected a comparison at column 6, found =
                    name == "a; expected a string in double quotes at column 9
                    (true; expected ) at the end
                    Len(name) > 1; Len at column 1 is not supported
                    spanevent.name == "a"; spanevent.name at column 1 is not supported
                    true true; expected and, or, or the end at column 6
                    """)
    void mistakesHaveAPlace(String condition, String message) {
        assertThatThrownBy(() -> OttlParser.parse(condition, false))
                .hasMessageStartingWith(message);
    }

    @Test
    void anyTextIsRefusedOrCanBeEvaluated() {
        String[] words =
                "( ) [ ] , - + == < not and or true nil name attributes attributes[\"code\"] \"a\" \"\\q\" \" 1 2.5 9999999999999999999 IsMatch( Duration( IsRootSpan()"
                        .split(" ", -1);
        Random random = new Random(1);
        int accepted = 0;
        for (int round = 0; round < 5_000; round++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(6), 0, words.length)
                    .forEach(i -> text.append(words[i]).append(' '));
            try {
                accepted += OttlParser.parse(text.toString(), false).test(SPAN) ? 1 : 0;
            } catch (IllegalArgumentException e) {
                assertThat(e.getMessage()).as(text.toString()).isNotBlank();
            }
        }
        assertThat(accepted).isPositive();
        assertThatThrownBy(() -> OttlParser.parse("(".repeat(100_000), false))
                .hasMessageContaining("more than");
    }
}
