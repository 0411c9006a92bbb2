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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Settings that are valid, but would leave a ready server useless without a word. */
final class UnconvertedFileTest {

    private static final String STORAGE = "storage: {trace: {backend: local, local: {path: /d}}}\n";
    private static final String RECEIVER =
            "distributor: {receivers: {otlp: {protocols: {http: }}}}\n";

    @TempDir private Path folder;

    private LoadedConfig load(String yaml, String... flags) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(flags));
        arguments.add("-config.file=" + Files.writeString(folder.resolve("t.yaml"), yaml));
        return TestConfigLoader.load(arguments, Map.of());
    }

    @ParameterizedTest
    @CsvSource({"/tempo/, /tempo", "/a/b//, /a/b", "/tempo, /tempo", "/, ''"})
    void aFinalSlashOfThePrefixIsIgnored(String written, String prefix) throws IOException {
        assertThat(load(STORAGE + "http_api_prefix: " + written).config().httpApiPrefix())
                .isEqualTo(prefix);
    }

    @Test
    void aReceiverWithoutAnEndpointGetsAWarning() throws IOException {
        assertThat(load(STORAGE + RECEIVER).warnings().toString())
                .containsOnlyOnce("receivers.otlp.protocols.http has no endpoint")
                .contains("localhost:4318");
        assertThat(
                        load(
                                        STORAGE + RECEIVER,
                                        "-distributor.receivers.otlp.http.endpoint=localhost:1")
                                .warnings())
                .isEmpty();
        assertThat(load(STORAGE).warnings()).isEmpty();
    }

    @Test
    void theIgnoredPathOfTheOldLogNamesTheKeyToSet() throws IOException {
        String yaml =
                "storage: {trace: {backend: local, local: {path: /d}, wal: {path: /d/wal}}}\n";

        assertThat(load(yaml).warnings().toString())
                .contains("storage.trace.wal.path", "set live_store.wal.path");
        assertThat(load(yaml + "live_store: {wal: {path: /d/live}}").warnings().toString())
                .doesNotContain("set live_store.wal.path");
    }

    @Test
    void aFileOfTempoTwoThatOnlyLacksAnEndpointIsNotSentToTheMigration() {
        assertThatThrownBy(() -> load(STORAGE + RECEIVER + "ingester: {}"))
                .hasMessageContaining("endpoint: 0.0.0.0:4318")
                .hasMessageNotContaining("unknown key")
                .hasMessageNotContaining("config migrate");
    }
}
