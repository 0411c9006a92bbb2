package io.tempo.app.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.loader.TenantLimits;
import io.tempo.core.config.schema.ConfigException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerConfigLoaderTest {

    private static final String SHARED = "ui: {queries: [{name: Slow, query: '%s'}]}";
    private static final String RULE =
            "overrides: {%s: {compaction: {trace_retention: [{query: '%s', retention: 1d}]}}}";

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    { duration > }      ; parse error at line 1, col 14
                    { duration > true } ; invalid query
                    """)
    void anInvalidSharedQueryIsAnError(String query, String message) {
        assertThatThrownBy(() -> load(SHARED.formatted(query)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("ui.queries[0].query: " + message);
    }

    @Test
    void aSharedQueryMayUseWhatARetentionRuleMayNot() {
        LoadedConfig loaded = load(SHARED.formatted("{ trace.user = 1 } | rate()"));

        assertThat(loaded.config().ui().queries()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    {                  ; parse error
                    { trace.user = 1 } ; write .user, which matches any span
                    {} | rate()        ; expected a search query, found a metrics query
                    """)
    void anInvalidRetentionRuleIsAnErrorInBothFiles(String query, String message) {
        assertThatThrownBy(() -> load(RULE.formatted("defaults", query)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll(
                        "overrides.defaults.compaction.trace_retention[0].query", message);
        assertThatThrownBy(() -> TenantLimits.parse("t.yaml", RULE.formatted("a", query), load("")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll(
                        "overrides.a.compaction.trace_retention[0].query", message);
    }

    private static LoadedConfig load(String yaml) {
        return ServerConfigLoader.loadYaml("tempo.yaml", yaml);
    }
}
