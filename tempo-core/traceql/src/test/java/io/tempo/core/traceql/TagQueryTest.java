package io.tempo.core.traceql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TagQueryTest {

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '\0',
            value = {
                "{ .a = 1 } => { .a = 1 }",
                "{ .a = 1 && .b = } => { (.a = 1) && true }",
                "{ .a = 1 && span:name =~ => { (.a = 1) && true }",
                "{ .a = 1 && (.b != && name = `x`) => { (.a = 1) && (true && (name = `x`)) }",
                "{ .a = 1 => { .a = 1 }",
                "{ .a = 1 && .b > } | rate( => { (.a = 1) && true }",
                "{ .a = 1 } | { .b = 2 } | rate() => { .a = 1 }",
                "{ .a = 1 && } => { (.a = 1) && true }",
                "{ .a = 1 && name = \" => { (.a = 1) && true }",
                "{ .a = 1 && name = \"GET /ca => { (.a = 1) && true }",
                "{ .a = 1 && name = \"\" } => { (.a = 1) && true }",
                "{ name =~ \"\" && .a = 1 } => { true && (.a = 1) }",
                "{ .a = 1 && name != \"\" } => { (.a = 1) && (name != ``) }",
                "{ .a = 1 && na => { (.a = 1) && true }",
                "{ .a = 1 && resource. } => { (.a = 1) && true }",
                "{ .a = 1 && span:na && .b = 2 } => { (.a = 1) && true }",
                "{ .a = 1 && duration > 5x } => { (.a = 1) && true }",
                "{ .a = 1 && name = 5 } => { (.a = 1) && true }",
                "{ .a = 1 && (.b = 2 || .c => { (.a = 1) && ((.b = 2) || .c) }",
                "{ (.a = 1 || .b = 2) && na } => { ((.a = 1) || (.b = 2)) && true }",
            })
    void usesWhatIsThere(String text, String filter) {
        TagQuery query = TagQuery.parse(text, 100);
        assertThat(query.filter().isEmpty()).isFalse();
        assertThat(query.filter().orElseThrow().text()).isEqualTo(filter);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{}",
                "{ .a }",
                "{ true }",
                "{ .a = }",
                "{ .a = 1 || .b = }",
                "{ .a = 1 || .b }",
                "{ .a = 1 } >> { .b = 2 }",
                "{ .a = 1 || }",
                "{ .a = 1 || name = \"",
                "{ .a = \"\" }",
                "{ .a =~ `(` }",
                "{ 1 + 1 }",
                "{ .a = \"x",
                "nonsense",
                "({ .a = 1 } | rate()) * 2",
                "count() > 1",
            })
    void otherwiseDoesNotFilter(String text) {
        assertThat(TagQuery.parse(text, 100)).isEqualTo(TagQuery.UNFILTERED);
        assertThat(TagQuery.parse(text, 100).filter()).isEmpty();
    }

    @Test
    void countsAlternatives() {
        String text = "{ .a = 1 && (.b = 2 || .c = 3) && true || .d != nil }";
        assertThat(TagQuery.parse(text, 3).filter()).isPresent();
        assertThatThrownBy(() -> TagQuery.parse(text, 2))
                .isInstanceOf(TagQuery.TooManyGroupsException.class);
    }

    @Test
    void limitsAlternatives() {
        String text = "{ (.a = 1 || .b = 2) && (.c = 3 || .d = 4) }";
        assertThat(TagQuery.parse(text, 4).filter()).isPresent();
        assertThatThrownBy(() -> TagQuery.parse(text, 3))
                .isInstanceOf(TagQuery.TooManyGroupsException.class)
                .hasMessage(
                        "maximum condition groups reached (limit: 3). Reduce the number of OR"
                                + " conditions in the query");
        String pair = "(.a = 1 || .b = 2)";
        assertThatThrownBy(
                        () -> TagQuery.parse("{ " + (pair + " && ").repeat(300) + pair + "}", 100))
                .isInstanceOf(TagQuery.TooManyGroupsException.class);
    }
}
