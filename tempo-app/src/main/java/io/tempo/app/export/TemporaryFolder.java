package io.tempo.app.export;

import io.tempo.core.files.FileTrees;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A folder that is deleted on close, or when the process shuts down. */
record TemporaryFolder(Path path, Thread atExit) implements AutoCloseable {

    static TemporaryFolder create(String prefix) throws IOException {
        Path path = Files.createTempDirectory(prefix);
        Thread atExit = new Thread(() -> delete(path));
        Runtime.getRuntime().addShutdownHook(atExit);
        return new TemporaryFolder(path, atExit);
    }

    private static void delete(Path folder) {
        try {
            FileTrees.delete(folder);
        } catch (IOException left) {
            // Ignored: the operating system cleans its temporary folder itself.
        }
    }

    @Override
    public void close() {
        delete(path);
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException ending) {
            // The JVM is shutting down, and the hook is already running.
        }
    }
}
