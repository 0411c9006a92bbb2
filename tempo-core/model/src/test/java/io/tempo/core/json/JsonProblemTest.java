package io.tempo.core.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;

import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpJson;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;

/** Words for JSON that is none. */
final class JsonProblemTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static JsonProblem problem(String json) {
        try {
            JSON.readTree(json);
        } catch (JsonProcessingException e) {
            return JsonProblem.of(e);
        }
        throw new AssertionError("read " + json);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{                | ends early: expected a name in quotes",
                "{\"a\"           | ends early",
                "{\"a\":          | ends early",
                "{\"a\": [1, 2    | ends early: expected a value or the end of the list",
                "{\"a\": \"b      | ends within a string",
                "{\"a             | ends within a string",
                "{\"a\": 1 \"b\"} | not valid JSON: expected",
                "[1 2]            | not valid JSON: expected a value or the end of the list",
                "nothing          | not valid JSON: expected a value",
                "{a: 1}           | not valid JSON: expected a name in quotes",
                "]                | not valid JSON: expected a value, got ']'",
                "{\"a\": NaN}       | the value of \"a\", got NaN without quotes",
                "[-Infinity]      | a value or the end of the list, got -Infinity without quotes",
                "{\"a\": None}      | the value of \"a\", got 'None'",
                "{\"a\": }          | the value of \"a\", got '}'",
                "{'a': 1}         | expected a name in quotes with its value, or the end of the"
                        + " object, got '''",
                "{\"a\": [1,]}      | expected another entry after the comma, got ']'",
                "{\"a\": 1,}        | expected another entry after the comma, got '}'",
                "{\"a\": 1]         | expected a name in quotes with its value, or the end of the"
                        + " object, got ']'",
                "[1.]             | expected a number such as 0.5, got ']'",
                "[+1]             | expected a number such as 0.5, got '+'",
                "[\"C:\\Data\"]      | expected a backslash within a string to be doubled, as \\\\",
                "[\"a\tb\"]         | expected line breaks, tabs and the like within a string to be"
                        + " escaped, as \\n"
            })
    void saysWhatWhereAndWhatWasExpected(String json, String words) {
        JsonProblem problem = problem(json.strip());
        assertThat(problem.what()).contains(words);
        assertThat(problem.line()).isEqualTo(1);
        assertThat(problem.column()).isPositive();
        assertThat(problem.toString())
                .endsWith("at line 1, column " + problem.column())
                .doesNotContain("Source")
                .doesNotContain("REDACTED")
                .doesNotContain("\n");
    }

    @Test
    void countsLines() {
        assertThat(problem("{\n\n  \"a\": ?\n}").line()).isEqualTo(3);
    }

    @Test
    void saysHowMuchIsRead() {
        assertThat(problem("[".repeat(5000)).what()).contains("at most 1000 levels");
        assertThat(problem("[" + "1".repeat(5000) + "]").what()).contains("numbers of 1000");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{\"resourceSpans\": [ | line 1, column 20: the text ends early: expected a value",
                "{\"resourceSpans\": [{\"resource\": {\"attributes\": [{\"key\": \"a | within a"
                        + " string",
                "{\"resourceSpans\": x | not valid JSON: expected"
            })
    void spansAsJsonAreRefusedInTheseWords(String json, String words) {
        assertThatThrownBy(() -> OtlpJson.toProtobuf(json.strip().getBytes(StandardCharsets.UTF_8)))
                .isInstanceOf(OtlpException.class)
                .hasMessageStartingWith("malformed OTLP/JSON at line 1, column ")
                .hasMessageContaining(words)
                .message()
                .doesNotContain("REDACTED");
    }
}
