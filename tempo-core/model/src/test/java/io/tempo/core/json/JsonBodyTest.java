package io.tempo.core.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.Charset;

final class JsonBodyTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {"a": 1}, "b": 2}             | expected one value and nothing after it, at line 1, column 9
                    {"a": 1}}                     | expected one value and nothing after it, at line 1, column 9
                    {"a": 1} {"b": 2}             | expected one value and nothing after it, at line 1, column 9
                    {"a": 1} // why               | expected one value and nothing after it, at line 1, column 9
                    , {"a": 1}                    | expected a value, got ',', at line 1, column 1
                    {"a": 1, "a": 2}              | expected "a" only once, at line 1, column 15
                    {"a": {"b": 1}, "a": {}}      | expected "a" only once, at line 1, column 22
                    {"a": [{"b": 1, "b": [2]}]}   | expected "b" only once, at line 1, column 22
                    {"a\\n\\"": 1, "a\\n\\"": 2}  | expected "a\\n\\"" only once, at line 1, column 23
                    """)
    void saysWhatIsWrongAndWhere(String body, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JsonBody.parse(body.getBytes(UTF_8)))
                .withMessage("not valid JSON: " + message);
    }

    /** As Notepad and PowerShell save it. */
    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void aFileWithAByteOrderMarkIsRead(Charset charset) {
        byte[] body = "\uFEFF{\"note\": \"café\"} \r\n".getBytes(charset);

        assertThat(JsonBody.parse(body).toString()).isEqualTo("{\"note\":\"café\"}");
    }

    @Test
    void aLegacyEncodingIsNamedAsTheCause() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JsonBody.parse("{\"note\": \"café\"}".getBytes(ISO_8859_1)))
                .withMessageContainingAll("expected text in UTF-8", "line 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " \r\n"})
    void aBlankBodyHasNoValue(String body) {
        assertThat(JsonBody.parse(body.getBytes(UTF_8)).isMissingNode()).isTrue();
    }
}
