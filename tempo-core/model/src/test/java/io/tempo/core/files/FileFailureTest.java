package io.tempo.core.files;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

class FileFailureTest {

    @Test
    void everyReasonIsSaidWithItsPath(@TempDir Path folder) throws IOException {
        assertThat(FileFailure.describe(new AccessDeniedException("/data/wal")))
                .startsWith("/data/wal: permission denied for user '")
                .contains(System.getProperty("user.name"));
        assertThat(FileFailure.describe(new NoSuchFileException("/x")))
                .isEqualTo("/x: there is no such file or folder");
        assertThat(
                        FileFailure.describe(
                                new FileSystemException("/x", null, "Read-only file system")))
                .isEqualTo("/x: Read-only file system");
        assertThat(FileFailure.describe(new IOException("disk on fire"))).isEqualTo("disk on fire");
        Path file = Files.writeString(folder.resolve("file"), "");
        try {
            Files.createDirectories(file);
            throw new AssertionError("made a folder of a file");
        } catch (IOException e) {
            assertThat(FileFailure.of("storage.trace.local.path", e))
                    .hasMessage(
                            "storage.trace.local.path: " + file + " is a file, expected a folder");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void userWithoutANameHasItsNumber() {
        assertThat(FileFailure.user("?")).matches("\\d+");
    }
}
