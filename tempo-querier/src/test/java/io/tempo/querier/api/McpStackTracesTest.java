package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class McpStackTracesTest {

    @Test
    void theTopIsWhereTheErrorWasRaised() {
        assertThat(McpStackTraces.top("Oops\n\tat inner\n\tat outer", 2))
                .isEqualTo("Oops\nat inner\n…");
        assertThat(
                        McpStackTraces.top(
                                "Traceback (most recent call last):\n  outer\n  inner\nOops\n", 2))
                .isEqualTo("…\ninner\nOops");
    }
}
