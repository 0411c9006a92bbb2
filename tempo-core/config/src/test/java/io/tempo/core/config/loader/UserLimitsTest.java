package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.Section;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;

final class UserLimitsTest {

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    `` | expected a JSON object
                    [] | expected a JSON object
                    {'forwarders': [} | line 1
                    {} {} | not valid JSON
                    {'bad': 1} | unknown field "bad"
                    {'compaction': {'block_retention': '1h'}} | unknown field "compaction"
                    {'metrics_generator': {'max_active_series': 1}} | unknown field "metrics_generator.max_active_series"
                    {'metrics_generator': 5} | metrics_generator: expected
                    {'metrics_generator': {'processor': {'x': {}}}} | metrics_generator.processor.x
                    {'metrics_generator': {'collection_interval': '1s'}} | expected 15s to 5m
                    {'metrics_generator': {'ingestion_time_range_slack': '13h'}} | expected 0s to 12h
                    {'metrics_generator': {'trace_id_label_name': 'x-y'}} | trace_id_label_name
                    {'metrics_generator': {'native_histogram_bucket_factor': 1}} | bucket_factor
                    {'metrics_generator': {'processor': {'span_metrics': {'histogram_buckets': [2, 1]}}}} | strictly increasing
                    {'metrics_generator': {'processor': {'span_metrics': {'intrinsic_dimensions': {'x': true}}}}} | found 'x'
                    {'cost_attribution': {'dimensions': {'a': 'l', 'b': 'l'}}} | cost_attribution.dimensions: label l
                    """)
    void namesWhatIsWrong(String document, String message) {
        assertThatThrownBy(() -> UserLimits.parse(json(document)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void replacesOnlyItsKeysAndLeavesTheBaseAlone() {
        Section base = Section.defaults(Schema.LIMITS);
        base.setAt("metrics_generator.processors", List.of("span-metrics"));
        base.setAt("forwarders", List.of("kept"));
        UserLimits own =
                UserLimits.parse(json("\uFEFF{'metrics_generator': {'processors': []}}\r\n"));

        OverrideLimits merged = OverrideLimits.of(own.over(base));

        assertThat(merged.metricsGenerator().processors()).isEmpty();
        assertThat(merged.forwarders()).containsExactly("kept");
        assertThat(merged.ingestion()).isEqualTo(OverrideLimits.of(base).ingestion());
        assertThat(OverrideLimits.of(base).metricsGenerator().processors()).hasSize(1);
    }

    /** Any value at any key is refused, or gives limits that can be shown and stored again. */
    @Test
    void acceptedDocumentsRoundTrip() throws IOException {
        List<String> values =
                List.of(
                        "null",
                        "true",
                        "-1",
                        "2.5",
                        "1e999",
                        "99999999999999999999",
                        "''",
                        "'30s'",
                        "'both'",
                        "[]",
                        "[null]",
                        "[1, 2]",
                        "['a']",
                        "[[]]",
                        "[{}]",
                        "{}",
                        "{'a': null}",
                        "{'service': true}",
                        "{'a': 'b'}",
                        "[{'name': 'n'}]",
                        "[{'include': {'match_type': 'strict', 'attributes': [{'key': 'k', 'value':"
                                + " 1}]}}]");
        Section defaults = Section.defaults(Schema.LIMITS);
        List<String> shapes = new ArrayList<>();
        shapes(new ObjectMapper().readTree(UserLimits.of(defaults).toBytes()), "%s", shapes);
        Random random = new Random(36);
        UserLimits limits = UserLimits.NONE;
        int accepted = 0;
        for (int i = 0; i < 2000; i++) {
            String patch =
                    shapes.get(random.nextInt(shapes.size()))
                            .formatted(values.get(random.nextInt(values.size())));
            try {
                limits = limits.patched(json(patch));
            } catch (IllegalArgumentException refused) {
                continue;
            }
            accepted++;
            OverrideLimits expected = OverrideLimits.of(limits.over(defaults));
            assertThat(OverrideLimits.of(UserLimits.parse(limits.toBytes()).over(defaults)))
                    .as(patch)
                    .isEqualTo(expected);
            assertThat(
                            OverrideLimits.of(UserLimits.of(limits.over(defaults)).over(defaults))
                                    .forwarders())
                    .isEqualTo(expected.forwarders());
        }
        assertThat(accepted).isBetween(200, 1500);
    }

    private static void shapes(JsonNode block, String outer, List<String> into) {
        for (Map.Entry<String, JsonNode> field : block.properties()) {
            String shape = outer.formatted("{'" + field.getKey() + "': %s}");
            into.add(shape);
            shapes(field.getValue(), shape, into);
        }
    }
}
