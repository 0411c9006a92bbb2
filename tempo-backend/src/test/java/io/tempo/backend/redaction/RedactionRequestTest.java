package io.tempo.backend.redaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.time.Instant;

class RedactionRequestTest {

    @Test
    void timesAreSecondsOrText() {
        RedactionRequest request =
                parse("{\"traceIds\": [\"1f\"], \"start\": 7, \"end\": \"1970-01-01T00:00:09Z\"}");

        assertThat(request.traces().from()).isEqualTo(Instant.ofEpochSecond(7));
        assertThat(request.traces().to()).isEqualTo(Instant.ofEpochSecond(9));
        assertThat(request.dryRun()).isFalse();
    }

    @Test
    void aBodyThatIsCutOffIsExplained() {
        assertThatThrownBy(() -> parse("{\"traceIds\": [\"1f\""))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("the text ends early");
    }

    /** If the rest were ignored, a dry run would delete the traces. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {"traceIds": ["1f"]}, "dryRun": true} | one value and nothing after it
                    {"traceIds": ["1f"], "dryRun": true, "dryRun": false} | expected "dryRun" only once
                    """)
    void aBodyWithTextBesideItsValueOrARepeatedNameIsRefused(String body, String message) {
        assertThatThrownBy(() -> parse(body))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(message, "line 1");
    }

    private static RedactionRequest parse(String body) {
        return RedactionRequest.parse(body.getBytes(StandardCharsets.UTF_8));
    }
}
