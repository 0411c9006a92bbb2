package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.loader.ConfigLoader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** {@code tempo config migrate}. */
final class MigrateCommandTest {

    @TempDir private Path folder;

    private Outcome migrate(String yaml) throws IOException {
        Path file = Files.writeString(folder.resolve("old.yaml"), yaml);
        return Outcome.of("config", "migrate", file.toString());
    }

    @Test
    void printsTheNewFileAndListsTheChangesApart() throws IOException {
        Outcome outcome =
                migrate(
                        """
                        compactor: {compaction: {block_retention: 24h}}
                        ingester: {max_block_duration: 5m}
                        storage: {trace: {backend: local, local: {path: /data/traces}}}
                        """);
        assertThat(outcome.code()).as(outcome.err()).isZero();
        assertThat(
                        ConfigLoader.fromYaml(outcome.out())
                                .backendWorker()
                                .compaction()
                                .blockRetention())
                .hasHours(24);
        assertThat(outcome.err()).contains("ingester (max_block_duration)");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "overrides: {shop: {ingestion_rate_limit_bytes: 1000}} | 0 | shop",
                "server: {http_listen_port: '${PORT}'} | 0 | check it with -config.verify",
                "'' | 1 | old.yaml is empty",
                "{server: {}, nonsense: 1} | 1 | nonsense",
                "server: {http_listen_port: many} | 1 | server.http_listen_port",
                "overrides: {shop: {ingestion_rate_limit_bytes: many}} | 1 | rate_limit_bytes",
            })
    void failsIfTheFileOrTheResultHasErrors(String yaml, int code, String message)
            throws IOException {
        Outcome outcome = migrate(yaml);
        assertThat(outcome.code()).as(outcome.err()).isEqualTo(code);
        assertThat(outcome.err()).contains(message);
    }
}
