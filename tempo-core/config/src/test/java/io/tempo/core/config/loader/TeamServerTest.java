package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.Config;

import org.junit.jupiter.api.Test;

import java.util.List;

/** A team's server needs only flags, and a first file says what it changes. */
final class TeamServerTest {

    @Test
    void flagsSetLimitsAndTokensAndChangeNoAddress() {
        LoadedConfig loaded =
                TestConfigLoader.load(
                        List.of(
                                "-backend-worker.compaction.max-bytes=5GiB",
                                "-backend-worker.compaction.block-retention=1.5d12h",
                                "-auth.tokens-file=tokens.yaml",
                                "-server.allowed-hosts=a.example,b.example"));
        Config config = loaded.config();
        assertThat(config.backendWorker().compaction().maxBytes()).isEqualTo(5L << 30);
        assertThat(config.backendWorker().compaction().blockRetention()).hasDays(2);
        assertThat(config.auth().orElseThrow().requiresTokens()).isTrue();
        assertThat(config.server().allowedHosts()).containsExactly("a.example", "b.example");
        assertThat(config.server().httpListenAddress()).isEqualTo("localhost");
        assertThat(loaded.defaultsChangedByFile()).isEmpty();
    }

    @Test
    void fileListsTheChangedDefaultsThatItDoesNotSet() {
        assertThat(Documents.load("server: {log_level: info}").defaultsChangedByFile())
                .containsExactly(
                        "distributor.exceptions_from_logs: false instead of true",
                        "overrides.defaults.metrics_generator.processors: none instead of"
                                + " [service-graphs, span-metrics]");
        assertThat(
                        Documents.load("distributor: {exceptions_from_logs: false}")
                                .defaultsChangedByFile())
                .noneMatch(line -> line.contains("exceptions_from_logs"));
    }

    @Test
    void authEnabledMeansMultitenancyAndWarnsWithoutTokens() {
        LoadedConfig loaded = TestConfigLoader.load(List.of("-auth.enabled"));
        assertThat(loaded.config().multitenancyEnabled()).isTrue();
        assertThat(loaded.warnings().toString()).contains("asks for no token", "-auth.tokens-file");
        assertThat(
                        TestConfigLoader.load(List.of("-auth.enabled", "-auth.tokens-file=t"))
                                .warnings())
                .isEmpty();
    }
}
