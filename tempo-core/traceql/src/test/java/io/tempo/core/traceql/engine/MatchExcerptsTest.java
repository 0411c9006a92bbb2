package io.tempo.core.traceql.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.traceql.SearchWords;

import org.junit.jupiter.api.Test;

class MatchExcerptsTest {

    private static String excerpt(String text, String words) {
        AnyValue value = AnyValue.newBuilder().setStringValue(text).build();
        return MatchExcerpts.of(value, SearchWords.of(words), 20).getStringValue();
    }

    @Test
    void aLongValueIsCutAroundItsFirstMatch() {
        String filler = "-".repeat(100);
        assertThat(excerpt(filler + "Refund" + filler, "refund"))
                .isEqualTo("…----Refund----------…");
        assertThat(excerpt("refund" + filler, "refund")).isEqualTo("refund--------------…");
        assertThat(excerpt("4711" + filler + "no. 47", "47")).isEqualTo("…--------------no. 47");
    }

    @Test
    void shortValuesAndCharactersStayWhole() {
        assertThat(excerpt("a refund", "refund")).isEqualTo("a refund");
        assertThat(excerpt("😀".repeat(50) + "pay" + "😀".repeat(50), "pay"))
                .isEqualTo("…😀😀😀pay😀😀😀😀😀…");
        AnyValue number = AnyValue.newBuilder().setIntValue(47).build();
        assertThat(MatchExcerpts.of(number, SearchWords.of("47"), 1)).isEqualTo(number);
    }
}
