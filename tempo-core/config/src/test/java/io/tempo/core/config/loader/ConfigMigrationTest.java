package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;

import io.tempo.core.config.Config;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.Target;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        OverrideLimits limits = config.overrides().defaults();
        assertThat(limits.ingestion().rateLimitBytes()).isEqualTo(1000);
        assertThat(limits.metricsGenerator().processors()).containsExactly("span-metrics");
        assertThat(config.overrides().enableLegacyOverrides()).isTrue();
        assertThat(migrated("compactor: {disabled: true}").overrides().defaults().compaction())
                .matches(OverrideLimits.Compaction::compactionDisabled);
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
        ConfigMigration.Result second = ConfigMigration.migrate("new", first.yaml());
        assertThat(second.yaml()).isEqualTo(first.yaml());
        assertThat(second.notes()).isEmpty();
    }

    @Test
    void renamedKeysKeepTheirValues() {
        String old =
                """
                distributor: {max_span_attr_byte: 200000, log_received_traces: true}
                querier: {query_timeout: 45s}
                storage:
                  trace:
                    s3: {insecure_skip_verify: true}
                    azure: {storage-account-name: shop, container-name: traces}
                    block: {row_group_size_bytes: 5000000}
                """;
        String renamed =
                """
                distributor: {max_attribute_bytes: 200000, log_received_spans: {enabled: true}}
                querier: {trace_by_id: {query_timeout: 45s}}
                storage:
                  trace:
                    s3: {tls_insecure_skip_verify: true}
                    azure: {storage_account_name: shop, container_name: traces}
                    block: {parquet_row_group_size_bytes: 5000000}
                """;
        assertThat(migrated(old)).isEqualTo(ConfigLoader.fromYaml(renamed));
        assertThatThrownBy(() -> ConfigLoader.fromYaml(old))
                .hasMessageContaining("it is now distributor.max_attribute_bytes");
    }

    @Test
    void keepsNamedReceiversAndWarnsOfThoseOnLocalhost() {
        String old =
                """
                distributor:
                  receivers:
                    otlp: {protocols: {grpc: }}
                    otlp/browsers: {protocols: {http: {endpoint: "0.0.0.0:4319"}}}
                """;
        assertThat(migrated(old).distributor().receivers().named()).containsOnlyKeys("browsers");
        assertThat(ConfigMigration.migrate("old", old).warnings())
                .singleElement()
                .asString()
                .contains("receivers.otlp.protocols.grpc", "localhost:4317", "0.0.0.0:4317");
    }

    @Test
    void aFileWithProfilesHasTheLimitsOfTenants() {
        String file =
                "{profiles: {audit: {compaction: {block_retention: 90d}}}, overrides: {a: {profile:"
                        + " audit}}}";

        String migrated = ConfigMigration.migrate("old", file).yaml();

        var limits =
                TenantLimits.parse("new", migrated, TestConfigLoader.load(List.of())).byTenant();
        assertThat(limits.get("a").compaction().blockRetention()).hasDays(90);
    }

    @Test
    void profilesAreUnknownInAMainFile() {
        String file = "{server: {}, profiles: {}, overrides: {defaults: {}}}";

        assertThatThrownBy(() -> ConfigMigration.migrate("old", file))
                .hasMessageContaining("profiles: unknown key");
    }

    @Test
    void migratesTheLimitsOfTenants() {
        String old =
                """
                overrides:
                  audit.eu:
                    ingestion_rate_limit_bytes: 20000000
                    block_retention: 2160h
                    max_search_bytes_per_trace: 0
                    metrics_generator_processors: [local-blocks, span-metrics]
                  "*": {ingestion: {burst_size_bytes: 7000000}}
                """;
        ConfigMigration.Result result = ConfigMigration.migrate("old", old);
        var limits =
                TenantLimits.parse("new", result.yaml(), TestConfigLoader.load(List.of()))
                        .byTenant();
        assertThat(limits.get("audit.eu").compaction().blockRetention()).hasHours(2160);
        assertThat(limits.get("audit.eu").metricsGenerator().processors())
                .containsExactly("span-metrics");
        assertThat(limits.get("*").ingestion().burstSizeBytes()).isEqualTo(7_000_000);
        assertThat(result.notes()).anyMatch(note -> note.contains("max_search_bytes_per_trace"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {apiVersion: v1, kind: ConfigMap, data: {tempo.yaml: x}} | Kubernetes object
                    {tempo: {retention: 24h}} | Helm chart
                    {ingester: {replicas: 3}} | Helm chart
                    {receivers: {otlp: }, exporters: {debug: }} | none of its keys
                    {compactor: {compaction: {block_retentoin: 1h}}} | block_retentoin: unknown key
                    {server: {http_listen_prot: 80}} | did you mean http_listen_port
                    {server: {}, overrides: {audit: {block_retention: 1h}}} | overrides.audit
                    {overrides: {a: {global: {}, max_bytes_per_trace: 1}}} | in the flat form
                    """)
    void refusesWhatItDoesNotUnderstand(String yaml, String message) {
        assertThatThrownBy(() -> ConfigMigration.migrate("old", yaml))
                .hasMessageContainingAll("old:1:", message);
    }

    @Test
    void aVariableInBracketsMayStillStandForSeveralItems() {
        String old = "distributor: {receivers: {kafka: {brokers: [${BROKERS:-a:1,b:2}, c:3]}}}";
        assertThat(ConfigMigration.migrate("old", old).yaml())
                .contains("brokers: [${BROKERS:-a:1,b:2}, c:3]\n");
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

    @Test
    void dropsTheKeysThatOnlyTemposPrintedDefaultsHave() {
        Config config =
                migrated(
"""
metrics_generator:
  disable_local_blocks: false
  disable_grpc: false
  processor: {span_metrics: {subprocessors: {0: true, 1: true}}}
block_builder: {wal: {v2_encoding: none, search_encoding: none, version: vParquet4}}
live_store: {wal: {v2_encoding: none, search_encoding: none, version: vParquet4}}
overrides: {user_configurable_overrides: {client: {azure: {use_v2_sdk: false}}}}
backend_scheduler:
  tenant_measurement_interval: 1m
  maintenance_interval: 2m
  provider: {compaction: {backoff: {min_period: 1s}, compaction: {v2_in_buffer_bytes: 1}}}
""");
        assertThat(config.backendScheduler().maintenanceInterval()).hasMinutes(2);
    }
}
