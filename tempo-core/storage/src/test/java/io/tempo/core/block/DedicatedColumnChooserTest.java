package io.tempo.core.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

final class DedicatedColumnChooserTest {

    private static final int SPANS = 1_000;

    private final DedicatedColumnChooser choice = new DedicatedColumnChooser();

    private static SpanColumns spans(int count, BiConsumer<TestSpans, Integer> attributes) {
        TestSpans spans = new TestSpans();
        spans.resource(Map.of("service.name", "shop", "cloud.region", "north"));
        for (int i = 0; i < count; i++) {
            spans.begin(i + 1, i + 1, 0);
            attributes.accept(spans, i);
            spans.end();
        }
        return spans.columns();
    }

    private List<DedicatedColumn> choose(BiConsumer<TestSpans, Integer> attributes) {
        return choice.of(BlockVersion.VPARQUET5, spans(SPANS, attributes));
    }

    private static DedicatedColumn span(String name, DedicatedColumn.Type type) {
        return new DedicatedColumn(AttributeScope.SPAN, name, type);
    }

    @Test
    void whatManyHaveGetsAColumnOfItsType() {
        assertThat(
                        choose((spans, i) -> {
                            spans.attribute("user", "u" + i).attribute("size", (long) i);
                            spans.attribute("ratio", 0.5).attribute("url.path", "/");
                            if (i % 20 == 0) {
                                spans.event(1, "e", Map.of("exception.type", "E"));
                            }
                            if (i % 21 == 0) {
                                spans.attribute("rare", "x");
                            }
                        }))
                .containsExactlyInAnyOrder(
                        new DedicatedColumn(
                                AttributeScope.RESOURCE,
                                "cloud.region",
                                DedicatedColumn.Type.STRING),
                        span("url.path", DedicatedColumn.Type.STRING),
                        span("user", DedicatedColumn.Type.STRING),
                        span("size", DedicatedColumn.Type.INT),
                        new DedicatedColumn(
                                AttributeScope.EVENT,
                                "exception.type",
                                DedicatedColumn.Type.STRING));
    }

    @Test
    void aNameWithTwoTypesGetsOneColumn() {
        DedicatedColumn text = span("code", DedicatedColumn.Type.STRING);
        DedicatedColumn number = span("code", DedicatedColumn.Type.INT);

        assertThat(withIntegers(50)).contains(number).doesNotContain(text);
        assertThat(withIntegers(40)).as("stays").contains(number).doesNotContain(text);
        assertThat(withIntegers(20)).contains(text).doesNotContain(number);
        assertThat(withIntegers(60)).as("stays").contains(text).doesNotContain(number);
    }

    private List<DedicatedColumn> withIntegers(int percent) {
        return choose((spans, i) -> spans.attribute("code", i % 100 < percent ? 200L : "200"));
    }

    @Test
    void ofFewSpansNothingIsConcluded() {
        SpanColumns few = spans(SPANS - 1, (spans, i) -> spans.attribute("user", "u"));
        assertThat(choice.of(BlockVersion.VPARQUET5, few)).isEqualTo(DedicatedColumns.DEFAULTS);
    }

    @Test
    void aChoiceStaysWhileItFits() {
        List<DedicatedColumn> first =
                choose((spans, i) ->
                        spans.attribute("a", "1").attribute("b", "2").attribute("c", "3"));
        // One more is too rare, one of the others is missing.
        assertThat(
                        choose((spans, i) -> {
                            spans.attribute("c", "3").attribute("a", "1");
                            if (i % 50 == 0) {
                                spans.attribute("d", "4");
                            }
                        }))
                .isSameAs(first);
        assertThat(choose((spans, i) -> spans.attribute("d", "4").attribute("a", "1")))
                .contains(span("d", DedicatedColumn.Type.STRING));
    }

    @Test
    void theSameSpansLeadToTheSameChoice() {
        BiConsumer<TestSpans, Integer> some =
                (spans, i) -> spans.attribute("b", "2").attribute("a", "1");
        BiConsumer<TestSpans, Integer> others =
                (spans, i) -> spans.attribute("a", "1").attribute("b", "3");
        assertThat(choose(some))
                .isEqualTo(
                        new DedicatedColumnChooser()
                                .of(BlockVersion.VPARQUET5, spans(SPANS, others)));
    }

    @Test
    void whereThereIsNoRoomTheMostFrequentWin() {
        int room = BlockVersion.VPARQUET5.dedicatedCapacity(DedicatedColumn.Type.INT);
        BiConsumer<TestSpans, Integer> aThird =
                (spans, i) ->
                        IntStream.range(0, i % 3 == 0 ? room : 0)
                                .forEach(n -> spans.attribute("third" + n, 1L));
        assertThat(choose(aThird)).hasSize(room + 1);
        List<DedicatedColumn> chosen =
                choose((spans, i) -> {
                    aThird.accept(spans, i);
                    spans.attribute("all", 1L);
                    if (i % 2 == 0) {
                        spans.attribute("half", 1L);
                    }
                });
        assertThat(chosen)
                .hasSize(room + 1)
                .contains(span("all", DedicatedColumn.Type.INT))
                .doesNotContain(span("half", DedicatedColumn.Type.INT));
    }

    @Test
    void anOlderVersionKeepsTheDefaults() {
        SpanColumns spans = spans(SPANS, (s, i) -> s.attribute("user", "u"));
        assertThat(choice.of(BlockVersion.VPARQUET4, spans)).isEqualTo(DedicatedColumns.DEFAULTS);
    }
}
