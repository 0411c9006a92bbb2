package io.tempo.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.stream.Collectors;

final class JsonValueProperties {

    private static String document(String text, long number) {
        String escaped =
                text.chars()
                        .mapToObj(c ->
                                c < ' ' || c == '"' || c == '\\'
                                        ? "\\u%04x".formatted(c)
                                        : Character.toString(c))
                        .collect(Collectors.joining());
        return "{\"a\": [\"%s\\n\\\"\", %d, null, {}], \"b\" : true}".formatted(escaped, number);
    }

    @Property(tries = 200)
    void readsWhatWasWritten(@ForAll String text, @ForAll long number) {
        JsonValue json = JsonValue.parse(document(text, number));
        assertThat(json.get("a").items()).hasSize(4);
        assertThat(json.get("a").items().get(0).text()).isEqualTo(text + "\n\"");
        assertThat(json.get("a").items().get(1).number()).isEqualTo(number);
        assertThat(json.get("b").text()).isEqualTo("true");
        assertThat(json.get("c").get("d").exists()).isFalse();
    }

    @Property(tries = 200)
    void refusesACutDocument(@ForAll String text, @ForAll int cut) {
        String whole = document(text, 1);
        assertThatThrownBy(() ->
                        JsonValue.parse(whole.substring(0, Math.floorMod(cut, whole.length()))))
                .hasMessageContaining("not valid JSON");
    }
}
