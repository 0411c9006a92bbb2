package io.tempo.simulation;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/**
 * A local folder as the store, on a volume that can be unmounted. An unmount is imitated by
 * renaming the folder and creating an empty one in its place.
 */
public final class Volume implements Storage {

    private final Path mountPoint;
    private final InstantSource clock;

    /** Where the volume's files are now. */
    private Disk disk;

    private int mounts;

    Volume(Path mountPoint, InstantSource clock) {
        this.mountPoint = mountPoint;
        this.clock = clock;
        this.disk = new Disk(mountPoint, clock);
    }

    Path mountPoint() {
        return mountPoint;
    }

    void stampNewFiles() {
        disk.stampNewFiles();
    }

    /** Leaves an empty mount point. The methods of {@link Storage} still reach the volume. */
    public void unmount() {
        Path away = mountPoint.resolveSibling("unmounted");
        run(() -> Files.move(mountPoint, away));
        run(() -> Files.createDirectory(mountPoint));
        disk = new Disk(away, clock);
    }

    /** Mounts the volume again, which hides whatever was written to the mount point. */
    public void mount() {
        run(() -> Files.move(mountPoint, mountPoint.resolveSibling("hidden-" + ++mounts)));
        run(() -> Files.move(disk.root(), mountPoint));
        disk = new Disk(mountPoint, clock);
    }

    @Override
    public List<String> keys(String prefix) {
        List<String> keys = new ArrayList<>();
        disk.forEachFile((file, _) -> keys.add(key(file)));
        // Names with a leading dot are temporary files and locks.
        return keys.stream()
                .filter(key -> key.startsWith(prefix) && !key.startsWith("."))
                .sorted()
                .toList();
    }

    private String key(Path file) {
        return disk.root().relativize(file).toString().replace(File.separatorChar, '/');
    }

    @Override
    public byte[] read(String key) {
        return run(() -> Files.readAllBytes(disk.root().resolve(key)));
    }

    @Override
    public Instant modified(String key) {
        return run(() -> Files.getLastModifiedTime(disk.root().resolve(key))).toInstant();
    }

    @Override
    public void write(String key, byte[] content) {
        Path file = disk.root().resolve(key);
        run(() -> Files.createDirectories(file.getParent()));
        run(() -> Files.write(file, content));
    }

    @Override
    public void delete(String key) {
        run(() -> Files.deleteIfExists(disk.root().resolve(key)));
    }

    private interface FileOperation<T> {
        T run() throws IOException;
    }

    private static <T> T run(FileOperation<T> operation) {
        try {
            return operation.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
