package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.Decoder;
import io.tempo.core.config.schema.Environment;
import io.tempo.core.config.schema.ExpandedText;
import io.tempo.core.config.schema.ExpandedValues;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.Section;
import io.tempo.core.config.schema.YamlDocument;
import io.tempo.core.config.schema.YamlNode;

import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.StringLength;

class DocumentProperties {

    private static final String WHOLE = Documents.text("defaults.yaml");

    @Property(tries = 300)
    void anyTextIsLoadedOrRefusedWithAReason(@ForAll @StringLength(max = 200) String text) {
        loadedOrRefused(text);
    }

    @Property(tries = 100)
    void aDamagedDocumentIsLoadedOrRefusedWithAReason(
            @ForAll @IntRange(max = 30_000) int at, @ForAll char by) {
        int i = Math.min(at, WHOLE.length() - 1);
        loadedOrRefused(WHOLE.substring(0, i) + by + WHOLE.substring(i + 1));
    }

    @Property(tries = 300)
    void anyTextIsExpandedOrRefusedWithAReason(@ForAll @StringLength(max = 60) String text) {
        for (String around : new String[] {"%s", "${%s}", "${A%s}", "${A:-%s", "${A/%s}"}) {
            String input = around.replace("%s", text);
            try {
                ExpandedText expanded =
                        Environment.expand("f", input, java.util.Map.of("A", "value"));
                assertThat(expanded.fill(expanded.marked())).isNotNull();
            } catch (ConfigException e) {
                assertThat(e.getMessage()).startsWith("f:");
            }
        }
    }

    @Property(tries = 1000)
    void anySecretArrivesWhole(@ForAll @StringLength(min = 1, max = 30) String secret) {
        Assume.that(!secret.endsWith("\r")); // with what follows that is one line break
        ExpandedText text =
                Environment.expand(
                        "f",
                        "storage: {trace: {s3: {secret_key: ${A}, bucket: b}}}",
                        java.util.Map.of("A", secret + "\n"));
        YamlNode.Mapping root = ExpandedValues.decide(YamlDocument.parse("f", text), Schema.ROOT);
        Section values = Section.defaults(Schema.ROOT);
        new Decoder().decode(root, values, "");
        assertThat(values.at("storage.trace.s3.secret_key")).isEqualTo(secret);
        assertThat(values.at("storage.trace.s3.bucket")).isEqualTo("b");
    }

    private static void loadedOrRefused(String text) {
        try {
            Documents.load(text);
        } catch (ConfigException e) {
            assertThat(e.problems()).isNotEmpty();
            assertThat(e.getMessage()).isNotBlank();
        }
    }
}
