package io.tempo.core.config.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** YAML as people and templates write it. */
final class YamlDocumentTest {

    @ParameterizedTest
    @ValueSource(strings = {"a: 1\n---\n", "---\n# head\n---\na: 1\n...\n---\n# end", "a: 1\n---"})
    void emptyDocumentsAreIgnored(String text) {
        assertThat(YamlDocument.parse("file", text).entries())
                .extracting(YamlNode.Entry::key)
                .containsExactly("a");
    }

    @Test
    void aSecondDocumentIsRefused() {
        assertThatThrownBy(() -> YamlDocument.parse("file", "a: 1\n---\nb: 2\n"))
                .hasMessageContainingAll("file:3:1", "second YAML document");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"a: [*]", "é😀: *\n", "a:\n  - *.example.com", "*:\n  b: 1", "a: @home"})
    void saysWhatNeedsQuotes(String text) {
        assertThatThrownBy(() -> YamlDocument.parse("file", text))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("needs quotes");
    }
}
