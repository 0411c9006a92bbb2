package io.tempo.core.overrides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.RateStrategy;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.loader.TenantLimits;
import io.tempo.core.config.loader.TestConfigLoader;
import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

class OverridesTest {

    private static final TenantId A = new TenantId("a");
    private static final TenantId B = new TenantId("b");

    @TempDir Path directory;
    private Path file;

    @BeforeEach
    void nameFile() {
        file = directory.resolve("overrides.yaml");
    }

    /** Never looks at the file by itself. */
    private Overrides start(String text, String... mainKeys) throws IOException {
        Files.writeString(file, text);
        String yaml =
                "overrides:\n  per_tenant_override_config: "
                        + file
                        + "\n  per_tenant_override_period: 0s\n"
                        + String.join("\n", mainKeys);
        return startWith(yaml);
    }

    private static Overrides startWith(String mainFile) {
        return Overrides.start(TestConfigLoader.loadYaml("main", mainFile), new SimpleMeterRegistry());
    }

    @Test
    void withoutAFileEveryTenantHasTheDefaults() {
        OverrideLimits defaults = ConfigLoader.defaults().overrides().defaults();
        try (Overrides overrides = Overrides.of(defaults)) {
            assertThat(overrides.forTenant(A)).isSameAs(defaults);
            assertThat(overrides.reload()).isTrue();
            assertThat(overrides.lastReloadSuccessful()).isTrue();
            assertThat(overrides.tenantsWithLimits()).isEmpty();
            assertThat(overrides.runtimeYaml()).isEqualTo("overrides: {}\n");
        }
    }

    @Test
    void aTenantsEntryStandsForItself() throws IOException {
        try (Overrides overrides =
                start(
                        """
                        overrides:
                          a:
                            ingestion: {rate_limit_bytes: 2e+07, max_traces_per_user: 7}
                            compaction: {block_retention: 3d}
                            storage:
                              parquet_dedicated_columns: [{scope: span, name: x, type: int}]
                        """,
                        "  defaults:",
                        "    ingestion: {rate_strategy: global, retry_info_enabled: false}",
                        "    read: {max_condition_groups_per_tag_query: 5}",
                        "    metrics_generator: {native_histogram_bucket_factor: 2}")) {
            OverrideLimits limits = overrides.forTenant(A);
            assertThat(limits.ingestion().rateLimitBytes()).isEqualTo(20_000_000);
            assertThat(limits.ingestion().maxTracesPerUser()).isEqualTo(7);
            assertThat(limits.compaction().blockRetention()).isEqualTo(Duration.ofDays(3));
            assertThat(limits.storage().parquetDedicatedColumns().getFirst().name()).isEqualTo("x");
            // Left out: nothing, not the default.
            assertThat(limits.global().maxBytesPerTrace()).isZero();
            // But for these.
            assertThat(limits.ingestion().burstSizeBytes()).isEqualTo(30_000_000);
            assertThat(limits.ingestion().rateStrategy()).isEqualTo(RateStrategy.GLOBAL);
            assertThat(limits.ingestion().retryInfoEnabled()).isFalse();
            assertThat(limits.read().maxConditionGroupsPerTagQuery()).isEqualTo(5);
            assertThat(limits.metricsGenerator().nativeHistogramBucketFactor()).isEqualTo(2);

            assertThat(overrides.forTenant(B)).isSameAs(overrides.defaults());
            assertThat(overrides.tenantsWithLimits()).containsExactly("a");
            assertThat(overrides.ofRuntimeFile("a")).isSameAs(limits);
            assertThat(overrides.ofRuntimeFile("b")).isNull();
            assertThat(overrides.runtimeYaml())
                    .contains("    a:\n        ingestion:\n")
                    .contains("rate_limit_bytes: 20000000");
        }
    }

    @Test
    void aTenantsEntryInheritsRetention() throws IOException {
        try (Overrides overrides =
                start(
                        """
                        overrides:
                          a: {ingestion: {rate_limit_bytes: 1}}
                          b: {compaction: {block_retention: 3d, trace_retention: []}}
                        """,
                        "  defaults:",
                        "    compaction:",
                        "      block_retention: 90d",
                        "      compaction_window: 2h",
                        "      compaction_disabled: true",
                        "      max_bytes: 5GiB",
                        "      trace_retention: [{query: '{ status = error }', retention: 1y}]")) {
            assertThat(overrides.forTenant(A).compaction())
                    .isEqualTo(overrides.defaults().compaction());
            assertThat(overrides.forTenant(B).compaction())
                    .isEqualTo(
                            new OverrideLimits.Compaction(
                                    Duration.ofDays(3),
                                    Duration.ofHours(2),
                                    true,
                                    5L << 30,
                                    List.of()));
        }
    }

    @Test
    void aTenantsEntryInheritsMetricsFromTraces() throws IOException {
        try (Overrides overrides =
                start(
                        """
                        overrides:
                          a: {compaction: {block_retention: 3d}}
                          b: {metrics_generator: {processors: [], remote_write_headers: {b: c}}}
                        """,
                        "  defaults:",
                        "    metrics_generator:",
                        "      processors: [span-metrics]",
                        "      max_active_series: 7",
                        "      remote_write_headers: {x: y}",
                        "      processor: {span_metrics: {dimensions: [http.route]}}")) {
            assertThat(overrides.forTenant(A).metricsGenerator())
                    .isEqualTo(overrides.defaults().metricsGenerator());
            OverrideLimits.MetricsGenerator written = overrides.forTenant(B).metricsGenerator();
            assertThat(written.processors()).isEmpty();
            assertThat(written.remoteWriteHeaders()).containsOnlyKeys("b");
            assertThat(written.maxActiveSeries()).isEqualTo(7);
            assertThat(UserLimits.writtenIn(overrides.runtimeEntry(A).orElseThrow()))
                    .as("keys that conflict with the overrides API")
                    .isEmpty();
        }
    }

    @Test
    void aStarIsForTenantsThatAreNotNamed() throws IOException {
        try (Overrides overrides =
                start(
                        """
                        overrides:
                          "*": {ingestion: {rate_limit_bytes: 1}}
                          a: {ingestion: {rate_limit_bytes: 2}}
                        """)) {
            assertThat(overrides.forTenant(A).ingestion().rateLimitBytes()).isEqualTo(2);
            assertThat(overrides.forTenant(B).ingestion().rateLimitBytes()).isEqualTo(1);
        }
    }

    /** The limits of tenant A, whose entry comes before that of "*". */
    private OverrideLimits ofEntry(String worker, String defaults, String wildcard, String entry)
            throws IOException {
        try (Overrides overrides =
                start(
                        "overrides: {a: %s, '*': %s}".formatted(entry, wildcard),
                        "  defaults: " + defaults,
                        "backend_worker: {compaction: {block_retention: %s}}".formatted(worker))) {
            return overrides.forTenant(A);
        }
    }

    /** Expands "errors=30d" to a rule. */
    private static String compaction(String keys) {
        String rule = "trace_retention: [{query: '{ name = \"$1\" }', retention: $2}]";
        return "{compaction: {%s}}"
                .formatted(keys == null ? "" : keys.replaceAll("(\\w+)=(\\w+)", rule));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    # worker | defaults | "*" | entry | expected
                    720h | | block_retention: 90d | | block_retention: 90d
                    720h | | block_retention: 3d | |
                    0s | | block_retention: 90d | |
                    720h | block_retention: 60d | block_retention: 45d | | block_retention: 60d
                    720h | block_retention: 3d | block_retention: 0s | |
                    0s | block_retention: 60d | block_retention: 0s | |
                    720h | | block_retention: 90d | block_retention: 3d | block_retention: 3d
                    720h | | block_retention: 90d | block_retention: 0s |
                    720h | | block_retention: 3d, errors=90d | | block_retention: 90d
                    720h | | block_retention: 3d, errors=90d | block_retention: 30d | block_retention: 30d, errors=90d
                    720h | | errors=0s | block_retention: 30d | block_retention: 30d, errors=0s
                    720h | | errors=90d | block_retention: 100d | block_retention: 100d
                    720h | | errors=90d | block_retention: 3d, health=1d | block_retention: 3d, health=1d
                    720h | slow=120d | errors=90d | block_retention: 3d | block_retention: 3d, trace_retention: [{query: '{ name = "slow" }', retention: 120d}, {query: '{ name = "errors" }', retention: 90d}]
                    720h | health=1d | errors=90d | block_retention: 3d | block_retention: 3d, trace_retention: [{query: '{ name = "errors" }', retention: 90d}, {query: '{ name = "health" }', retention: 3d}]
                    720h | | health=1d | |
                    720h | | errors=0s | | block_retention: 36500d
                    720h | | errors=90d | errors=90d | errors=90d
                    720h | errors=90d | | | errors=90d
                    720h | errors=90d | | trace_retention: [] |
                    720h | health=1d | block_retention: 60d | | block_retention: 60d, health=1d
                    720h | health=1d | trace_retention: [] | | health=30d
                    720h | health=1d | trace_retention: [] | block_retention: 3d | block_retention: 3d, health=3d
                    720h | errors=0s | health=1d | | errors=0s
                    720h | | max_bytes: 1GiB | |
                    720h | max_bytes: 2GiB | max_bytes: 1GiB | | max_bytes: 2GiB
                    720h | max_bytes: 2GiB | max_bytes: 3GiB | | max_bytes: 3GiB
                    720h | max_bytes: 2GiB | max_bytes: 0 | |
                    720h | | compaction_disabled: true | | compaction_disabled: true
                    720h | | compaction_disabled: true | compaction_disabled: false |
                    720h | compaction_disabled: true | compaction_disabled: false | | compaction_disabled: true
                    720h | | compaction_window: 2h | |
                    """)
    void anEntryInheritsFromTheWildcardOnlyWhatKeepsDataLonger(
            String worker, String defaults, String wildcard, String entry, String expected)
            throws IOException {
        OverrideLimits limits =
                ofEntry(worker, compaction(defaults), compaction(wildcard), compaction(entry));

        assertThat(limits.compaction())
                .isEqualTo(ofEntry(worker, "{}", "{}", compaction(expected)).compaction());
    }

    @Test
    void anEntryInheritsCostAttributionButNothingThatDiscardsOrForwards() throws IOException {
        String others =
                "ingestion: {max_attribute_bytes: 9, max_traces_per_user: 9}, global:"
                        + " {max_bytes_per_trace: 9}";
        String defaults = "{cost_attribution: {max_cardinality: 5, dimensions: {team: t}}, %s}";
        String wildcard = "{cost_attribution: {dimensions: {app: a}}, forwarders: [f], %s}";

        OverrideLimits limits =
                ofEntry("0s", defaults.formatted(others), wildcard.formatted(others), "{}");

        assertThat(limits.costAttribution())
                .isEqualTo(new OverrideLimits.CostAttribution(5, Map.of("app", "a")));
        assertThat(limits.forwarders()).isEmpty();
        assertThat(limits.ingestion().maxAttributeBytes()).isZero();
        assertThat(limits.ingestion().maxTracesPerUser()).isZero();
        assertThat(limits.global().maxBytesPerTrace()).isZero();
    }

    @Test
    void withoutAWildcardAnEntryInheritsTheCostAttributionOfTheDefaults() throws IOException {
        try (Overrides overrides =
                start(
                        "overrides: {a: {}, b: {cost_attribution: {dimensions: {}}}}",
                        "  defaults: {cost_attribution: {dimensions: {team: t}}}")) {
            assertThat(overrides.forTenant(A).costAttribution().dimensions())
                    .containsOnlyKeys("team");
            assertThat(overrides.forTenant(B).costAttribution().dimensions()).isEmpty();
        }
    }

    @Test
    void aFileThatIsWrongAtStartIsRefused() {
        assertThatThrownBy(() ->
                        start(
                                """
                                overrides:
                                  a:
                                    ingestion: {rate: 1}
                                    metrics_generator: {span_name_sanitization: drop}
                                other: 1
                                """))
                .isInstanceOf(ConfigException.class)
                .message()
                .isEqualTo(
                        """
                        F:3:17: overrides.a.ingestion.rate: unknown key; known here: \
                        rate_strategy, rate_limit_bytes, burst_size_bytes, max_traces_per_user, \
                        max_global_traces_per_user, tenant_shard_size, max_attribute_bytes, \
                        artificial_delay, creation_grace_period, retry_info_enabled
                        F:4:49: overrides.a.metrics_generator.span_name_sanitization: expected one \
                        of dry_run, enabled, found 'drop'
                        F:5:1: other: unknown key; known here: overrides, profiles\
                        """
                                .replace("F:", file + ":"));
        assertThatThrownBy(() -> startWith("overrides: {per_tenant_override_config: /no/such}"))
                .hasMessage("/no/such: there is no such file");
    }

    @Test
    void aFileThatBecomesWrongChangesNothing() throws IOException {
        try (Overrides overrides = start("overrides: {a: {ingestion: {rate_limit_bytes: 1}}}")) {
            Files.writeString(file, "overrides: {a: {ingestion: {rate_limit_bytes: x}}}");
            assertThat(overrides.reload()).isFalse();
            assertThat(overrides.lastReloadSuccessful()).isFalse();
            assertThat(overrides.forTenant(A).ingestion().rateLimitBytes()).isEqualTo(1);

            Files.delete(file);
            assertThat(overrides.reload()).isFalse();
            assertThat(overrides.forTenant(A).ingestion().rateLimitBytes()).isEqualTo(1);

            Files.writeString(file, "overrides: {a: {ingestion: {rate_limit_bytes: 3}}}");
            assertThat(overrides.reload()).isTrue();
            assertThat(overrides.lastReloadSuccessful()).isTrue();
            assertThat(overrides.forTenant(A).ingestion().rateLimitBytes()).isEqualTo(3);

            Files.writeString(file, "");
            assertThat(overrides.reload()).isTrue();
            assertThat(overrides.forTenant(A)).isSameAs(overrides.defaults());
        }
    }

    @Test
    void anUnchangedFileIsNotReadAgain() throws IOException {
        try (Overrides overrides = start("overrides: {a: {ingestion: {rate_limit_bytes: 1}}}")) {
            OverrideLimits before = overrides.forTenant(A);
            assertThat(overrides.reload()).isTrue();
            assertThat(overrides.forTenant(A)).isSameAs(before);
        }
    }

    @Test
    void theFlatFormMustBeAskedFor() throws IOException {
        String flat =
                """
                overrides:
                  a:
                    ingestion_rate_limit_bytes: 5
                    max_traces_per_user: 6
                    max_bytes_per_trace: 7
                    block_retention: 2d
                    metrics_generator_processors: [span-metrics]
                    metrics_generator_processor_span_metrics_dimensions: [x]
                    metrics_generator_forwarder_workers: 3
                    parquet_dedicated_columns: [{scope: span, name: x, type: int}]
                    forwarders: [f]
                """;
        assertThatThrownBy(() -> start(flat)).hasMessageContaining("enable_legacy_overrides");
        try (Overrides overrides = start(flat, "  enable_legacy_overrides: true")) {
            OverrideLimits limits = overrides.forTenant(A);
            assertThat(limits.ingestion().rateLimitBytes()).isEqualTo(5);
            assertThat(limits.ingestion().maxTracesPerUser()).isEqualTo(6);
            assertThat(limits.global().maxBytesPerTrace()).isEqualTo(7);
            assertThat(limits.compaction().blockRetention()).isEqualTo(Duration.ofDays(2));
            assertThat(limits.metricsGenerator().processors()).containsExactly("span-metrics");
            assertThat(limits.metricsGenerator().processor().spanMetrics().dimensions())
                    .containsExactly("x");
            assertThat(limits.storage().parquetDedicatedColumns()).hasSize(1);
            assertThat(limits.forwarders()).containsExactly("f");
        }
        assertThatThrownBy(() ->
                        start(
                                "overrides: {a: {ingestion_rate_limit_bytes: x}}",
                                "  enable_legacy_overrides: true"))
                .hasMessageContaining(":1:45: overrides.a.ingestion.rate_limit_bytes: expected");
    }

    @Test
    void likelyMistakesAreToldOnce() throws IOException {
        String text =
                """
                overrides:
                  a: {ingestion: {artificial_delay: 3s, rate_limit_bytes: 1}}
                  b: {ingestion: {artificial_delay: 3s, rate_limit_bytes: 0}}
                """;
        assertThat(TenantLimits.parse("o.yaml", text, TestConfigLoader.load(List.of())).warnings())
                .map(Object::toString)
                .containsExactly(
                        "o.yaml:2:19: overrides.a.ingestion.artificial_delay is not supported and"
                                + " has no effect",
                        "o.yaml:3:3: overrides.b: has an ingestion.rate_limit_bytes of 0: its spans"
                                + " are refused");
    }

    @Test
    void theFileIsLookedAtAgainByItself() throws IOException, InterruptedException {
        Files.writeString(file, "overrides: {a: {ingestion: {rate_limit_bytes: 1}}}");
        String yaml =
                "overrides: {per_tenant_override_config: '%s', per_tenant_override_period: 1ms}";
        try (Overrides overrides = startWith(yaml.formatted(file))) {
            Files.writeString(file, "overrides: {a: {ingestion: {rate_limit_bytes: 2}}}");
            Eventually.value(
                    "the new limit holds",
                    () -> overrides.forTenant(A).ingestion().rateLimitBytes(),
                    limit -> limit == 2);
        }
    }
}
