package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Errors and warnings about the settings of Tempo 2 say what to do. */
final class TempoTwoAdviceTest {

    private static String warnings(String yaml) {
        return TestConfigLoader.loadYaml("test", yaml).warnings().toString();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ingester: {max_block_duration: 5m}",
                "compactor: {compaction: {block_retention: 720h}}",
                "distributor: {max_span_attr_byte: 100}",
                "overrides: {ingestion_rate_limit_bytes: 1}",
                "storage: {trace: {block: {version: v2}}}",
            })
    void aRefusedSettingNamesTheCommandThatConvertsIt(String yaml) {
        assertThatThrownBy(() -> ConfigLoader.fromYaml(yaml))
                .hasMessageContaining("tempo config migrate");
    }

    @ParameterizedTest
    @CsvSource({
        "scalable-single-binary, peers.enabled",
        "ingester, is now live-store",
        "compactor, is now backend-worker",
        "metrics-generator-no-local-blocks, is now metrics-generator",
    })
    void aTargetNamesItsSuccessor(String target, String advice) {
        assertThatThrownBy(() -> ConfigLoader.fromYaml("target: " + target))
                .hasMessageContaining(advice);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{memberlist: {join_members: ['a:7946']}, ingester: {}}",
                "ingester: {lifecycler: {ring: {replication_factor: 3}}}",
                "ingester: {lifecycler: {ring: {kvstore: {store: consul}}}}",
            })
    void theMigrationOfARingSaysHowInstancesStayOneServer(String yaml) {
        assertThat(ConfigMigration.migrate("old", yaml).notes())
                .anyMatch(note -> note.contains("peers.enabled"));
        assertThat(ConfigMigration.migrate("old", "ingester: {}").notes())
                .noneMatch(note -> note.contains("peers.enabled"));
    }

    @Test
    void whatAMigrationLeavesBehindIsWarnedOf() {
        assertThat(warnings("overrides: {defaults: {compaction: {compaction_disabled: true}}}"))
                .contains("stops compaction and retention");
        assertThat(warnings("memberlist: {join_members: ['a:7946']}")).contains("peers.enabled");
    }

    @Test
    void theSubprocessorsOfTempoThreesManifestAreAccepted() {
        assertThat(
                        warnings(
                                "metrics_generator: {processor: {span_metrics: {subprocessors: {0:"
                                        + " true, 1: true}}}}"))
                .doesNotContain("subprocessors");
    }
}
