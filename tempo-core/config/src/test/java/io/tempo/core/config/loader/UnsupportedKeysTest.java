package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.schema.ConfigProblem;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Which keys without effect only warn, and which prevent the start. */
final class UnsupportedKeysTest {

    private static final String TLS =
            "distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: ':4317', tls:"
                    + " {cert_file: a, key_file: b, %s}}}}}}";
    private static final String REMOTE_WRITE =
            "metrics_generator: {storage: {remote_write: [{url: 'http://a', %s}]}}\n"
                    + "overrides: {defaults: {metrics_generator: {processors: [span-metrics]}}}";

    @TempDir private Path folder;

    private LoadedConfig load(String yaml) throws IOException {
        Path file = Files.writeString(folder.resolve("t.yaml"), yaml);
        return TestConfigLoader.load(List.of("-config.file=" + file), Map.of());
    }

    private String warning(String yaml) throws IOException {
        List<ConfigProblem> warnings = load(yaml).warnings();
        assertThat(warnings).hasSize(1);
        return warnings.getFirst().toString();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    backend_worker: {compaction: {retention_block_concurrency: 4}} | retention_block_concurrency
                    overrides: {defaults: {read: {query_budget: {mode: enabled}}}} | query_budget.mode
                    live_store_client: {grpc_client_config: {keepalive_time: 20s}} | keepalive_time
                    querier: {frontend_worker: {grpc_client_config: {keepalive_timeout: 5s}}} | keepalive_timeout
                    querier: {blocklist_polling: false} | querier.blocklist_polling
                    querier: {partition_ring: {read_lookback_period: 1h}} | partition_ring.read_lookback_period
                    cache: {caches: [{roles: [bloom], redis: {master_name: a, sentinel_password: b}}]} | cache.caches
                    cache: {caches: [{roles: [bloom], memcached: {anything: a}}]} | cache.caches
                    storage: {trace: {redis: {idle_timeout: 1s}}} | storage.trace.redis
                    """)
    void keysOfOtherVersionsOfTempoWarn(String yaml, String key) throws IOException {
        assertThat(warning(yaml))
                .contains("t.yaml:1:")
                .endsWith(key + " is not supported and has no effect");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "backend_worker: {compaction: {block_retension: 720h}}",
                "storage: {trace: {blocklist_pol: 1m}}",
                "cache: {caches: [{role: [bloom], redis: {master_name: a}}]}"
            })
    void misspelledKeysAreStillErrors(String yaml) {
        assertThatThrownBy(() -> load(yaml)).hasMessageContaining("unknown key");
    }

    @Test
    void anUncheckedBlockShowsNoPassword() throws IOException {
        LoadedConfig loaded = load("storage: {trace: {redis: {sentinel_password: hunter2}}}");
        assertThat(loaded.effective().yaml(""))
                .contains("sentinel_password")
                .doesNotContain("hunter2");
    }

    @Test
    void aReceiversCaFileWarnsIfNothingVerifiesClients() throws IOException {
        assertThat(warning(TLS.formatted("ca_file: c")))
                .contains("clients are not verified", "client_ca_file");
        assertThat(warning(TLS.formatted("ca_file: c, client_ca_file: d")))
                .endsWith("tls.ca_file is not supported and has no effect");
        assertThat(warning(TLS.formatted("reload_interval: 1h")))
                .endsWith("reload_interval is not supported and has no effect");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ca_pem: c",
                "max_version: '1.2'",
                "client_ca_file_reload: true",
                "include_insecure_cipher_suites: true",
                "curve_preferences: [P256]"
            })
    void otherKeysOfAReceiversTlsPreventTheStart(String key) {
        assertThatThrownBy(() -> load(TLS.formatted("ca_file: c, " + key)))
                .hasMessageEndingWith(
                        key.replaceFirst(":.*", "") + " is not supported and has no effect");
    }

    @Test
    void insecureCipherSuitesMayBeTurnedOff() throws IOException {
        assertThat(load(TLS.formatted("include_insecure_cipher_suites: false")).warnings())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "internal_server"})
    void curvePreferencesPreventTheStartUnlessTheyAreEmpty(String block) throws IOException {
        assertThat(load(block + ": {tls_curve_preferences: ''}").warnings()).isEmpty();
        assertThatThrownBy(() -> load(block + ": {tls_curve_preferences: X25519}"))
                .hasMessageEndingWith(
                        block + ".tls_curve_preferences is not supported and has no effect");
    }

    @ParameterizedTest
    @ValueSource(strings = {"azuread: {cloud: AzurePublic}", "google_iam: {}"})
    void credentialsWithoutEffectWarnOfTheConsequence(String key) throws IOException {
        assertThat(warning(REMOTE_WRITE.formatted(key)))
                .endsWith("samples are sent without these credentials");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    hunter2 | expected a block such as
                    {X-Key: hunter2} | which is not sent: expected a block with values
                    {X-Key: {value: [hunter2]}} | expected a block with values
                    {X-Key: {secrets: hunter2}} | expected a list of strings in secrets
                    {X-Key: {values: [[hunter2]]}} | expected a list of strings in values
                    {X-Key: {values: []}} | it has no values
                    {X-Key: {secrets: ["hunter2\\nHost: a"]}} | printable ASCII
                    {X Key: {values: [hunter2]}} | not the name of an HTTP header
                    {Content-Type: {values: [hunter2]}} | belongs to the protocol
                    {Expect: {values: [hunter2]}} | belongs to the protocol
                    """)
    void anUnusableHeaderWarnsWithoutItsValue(String headers, String reason) throws IOException {
        assertThat(warning(REMOTE_WRITE.formatted("http_headers: " + headers)))
                .contains("t.yaml:1:", "remote_write[0].http_headers", reason)
                .doesNotContain("hunter2");
    }

    @Test
    void aUsableHeaderDoesNotWarn() throws IOException {
        assertThat(load(REMOTE_WRITE.formatted("http_headers: {X-Key: {values: [1]}}")).warnings())
                .isEmpty();
    }
}
