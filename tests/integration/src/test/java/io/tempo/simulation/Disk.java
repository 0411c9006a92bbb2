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
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;

/** A folder of real files, whose modification times follow a simulated clock. */
public final class Disk {

    private final Path root;
    private final InstantSource clock;

    /** The content and the time of each file. */
    public record Snapshot(Map<Path, byte[]> files, Map<Path, FileTime> modified) {
        public static final Snapshot EMPTY = new Snapshot(Map.of(), Map.of());
    }

    Disk(Path root, InstantSource clock) {
        this.root = root;
        this.clock = clock;
    }

    Path root() {
        return root;
    }

    /** A file that was just written has the real time, which is years after the simulated one. */
    static FileTime simulated(FileTime modified, InstantSource clock) {
        boolean isReal = modified.toInstant().isAfter(clock.instant().plus(Duration.ofDays(365)));
        return isReal ? FileTime.from(clock.instant()) : modified;
    }

    /** Gives new files the simulated time, since the product reads it after a restart. */
    void stampNewFiles() {
        forEachFile((file, attributes) -> {
            FileTime time = simulated(attributes.lastModifiedTime(), clock);
            if (!time.equals(attributes.lastModifiedTime())) {
                Files.setLastModifiedTime(file, time);
            }
        });
    }

    public Snapshot snapshot() {
        stampNewFiles();
        Snapshot snapshot = new Snapshot(new TreeMap<>(), new TreeMap<>());
        forEachFile((file, attributes) -> {
            snapshot.files.put(file, Files.readAllBytes(file));
            snapshot.modified.put(file, attributes.lastModifiedTime());
        });
        return snapshot;
    }

    /** Replaces the disk's content. A running process must be between two steps. */
    public void restore(Snapshot snapshot) {
        try {
            FileTrees.delete(root);
            for (Map.Entry<Path, byte[]> file : snapshot.files.entrySet()) {
                Files.createDirectories(file.getKey().getParent());
                Files.write(file.getKey(), file.getValue());
                Files.setLastModifiedTime(file.getKey(), snapshot.modified.get(file.getKey()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    interface FileAction {
        void run(Path file, BasicFileAttributes attributes) throws IOException;
    }

    void forEachFile(FileAction action) {
        if (!root.toFile().exists()) {
            return;
        }
        try {
            Files.walkFileTree(
                    root,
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
