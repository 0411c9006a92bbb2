package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;

import io.tempo.core.config.Config;
import io.tempo.core.config.Limits;
import io.tempo.core.config.Target;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Random;

final class ConfigMigrationTest {

    /** Has the shape of the file that the single-binary Helm chart writes, and some old keys. */
    private static final String OLD =
            """
            target: scalable-single-binary
            compactor:
              compaction: {block_retention: 24h, compaction_window: 2h, v2_in_buffer_bytes: 1}
            distributor:
              receivers:
                opencensus:
                otlp:
                  protocols:
                    grpc:
            ingester: {max_block_duration: 5m}
            storage:
              trace:
                backend: local
                local: {path: /data/traces}
                wal: {path: /data/wal/}
                block: {version: vParquet3}
            querier: {}
            metrics_generator:
              processor: {local_blocks: {filter_server_spans: false}}
              traces_storage: {path: /data/generator}
            overrides:
              per_tenant_override_config: /conf/overrides.yaml
              ingestion_rate_limit_bytes: 1_000
              max_search_bytes_per_trace: 0
              metrics_generator_processors: [local-blocks, span-metrics]
            """;

    private static Config migrated(String yaml) {
        return ConfigLoader.fromYaml(ConfigMigration.migrate("old", yaml).yaml());
    }

    @Test
    void keepsRetentionLimitsAndVolumes() {
        Config config = migrated(OLD);
        assertThat(config.target()).isEqualTo(Target.ALL);
        assertThat(config.backendWorker().compaction().blockRetention()).hasHours(24);
        assertThat(
                        config.backendScheduler()
                                .provider()
                                .compaction()
                                .compaction()
                                .compactionWindow())
                .hasHours(2);
        assertThat(config.liveStore().wal().path()).hasToString("/data/wal/live-store");
        Limits limits = config.overrides().defaults();
        assertThat(limits.ingestion().rateLimitBytes()).isEqualTo(1000);
        assertThat(limits.metricsGenerator().processors()).containsExactly("span-metrics");
        assertThat(config.overrides().enableLegacyOverrides()).isTrue();
        assertThat(migrated("compactor: {disabled: true}").overrides().defaults().compaction())
                .matches(Limits.Compaction::compactionDisabled);
    }

    @Test
    void namesAllThatItRemovesAndChangesNothingTheSecondTime() {
        ConfigMigration.Result first = ConfigMigration.migrate("old", OLD);
        assertThat(String.join("\n", first.notes()))
                .contains(
                        "compactor (compaction.v2_in_buffer_bytes)",
                        "ingester (max_block_duration)",
                        "receivers.opencensus",
                        "traces_storage",
                        "max_search_bytes_per_trace",
                        "vParquet3");
        assertThat(ConfigMigration.migrate("new", first.yaml()))
                .isEqualTo(new ConfigMigration.Result(first.yaml(), List.of()));
    }

    @Test
    void refusesToGuessTheRetention() {
        String twice = OLD + "backend_worker: {compaction: {block_retention: 48h}}";
        assertThatThrownBy(() -> migrated(twice)).hasMessageContainingAll("old:3:", "48h");
        assertThatThrownBy(() -> migrated("compactor: ${COMPACTOR}"))
                .hasMessageContaining("write them out");
    }

    @Test
    void valuesKeepTheirMeaning() {
        String secret = "storage:\n  trace:\n    s3:\n      secret_key: ${KEY:-a}\n";
        assertThat(ConfigMigration.migrate("old", secret).yaml()).isEqualTo(secret);
        Random random = new Random(36);
        String alphabet = "a1 '\"\\\n\t#:-{[*&é";
        for (int i = 0; i < 200; i++) {
            StringBuilder text = new StringBuilder("x".repeat(random.nextInt(2)));
            random.ints(1 + random.nextInt(6), 0, alphabet.length())
                    .forEach(at -> text.append(alphabet.charAt(at)));
            String yaml =
                    """
                    metrics_generator:
                      registry: {external_labels: {%1$s: %1$s}}
                      processor:
                        span_metrics: {dimension_mappings: [{name: n, source_labels: [%1$s, 1]}]}
                    """
                            .formatted(JsonNodeFactory.instance.textNode(text.toString()));
            assertThat(migrated(yaml)).as(yaml).isEqualTo(ConfigLoader.fromYaml(yaml));
        }
    }
}
