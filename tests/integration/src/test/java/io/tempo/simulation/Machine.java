package io.tempo.simulation;

import io.tempo.core.files.FileTrees;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.TreeMap;

/** What outlives a process: its host name, its disk and its wall clock. */
public final class Machine {

    private final String name;
    private final Path disk;
    private final Clock clock;
    private volatile Duration clockError = Duration.ZERO;

    /** The content and the time of each file. */
    public record Snapshot(Map<Path, byte[]> files, Map<Path, FileTime> modified) {}

    Machine(String name, Path disk, InstantSource trueTime) {
        this.name = name;
        this.disk = disk;
        InstantSource shown = () -> trueTime.instant().plus(clockError);
        this.clock = shown.withZone(ZoneOffset.UTC);
    }

    public String name() {
        return name;
    }

    Path disk() {
        return disk;
    }

    Clock clock() {
        return clock;
    }

    /** Sets the wall clock ahead of the true time, or behind it for a negative error. */
    public void setClockError(Duration error) {
        clockError = error;
    }

    /**
     * Gives the files that were just written the time of this machine's clock, since the product
     * reads it after a restart. They are recognized by their real time, which is years later.
     */
    void stampNewFiles() {
        FileTime now = FileTime.from(clock.instant());
        FileTime real = FileTime.from(clock.instant().plus(Duration.ofDays(365)));
        forEachFile(
                (file, attributes) -> {
                    if (attributes.lastModifiedTime().compareTo(real) > 0) {
                        Files.setLastModifiedTime(file, now);
                    }
                });
    }

    public Snapshot snapshot() {
        stampNewFiles();
        Snapshot snapshot = new Snapshot(new TreeMap<>(), new TreeMap<>());
        forEachFile(
                (file, attributes) -> {
                    snapshot.files.put(file, Files.readAllBytes(file));
                    snapshot.modified.put(file, attributes.lastModifiedTime());
                });
        return snapshot;
    }

    /** Replaces the disk's content. A running process must be between two steps. */
    public void restore(Snapshot snapshot) {
        try {
            FileTrees.delete(disk);
            for (Map.Entry<Path, byte[]> file : snapshot.files.entrySet()) {
                Files.createDirectories(file.getKey().getParent());
                Files.write(file.getKey(), file.getValue());
                Files.setLastModifiedTime(file.getKey(), snapshot.modified.get(file.getKey()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private interface FileAction {
        void run(Path file, BasicFileAttributes attributes) throws IOException;
    }

    private void forEachFile(FileAction action) {
        if (!disk.toFile().exists()) {
            return;
        }
        try {
            Files.walkFileTree(
                    disk,
                    new SimpleFileVisitor<>() {
                        @Override
                        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                                throws IOException {
                            action.run(file, attributes);
                            return FileVisitResult.CONTINUE;
                        }
                    });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
