package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.integration.ChildTempo;
import io.tempo.integration.MainProcess;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** A missing temporary folder stands for one with {@code noexec}, which only root can mount. */
@FullSuite
class TemporaryFolderTest {

    @Test
    void blocksAreWrittenWithoutAUsableOne(@TempDir Path folder) throws Exception {
        String option = "-Djava.io.tmpdir=" + Files.createFile(folder.resolve("no-folder"));
        // Test folders may be in /dev/shm, which is often noexec itself.
        Files.createSymbolicLink(
                folder.resolve(".libraries"),
                Files.createDirectories(Path.of("target", "libraries").toAbsolutePath()));
        try (ChildTempo tempo =
                ChildTempo.start(
                        folder, arguments -> MainProcess.command(arguments).options(option))) {
            tempo.client().post("/v1/traces", "application/json", Golden.requests().getFirst());
            assertThat(tempo.terminate()).isZero();
        }
        try (Stream<Path> files = Files.walk(folder.resolve("blocks"))) {
            assertThat(files.map(file -> file.getFileName().toString())).contains("meta.json");
        }
    }
}
