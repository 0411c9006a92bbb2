package io.tempo.core.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class DirectoryLockTest {

    @TempDir private Path folder;

    @Test
    void oneHasADirectoryAtATime() throws IOException {
        Path directory = folder.resolve("wal");
        try (DirectoryLock _ = DirectoryLock.take("wal.path", directory)) {
            Path link = Files.createSymbolicLink(folder.resolve("link"), directory);
            assertThatThrownBy(() -> DirectoryLock.take("wal.path", link))
                    .isInstanceOf(IOException.class)
                    .hasMessage(link + " is in use by another process: give each its own wal.path");
        }
        DirectoryLock.take("wal.path", directory).close();
    }

    @Test
    void saysWhyADirectoryCannotBeUsed() throws IOException {
        Path file = Files.createFile(folder.resolve("file"));
        assertThatThrownBy(() -> DirectoryLock.take("wal.path", file))
                .hasMessageContaining("wal.path: " + file)
                .hasMessageContaining("is a file, expected a folder");
    }
}
