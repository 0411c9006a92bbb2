package io.tempo.core.regex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegexesTest {

    @Test
    void matchesTheWholeTextAcrossLines() {
        assertThat(Regexes.compile("a.c").matches("a\nc")).isTrue();
        assertThat(Regexes.compile("a.c").matches("xa.c")).isFalse();
        assertThat(Regexes.compile("a|bc").matches("ac")).isFalse();
        assertThat(Regexes.compile("(?i)get /.*").matches("GET /x")).isTrue();
        assertThat(Regexes.compile("[]a]{2,3}\\Q(((\\E").matches("]a(((")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"(", "[", "a**", "\\", "(?=x)", "a{1001}", "\\1"})
    void refusesWhatIsNone(String pattern) {
        assertThatThrownBy(() -> Regexes.compile(pattern))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s", "(%s)", "^(?:%s)$"})
    void aListOfValuesMayBeAsLongAsAQuery(String form) {
        String pods =
                IntStream.range(0, 5000)
                        .mapToObj(pod -> Integer.toHexString(pod * 0x9E3779B9) + "\\.shop.\\(a\\)")
                        .collect(Collectors.joining("|"));
        com.google.re2j.Pattern pattern = Regexes.compile(form.formatted(pods));

        assertThat(pattern.matches("0.shop-(a)")).isTrue();
        assertThat(pattern.matches(Integer.toHexString(4999 * 0x9E3779B9) + ".shop-(a)")).isTrue();
        assertThat(pattern.matches("0-shop-(a)")).isFalse();
    }

    @Test
    void refusesWhatWouldNotFit() {
        for (String pattern :
                new String[] {
                    "((a{1000}){1000}){1000}",
                    "(".repeat(20_000) + "a" + ")".repeat(20_000),
                    "[a-z](\\Qxxxx\\E|[[:alpha:]]{500}){500}",
                    "x".repeat(200_000),
                    "x" + "(z?){1000}".repeat(2),
                    "(?:z|)".repeat(2000),
                    "\\b".repeat(8000),
                    "(" + "x".repeat(200) + "){999}",
                }) {
            assertThatThrownBy(() -> Regexes.compile(pattern))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageStartingWith("regular expression ");
        }
    }
}
