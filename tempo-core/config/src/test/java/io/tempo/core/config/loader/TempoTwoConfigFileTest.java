package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A server starts with a file of Tempo 2, unless it could then miss spans. */
final class TempoTwoConfigFileTest {

    private static final String OLD =
            """
            compactor: {compaction: {block_retention: 48h}}
            storage: {trace: {backend: local, local: {path: /d/traces}, wal: {path: /d/wal}}}
            """;
    private static final String RECEIVERS =
            "distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: '0.0.0.0:4317'}}}}}\n";

    @TempDir private Path folder;

    private LoadedConfig load(String yaml, String... flags) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(flags));
        arguments.add("-config.file=" + Files.writeString(folder.resolve("t.yaml"), yaml));
        return TestConfigLoader.load(arguments, Map.of("KEEP", "72h"));
    }

    @Test
    void fileIsConvertedWithItsRetentionAndEachChangeIsReportedOnce() throws IOException {
        LoadedConfig loaded = load(OLD + RECEIVERS + "ingester: {}", "-mem-ballast-size-mbs=1024");
        assertThat(loaded.config().backendWorker().compaction().blockRetention()).hasHours(48);
        assertThat(loaded.positions().get("backend_worker.compaction.block_retention").line())
                .isOne();
        assertThat(loaded.config().liveStore().wal().path()).hasToString("/d/wal/live-store");
        assertThat(loaded.warnings().toString())
                .containsOnlyOnce("moved compactor.compaction.block_retention")
                .containsOnlyOnce("removed ingester")
                .containsOnlyOnce("-mem-ballast-size-mbs: has no effect")
                .contains("compactor must have stopped");
    }

    @Test
    void vParquet3InAComponentsFileIsNoSignOfTempoTwo() {
        String yaml =
                """
                target: live-store
                storage: {trace: {backend: local, local: {path: /d}, block: {version: vParquet3}}}
                """;
        assertThatThrownBy(() -> load(yaml))
                .hasMessageContainingAll("storage.trace.block.version", "vParquet4", "vParquet5")
                .hasMessageNotContainingAny("Tempo 2", "target", "migrate");
    }

    private static TenantLimits entries(LoadedConfig loaded) {
        String yaml =
                """
                overrides:
                  scoped: {ingestion: {rate_limit_bytes: 1}}
                  stated: {ingestion: {rate_limit_bytes: 1}, compaction: {block_retention: 1h}}
                """;
        return TenantLimits.parse("tenants", yaml, loaded);
    }

    /** An entry's retention of 0 stands for the compactor's. */
    @ParameterizedTest
    @CsvSource({"720h, 48h, 0", "48h, 720h, 720", "0s, 48h, 0", "720h, 0s, 0"})
    void entryWithoutARetentionGetsTheLongerOne(String compactor, String defaults, int hours)
            throws IOException {
        String limits =
                "overrides: {defaults: {compaction: {block_retention: %s}}}".formatted(defaults);

        var byTenant = entries(load(OLD.replace("48h", compactor) + RECEIVERS + limits)).byTenant();

        assertThat(byTenant.get("scoped").compaction().blockRetention()).hasHours(hours);
        assertThat(byTenant.get("stated").compaction().blockRetention()).hasHours(1);
    }

    @Test
    void limitsThatTempoTwoDidNotInheritAreNamedOnce() throws IOException {
        String limits = "overrides: {defaults: {compaction: {compaction_window: 2h}}}";

        TenantLimits converted = entries(load(OLD + RECEIVERS + limits));

        assertThat(converted.byTenant().get("scoped").compaction().compactionWindow()).hasHours(2);
        assertThat(converted.warnings())
                .singleElement()
                .asString()
                .contains("compaction.compaction_window", "scoped, stated");
    }

    @Test
    void entryOfAFileThatIsNotConvertedInheritsWithoutAWarning() throws IOException {
        TenantLimits limits =
                entries(
                        load(
                                OLD.replace("compactor", "backend_worker")
                                        + "overrides: {defaults: {compaction: {block_retention:"
                                        + " 1h}}}"));

        assertThat(limits.byTenant().get("scoped").compaction().blockRetention()).hasHours(1);
        assertThat(limits.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"24h, true", "48h, false"})
    void migrationWarnsIfEntriesWouldGetAnotherRetention(String defaults, boolean warns) {
        String limits =
                "overrides: {per_tenant_override_config: t.yaml, defaults: {compaction:"
                        + " {block_retention: "
                        + defaults
                        + "}}}";

        List<String> warnings = ConfigMigration.migrate("old", OLD + limits).warnings();

        assertThat(warnings.stream().anyMatch(line -> line.contains("block_retention")))
                .isEqualTo(warns);
    }

    @Test
    void variablesAreExpandedBeforeTheConversion() throws IOException {
        String yaml = "compactor:\n  compaction:\n    block_retention: ${KEEP}\n" + RECEIVERS;
        assertThat(
                        load(yaml, "-config.expand-env")
                                .config()
                                .backendWorker()
                                .compaction()
                                .blockRetention())
                .isEqualTo(Duration.ofDays(3));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    memberlist: {join_members: [a]} | -log.level=info | peers: {enabled: true}
                    ingester: {lifecycler: {ring: {replication_factor: 3}}} | -target=all | peers: {enabled: true}
                    ingester: {lifecycler: {ring: {kvstore: {store: multi}}}} | -target=all | peers: {enabled: true}
                    target: scalable-single-binary | -log.level=info | set target: all
                    target: all | -target=querier | set target: all
                    ingestor: {} | -log.level=info | t.yaml:4:1: ingestor: unknown key
                    server: {http_listen_port: x} | -log.level=info | t.yaml:4:
                    """)
    void refusalNamesTheLine(String line, String flag, String advice) {
        assertThatThrownBy(() -> load(OLD + RECEIVERS + line, flag)).hasMessageContaining(advice);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    distributor: {} | 0.0.0.0:4317
                    distributor: {receivers: {opencensus: }} | 0.0.0.0:4317
                    distributor: {receivers: {otlp: {protocols: }}} | 0.0.0.0:4317
                    distributor: {receivers: {otlp: {protocols: {http: }}}} | endpoint: 0.0.0.0:4318
                    distributor: {receivers: {zipkin: }} | endpoint: 0.0.0.0:9411
                    distributor: {receivers: {zipkin: {endpoint: ''}, otlp: {protocols: {http: }}}} | endpoint: 0.0.0.0:4318
                    distributor: {receivers: {opencensus: {endpoint: ':55678'}, zipkin: }} | endpoint: 0.0.0.0:9411
                    distributor: {receivers: {kafka: {brokers: [a:1]}, zipkin: }} | endpoint: 0.0.0.0:9411
                    """)
    void receiversWithoutAnAddressAreRefused(String line, String advice) {
        assertThatThrownBy(() -> load(OLD + line)).hasMessageContaining(advice);
    }

    @Test
    void namedLinesAndFlagsEndTheRefusal() throws IOException {
        String yaml =
                """
                memberlist: {join_members: [a]}
                peers: {enabled: false}
                distributor: {receivers: {otlp: {protocols: {http: }}}}
                """;
        assertThat(load(OLD + yaml, "-distributor.receivers.otlp.http.endpoint=:4318").warnings())
                .isNotEmpty();
    }

    @Test
    void validFileKeepsItsFolderAlthoughAMigrationWouldChangeIt() throws IOException {
        LoadedConfig loaded =
                load(
                        """
                        overrides: {enable_legacy_overrides: true, max_traces_per_user: 1}
                        storage: {trace: {backend: local, wal: {path: /d/wal}}}
                        """);
        assertThat(loaded.config().liveStore().wal().path())
                .hasToString("/var/tempo/live-store/traces");
    }

    @Test
    void typingErrorInABlockWithoutEffectIsNoSignOfTempoTwo() {
        assertThatThrownBy(() -> load(RECEIVERS + "memberlist: {bind_prot: 1}"))
                .hasMessageContaining("unknown key");
    }

    @Test
    void runtimeFileIsConvertedToo() throws IOException {
        LoadedConfig loaded = load(OLD + RECEIVERS + "overrides: {per_tenant_override_config: o}");
        String limits = "overrides: {a: {max_traces_per_user: 7, max_search_bytes_per_trace: 1}}";
        assertThat(TenantLimits.parse("o", limits, loaded).warnings().toString())
                .contains("removed overrides.a.max_search_bytes_per_trace");
    }

    @ParameterizedTest
    @CsvSource({"block_retention, 24h", "block_retention, 336h", "compacted_block_retention, 2h"})
    void ignoredRetentionNamesTheRightKey(String key, String value) throws IOException {
        String yaml =
                "backend_scheduler: {provider: {compaction: {compaction: {%s: %s}}}}"
                        .formatted(key, value);
        assertThat(load(yaml).warnings().toString())
                .contains("has no effect: backend_worker.compaction." + key);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    otlp: {protocols: {grpc: {endpoint: ':4317'}}}, zipkin: | zipkin
                    otlp: {protocols: {grpc: {endpoint: 'tempo:4317'}, http: }} | otlp.protocols.http
                    zipkin: {endpoint: ':9411'}, otlp: {protocols: {grpc: {}}} | otlp.protocols.grpc
                    otlp/a: {protocols: {grpc: {endpoint: ':1'}}}, zipkin: {} | zipkin
                    """)
    void receiverBesideOneWithAnEndpointStaysOnLocalhost(String receivers, String unreachable)
            throws IOException {
        LoadedConfig loaded = load(OLD + "distributor: {receivers: {%s }}".formatted(receivers));
        assertThat(loaded.warnings())
                .filteredOn(warning -> warning.message().contains("has no endpoint"))
                .singleElement()
                .asString()
                .contains(
                        "receivers."
                                + unreachable
                                + " has no endpoint, so it listens on localhost:",
                        "no other container or machine reaches it");
    }
}
