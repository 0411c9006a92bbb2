package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

final class TenantSettingsTest {

    @TempDir private Path directory;

    /** Without "*", the entry would keep the blocks that Tempo wrote, however old they are. */
    @ParameterizedTest
    @CsvSource({"inherits, false, true", "inherits, true, false", "states, false, false"})
    void aRetentionFromTheWildcardStillSparesTheBlocksThatTheDefaultSpares(
            String tenant, boolean workerRetentionIsSet, boolean spares) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("overrides.yaml"),
                        """
                        overrides:
                          "*": {compaction: {block_retention: 90d}}
                          inherits: {ingestion: {rate_limit_bytes: 1}}
                          states: {compaction: {block_retention: 90d}}
                        """);
        LoadedConfig loaded =
                ServerConfigLoader.loadYaml(
                        "main", "overrides: {per_tenant_override_config: '%s'}".formatted(file));
        try (Overrides overrides = Overrides.start(loaded, new SimpleMeterRegistry())) {
            TenantSettings settings =
                    new TenantSettings(
                            loaded.config(), overrides, workerRetentionIsSet, false, false);

            RetentionPolicy policy = settings.compactionPolicy(new TenantId(tenant)).retention();

            assertThat(policy.blocks()).isEqualTo(Duration.ofDays(90));
            assertThat(policy.sparesEarlierBlocks()).isEqualTo(spares);
        }
    }
}
