package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.Config;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

class ConfigChecksTest {

    private static List<String> warnings(String yaml) {
        return Documents.load(yaml).warnings().stream().map(ConfigProblem::toString).toList();
    }

    @Test
    void aTinyDurationWithoutAUnitWarnsAndPlausibleNumbersDoNot() {
        assertThat(warnings("metrics_generator: {processor: {service_graphs: {wait: 10}}}"))
                .anyMatch(w -> w.contains("wait: 10 has no unit and means 10 nanoseconds"));
        assertThat(
                        warnings(
                                """
                                backend_worker:
                                  compaction:
                                    block_retention: 3600000000000
                                    compacted_block_retention: 0
                                    max_bytes: 50000000000
                                """))
                .noneMatch(w -> w.contains("unit"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "query_frontend: {query_end_cutoff: 1h} | query_frontend.query_end_cutoff: expected"
                        + " at most",
                "query_frontend: {search: {default_result_limit: 9, max_result_limit: 5}} |"
                        + " query_frontend.search.default_result_limit: expected at most",
                "query_frontend: {trace_by_id: {query_shards: 1}} |"
                    + " query_frontend.trace_by_id.query_shards: expected at least 2 and at most"
                    + " 100000, found 1",
                "ui: {frame_ancestors: [\"https://a.example; script-src *\"]} |"
                        + " ui.frame_ancestors: expected origins such as",
                "ui: {links: [{title: Logs, url: 'javascript:alert(1)'}]} | ui.links[0].url:"
                        + " expected an address",
                "ui: {links: [{title: Logs, url: 'https://{host}/'}]} | ui.links[0].url: expected",
                "ui: {queries: [{name: All, query: '{}'}, {name: All, query: '{}'}]} | ui.queries[1].name: expected a name that no other",
                "query_frontend: {url_deny_list: ['(']} | query_frontend.url_deny_list: expected a"
                        + " regular expression",
                "query_frontend: {url_deny_list: ['((a{1000}){1000}){1000}']} |"
                        + " regular expression too large",
                "backend_scheduler: {work: {prune_age: 90s}} |"
                    + " backend_scheduler.provider.compaction.measure_interval: expected at most"
                    + " half",
                "backend_scheduler: {provider: {redaction: {rescan_delay: 1h}}} |"
                        + " backend_scheduler.provider.redaction.rescan_delay: expected less",
                "backend_scheduler: {provider: {compaction: {min_input_blocks: 5}}} |"
                        + " min_input_blocks: expected at most max_input_blocks, 4",
                "backend_worker: {compaction: {max_bytes: 50}} | add a unit, such as 50GiB",
                "overrides: {defaults: {compaction: {max_bytes: 500}}} | means 500 bytes",
                "backend_worker: {compaction: {block_retention: 30}} | means 30 nanoseconds",
                "backend_worker: {compaction: {block_retention: 2592000000}} | has no unit",
                "backend_worker: {compaction: {compacted_block_retention: 1}} | has no unit",
                "backend_worker: {compaction: {max_bytes: 5 apples}} | expected a size such as 50GiB",
                "storage: {trace: {s3: {part_size: 5}}} | storage.trace.s3.part_size: expected 0 or"
                        + " at least",
                "http_api_prefix: x | http_api_prefix: expected a leading slash",
                "cache: {caches: [{roles: [bloom], redis: {endpoint: a}, memcached: {host: b}}]} |"
                        + " cache.caches[0]: expected either memcached or redis",
                "cache: {caches: [{roles: [bloom, bloom], redis: {endpoint: a}}]} |"
                        + " cache.caches[0]: role bloom is claimed twice",
                "cache: {caches: [{roles: [none], redis: {endpoint: a}}]} | cache.caches[0].roles:"
                        + " expected one of",
                "overrides: {defaults: {cost_attribution: {dimensions: {a: b-c}}}} | '''b-c'' is not a"
                        + " label'",
                "overrides: {defaults: {cost_attribution: {dimensions: {a: l, b: l}}}} | label l is"
                        + " used twice",
                "ingest: {kafka: {sasl_username: u}} | ingest.kafka.sasl_username: expected both",
                "ingest: {kafka: {target_consumer_lag_at_startup: 1m}} | expected at most"
                        + " max_consumer_lag_at_startup",
            })
    void contradictionsAreErrorsWithTheirPlace(String yaml, String message) {
        assertThatThrownBy(() -> Documents.load(yaml))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message);
    }

    @Test
    void dedicatedColumns() {
        assertThatThrownBy(
                        () ->
                                Documents.load(
                                        """
                                        storage:
                                          trace:
                                            block:
                                              parquet_dedicated_columns:
                                              - {scope: span, name: a, type: string}
                                              - {scope: span, name: a, type: int}
                                              - {scope: resource, name: '', type: int}
                                              - {scope: link, name: b, type: bool}
                                              - {name: c}
                                        """))
                .message()
                .isEqualTo(
                        """
                        tempo.yaml:8:17: storage.trace.block.parquet_dedicated_columns[3].scope: \
                        expected one of resource, span, event, found 'link'
                        tempo.yaml:8:38: storage.trace.block.parquet_dedicated_columns[3].type: \
                        expected one of string, int, found 'bool'
                        tempo.yaml:9:9: storage.trace.block.parquet_dedicated_columns[4]: scope is \
                        missing
                        tempo.yaml:9:9: storage.trace.block.parquet_dedicated_columns[4]: type is \
                        missing\
                        """);
        assertThatThrownBy(
                        () ->
                                Documents.load(
                                        """
                                        storage:
                                          trace:
                                            block:
                                              parquet_dedicated_columns:
                                              - {scope: span, name: a, type: string}
                                              - {scope: span, name: a, type: int}
                                              - {scope: resource, name: '', type: int}
                                        """))
                .message()
                .isEqualTo(
                        """
                        tempo.yaml:6:9: storage.trace.block.parquet_dedicated_columns[1]: span \
                        attribute a is listed twice
                        tempo.yaml:7:9: storage.trace.block.parquet_dedicated_columns[2]: name is \
                        empty\
                        """);
    }

    @Test
    void likelyMistakesAreWarnings() {
        assertThat(
                        warnings(
                                """
                                live_store: {complete_block_timeout: 1m}
                                backend_worker: {compaction: {retention_concurrency: 0}}
                                distributor:
                                  receivers: {otlp: {protocols: {}}}
                                query_frontend: {trace_by_id: {concurrent_shards: 60}}
                                backend_scheduler:
                                  provider: {compaction: {compaction: {block_retention: 48h}}}
                                """))
                .anyMatch(
                        w ->
                                w.endsWith(
                                        "backend_worker.compaction.block_retention applies instead, which is"
                                            + " 336h0m0s by default. Set that key to 48h0m0s"))
                .anyMatch(
                        w -> w.startsWith("tempo.yaml:1:14: live_store.complete_block_timeout is"))
                .anyMatch(w -> w.contains("retention_concurrency is 0: 10 is used"))
                .anyMatch(w -> w.contains("distributor.receivers: names no protocol"))
                .anyMatch(w -> w.contains("concurrent_shards is more than query_shards"));
    }

    @Test
    void keysWithoutEffectAreNamedOnceEachWhereTheyAreSetToSomething() {
        assertThat(
                        warnings(
                                """
                                distributor:
                                  receivers:
                                    otlp: {protocols: {grpc: {endpoint: ":4317", auth: {a: b}}}}
                                    zipkin:
                                    jaeger: {protocols: {thrift_http: }}
                                  override_ring_key: distributor
                                memberlist: {join_members: [a:1], bind_port: 7946}
                                cache:
                                  caches: [{roles: [bloom], memcached: {host: h}}]
                                usage_report: {reporting_enabled: false}
                                enable_go_runtime_metrics: true
                                """))
                .containsExactly(
                        "tempo.yaml:3:50: distributor.receivers.otlp.protocols.grpc.auth is not"
                                + " supported and has no effect",
                        "peers.enabled is not set, so the instances of memberlist.join_members do"
                                + " not see each other's recent spans",
                        "tempo.yaml:7:14: memberlist.join_members is not supported and has no"
                                + " effect",
                        "tempo.yaml:9:3: cache.caches is not supported and has no effect");
    }

    @Test
    void whatWouldStayOpenIsRefusedAtStart(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("t.yaml");
        Files.writeString(
                file, "distributor: {receivers: {otlp: {protocols: {grpc: {auth: {a: b}}}}}}");
        assertThatThrownBy(() -> TestConfigLoader.load(List.of("-config.file=" + file)))
                .hasMessageEndingWith(
                        ":1:53: distributor.receivers.otlp.protocols.grpc.auth is not supported and"
                                + " has no effect");
    }

    @Test
    void aBackendThatThereIsNotIsRefusedAtStart() {
        assertThat(warnings("storage: {trace: {backend: gcs}}").getFirst())
                .contains("storage.trace.gcs.bucket_name", "is required");
        assertThatThrownBy(() -> TestConfigLoader.load(List.of("-storage.trace.backend=azure")))
                .hasMessageContaining("storage.trace.azure.container_name");
        assertThatThrownBy(() -> TestConfigLoader.load(List.of("-storage.trace.backend=s3")))
                .hasMessageContaining("storage.trace.s3.bucket is required");
    }

    /** A single-process document with everything that such documents usually hold. */
    @Test
    void aTypicalDocumentLoads() {
        LoadedConfig loaded =
                Documents.load(
                        """
                        stream_over_http_enabled: true
                        multitenancy_enabled: true
                        server: {http_listen_port: 3200, log_level: info}
                        distributor:
                          receivers: {otlp: {protocols: {grpc: {endpoint: "tempo:4317"}}}}
                        metrics_generator:
                          registry: {external_labels: {source: tempo}}
                          storage:
                            path: /var/tempo/generator/wal
                            remote_write: [{url: "http://p:9090/api/v1/write", send_exemplars: true}]
                        query_frontend: {mcp_server: {enabled: true}}
                        storage:
                          trace:
                            backend: local
                            wal: {path: /var/tempo/wal}
                            local: {path: /var/tempo/blocks}
                        overrides:
                          defaults:
                            metrics_generator:
                              processors: [span-metrics, service-graphs]
                              generate_native_histograms: both
                        usage_report: {reporting_enabled: false}
                        """);
        Config config = loaded.config();
        OverrideLimits limits = config.overrides().defaults();
        assertThat(config.multitenancyEnabled()).isTrue();
        assertThat(config.server().httpListenPort()).isEqualTo(3200);
        assertThat(config.storage().trace().local().path()).hasToString("/var/tempo/blocks");
        assertThat(limits.metricsGenerator().processors())
                .containsExactly("span-metrics", "service-graphs");
        assertThat(limits.metricsGenerator().generateNativeHistograms()).isEqualTo("both");
        assertThat(limits.ingestion().rateLimitBytes()).isEqualTo(30_000_000);
        assertThat(config.metricsGenerator().storage().remoteWrite().getFirst().url())
                .isEqualTo("http://p:9090/api/v1/write");
        assertThat(config.distributor().receivers().otlpHttp()).isEmpty();
    }
}
