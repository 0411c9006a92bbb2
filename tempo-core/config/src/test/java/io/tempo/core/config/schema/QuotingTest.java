package io.tempo.core.config.schema;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import java.util.Map;

final class QuotingTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/a,b", "true", "null", "~", "1e3", "a:", "a: b", "a #b", "-", "\"\\", "é😀", "a\n",
                "\t\001", "\177", "\205", "\233"
            })
    void aYamlLibraryReadsRenderedTextBack(String text) {
        Section section = Section.defaults(Schema.ROOT);
        section.set("http_api_prefix", text);

        String yaml = Rendering.difference(section, Section.defaults(Schema.ROOT));

        assertThat(new Load(LoadSettings.builder().build()).loadFromString(yaml))
                .isEqualTo(Map.of("http_api_prefix", text));
    }
}
