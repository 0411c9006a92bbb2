package io.tempo.junit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class QueryFiltersTest {

    @Test
    void splitsOutsideStringsAndParentheses() {
        assertThat(
                        QueryFilters.conditions(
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
        assertThat(QueryFilters.restrict("{} >> {.a || .b = \"$1\"}", ".new"))
                .isEqualTo("{ .new } >> { .new && (.a || .b = \"$1\") }");
        assertThat(QueryFilters.restrict("count() > 1", ".new"))
                .isEqualTo("{ .new } | count() > 1");
    }
}
