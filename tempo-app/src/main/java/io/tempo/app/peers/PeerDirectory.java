package io.tempo.app.peers;

import io.tempo.core.config.schema.HostName;
import io.tempo.core.files.FileFailure;
import io.tempo.core.storage.DirectoryLock;
import io.tempo.core.storage.DurableFiles;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The directory {@code peers} below {@code live_store.wal.path}. Its file {@code name} stores the
 * replica's name, by which a restarted process recognizes its previous run (incarnation).
 *
 * @param name the host's name at the first start, and a random {@link #suffix}
 * @param scratch a folder for temporary files, which no later process needs
 */
public record PeerDirectory(String name, Path scratch, DirectoryLock lock)
        implements AutoCloseable {
    private static final String KEY = "live_store.wal.path";

    /**
     * Locks the directory, and names the instance if it has no name yet.
     *
     * @throws IOException naming the directory, if it is in use or cannot be written
     */
    public static PeerDirectory open(Path wal) throws IOException {
        Path directory = wal.resolve("peers");
        DirectoryLock lock = DirectoryLock.take(KEY, directory);
        try {
            return new PeerDirectory(
                    name(directory.resolve("name")), directory.resolve("scratch"), lock);
        } catch (IOException e) {
            lock.close();
            throw FileFailure.of(KEY, e);
        }
    }

    private static String name(Path file) throws IOException {
        String name =
                Files.exists(file)
                        ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip()
                        : "";
        if (!name.matches("\\S+-[0-9a-f]{8}")) {
            int random = ThreadLocalRandom.current().nextInt();
            name = HostName.get() + "-" + HexFormat.of().toHexDigits(random);
            Files.writeString(file, name + "\n");
            DurableFiles.force(file);
            DurableFiles.forceDirectory(file.getParent());
        }
        return name;
    }

    /** Returns the random suffix of the name, including its hyphen. */
    public String suffix() {
        return name.substring(name.lastIndexOf('-'));
    }

    @Override
    public void close() {
        lock.close();
    }
}
