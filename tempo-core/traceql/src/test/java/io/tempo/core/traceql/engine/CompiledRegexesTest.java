package io.tempo.core.traceql.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;

class CompiledRegexesTest {

    private final CompiledRegexes regexes = new CompiledRegexes();

    @Test
    void testsTheWholeText() {
        byte[] text = "xGET\n/cart".getBytes(StandardCharsets.UTF_8);
        TextTest test = regexes.get("[A-Z]{3}./c?art");
        assertThat(test.test(text, 1, text.length - 1)).isTrue();
        assertThat(test.test(text, 0, text.length)).isFalse();
        assertThat(regexes.get("[A-Z]{3}./c?art")).isSameAs(test);
    }

    @ParameterizedTest
    @ValueSource(strings = {"((a{1000}){1000}){1000}", "a{1001}", "("})
    void refusesWhatAQueryMayNotHave(String pattern) {
        assertThatThrownBy(() -> regexes.get(pattern))
                .isInstanceOf(TraceQlEvaluationException.class)
                .hasMessageStartingWith("invalid regular expression: ");
    }
}
