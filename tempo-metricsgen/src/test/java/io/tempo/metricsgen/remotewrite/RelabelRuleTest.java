package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.loader.ConfigLoader;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

class RelabelRuleTest {

    private static RelabelRule rule(String yaml) throws IOException {
        String config =
                "metrics_generator: {storage: {remote_write: [{url: 'http://h',"
                        + " write_relabel_configs: [{"
                        + yaml
                        + "}]}]}}";
        var receiver =
                ConfigLoader.fromYaml(config).metricsGenerator().storage().remoteWrite().getFirst();
        return RelabelRule.of("rule", receiver.writeRelabelConfigs().getFirst());
    }

    /** Labels are {@code a=foo, b=Bar}; a dash is for a series that is left out. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "source_labels: [a], target_label: c | {a=foo, b=Bar, c=foo}",
                "source_labels: [a, b], target_label: c | {a=foo, b=Bar, c=foo;Bar}",
                "source_labels: [a, b], separator: '', regex: '(o.*)', target_label: c"
                        + " | {a=foo, b=Bar}",
                "source_labels: [a], regex: '(f)(?P<rest>.*)', target_label: 'x_$1',"
                        + " replacement: '${rest}-$2-$1x-$$' | {a=foo, b=Bar, x_f=oo-oo--$}",
                "source_labels: [a], target_label: a, replacement: '' | {b=Bar}",
                "source_labels: [a], target_label: '$1-' | {a=foo, b=Bar}",
                "target_label: c, replacement: fixed | {a=foo, b=Bar, c=fixed}",
                "action: keep, source_labels: [a], regex: fo+ | {a=foo, b=Bar}",
                "action: keep, source_labels: [a], regex: fo | -",
                "action: Drop, source_labels: [none], regex: '' | -",
                "action: keepequal, source_labels: [a], target_label: b | -",
                "action: dropequal, source_labels: [a], target_label: b | {a=foo, b=Bar}",
                "action: lowercase, source_labels: [b], target_label: b | {a=foo, b=bar}",
                "action: uppercase, source_labels: [b], target_label: c | {a=foo, b=Bar, c=BAR}",
                "action: labelmap, regex: '(a)', replacement: 'new_$1' | {a=foo, b=Bar, new_a=foo}",
                "action: labeldrop, regex: a | {b=Bar}",
                "action: labelkeep, regex: a | {a=foo}",
                // MD5("foo") ends with edef654fccc4a4d8
                "action: hashmod, source_labels: [a], modulus: 1000, target_label: h"
                        + " | {a=foo, b=Bar, h=696}",
            })
    void changesLabelsAsPrometheusDoes(String yaml, String expected) throws IOException {
        TreeMap<String, String> labels = new TreeMap<>(Map.of("a", "foo", "b", "Bar"));

        boolean kept = rule(yaml).apply(labels);

        assertThat(kept ? labels.toString() : "-").isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "action: hash | rule.action: expected replace, keep, drop",
                "action: replace | rule.target_label: replace needs it",
                "action: hashmod, target_label: a | rule.modulus: is required for hashmod",
                "action: keep, regex: '(' | rule.regex: ",
            })
    void saysWhatIsWrong(String yaml, String message) {
        assertThatThrownBy(() -> rule(yaml))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith(message);
    }
}
