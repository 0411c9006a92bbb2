package io.tempo.junit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class QueryTextTest {

    @Test
    void splitsOutsideStringsAndParentheses() {
        assertThat(
                        QueryText.conditions(
                                "{name=\"a\\\" && }\" && (.b || .c)} >> { .d = `}` } | by(.\"{\")"
                                        + " && {}"))
                .containsExactly(
                        "{ name=\"a\\\" && }\" }",
                        "{ (.b || .c) }",
                        "{ name=\"a\\\" && }\" && (.b || .c) }",
                        "{ .d = `}` }");
    }

    @Test
    void restrictsEveryFilter() {
        assertThat(QueryText.restrict("{} >> {.a || .b = \"$1\"}", ".new"))
                .isEqualTo("{ .new } >> { .new && (.a || .b = \"$1\") }");
        assertThat(QueryText.restrict("count() > 1", ".new")).isEqualTo("{ .new } | count() > 1");
    }
}
