package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Map;

class LogfmtTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            quoteCharacter = '\0',
            value = {
                "name=App\\Jobs\\GetQuotes # App\\Jobs\\GetQuotes",
                "name=\"App\\\\Jobs\\\\GetQuotes\" # App\\Jobs\\GetQuotes",
                "name=\"a \\\"b\\\" \\/c\" # a \"b\" /c",
                "name=\"caf\\u00e9 \\uD83D\\uDE00\" # café 😀",
                "name=\"a\\tb\" # a\tb",
            })
    void readsBackslashes(String tags, String value) {
        assertThat(Logfmt.parse(tags)).isEqualTo(Map.of("name", value));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            quoteCharacter = '\0',
            value = {
                "name=\"App\\Jobs\" # unknown escape \\J at pos 10",
                "name=\"\\u12\" # \\u at pos 7 needs four hex digits",
                "name=\"\\u+123\" # \\u at pos 7 needs four hex digits",
                "name=\"\\u # \\u at pos 7 needs four hex digits",
                "name=\"a\\ # unterminated quoted value at pos 6",
            })
    void refusesWhatIsNoEscape(String tags, String message) {
        assertThatThrownBy(() -> Logfmt.parse(tags))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Property
    void readsWhatItWrites(@ForAll String value) {
        assertThat(Logfmt.parse(Logfmt.format(Map.of("k", value)))).isEqualTo(Map.of("k", value));
    }
}
