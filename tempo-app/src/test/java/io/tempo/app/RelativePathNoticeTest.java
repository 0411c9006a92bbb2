package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;

final class RelativePathNoticeTest {

    private static List<String> describe(String yaml) {
        return RelativePathNotice.describe(ServerConfigLoader.loadYaml("tempo.yaml", yaml));
    }

    @Test
    void aRelativeFolderIsShownAsAnAbsoluteOne() {
        assertThat(describe("storage: {trace: {backend: local, local: {path: ./traces/blocks}}}"))
                .containsExactly(
                        "storage.trace.local.path is relative to the working directory:"
                                + " ./traces/blocks is "
                                + Path.of("traces", "blocks").toAbsolutePath());
    }

    @Test
    void defaultAbsoluteAndUnusedFoldersAreNotMentioned() {
        assertThat(describe("")).isEmpty();
        assertThat(describe("live_store: {wal: {path: /data}}")).isEmpty();
        assertThat(describe("storage: {trace: {backend: s3, s3: {bucket: a}, local: {path: a}}}"))
                .isEmpty();
    }
}
