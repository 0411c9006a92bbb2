package io.tempo.core.storage;

import io.tempo.core.files.FileFailure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Checks that a folder is still the same store, and not, for example, the empty mount point of an
 * unmounted volume. Anything written there would be hidden when the volume returns.
 *
 * <p>The file {@value #FILE} in the folder has a random id, which a copy or a new mount of the
 * store keeps. A note in the live-store's folder has that id and the path, for the next start.
 * Without the note, whatever is at the path becomes the store. Thread-safe.
 */
public final class StoreIdentity implements LocalObjectStore.Guard {

    static final String FILE = "store-id";

    private static final Logger LOG = LoggerFactory.getLogger(StoreIdentity.class);

    /**
     * A deleted note is written again only after this many calls of {@link #maintain}. A command
     * that deletes both folders may reach the store later, and must then find no new note.
     */
    private static final int ROUNDS_WITHOUT_NOTE = 15;

    /** Stands for the key of a folder on Windows, which has none. */
    private static final Object NO_KEY = new Object();

    /** How long a folder without a file key is assumed to stay the same. */
    private static final long KEYLESS_NANOS = 1_000_000_000;

    private final Path root;
    private final Optional<Path> note;

    /** The file key of the folder that was last found to be the store; null if there is none. */
    private volatile Object folder;

    private volatile long identifiedNanos;

    // Guarded by this.
    /** The store's id; empty if it has none, as a read-only store of an earlier version. */
    private String id = "";

    /** False while the note could not be written, so that its absence means nothing. */
    private boolean isNoted;

    private int roundsWithoutNote;
    private final Set<Path> unwritable = new HashSet<>();

    /**
     * Creates the check without touching any file.
     *
     * @param note a file on this process's own disk; without one, each start accepts any folder
     */
    public StoreIdentity(Path root, Optional<Path> note) {
        this.root = root.toAbsolutePath().normalize();
        this.note = note.map(file -> file.toAbsolutePath().normalize());
        this.isNoted = note.isPresent();
    }

    /** Costs one {@code stat} while the folder stays the same. Creates a new store's folder. */
    @Override
    public void check() throws IOException {
        Object known = folder;
        Object key = fileKey();
        boolean isRecent = System.nanoTime() - identifiedNanos < KEYLESS_NANOS;
        if (known == null || !known.equals(key) || (key == NO_KEY && !isRecent)) {
            identify();
        }
    }

    private synchronized void identify() throws IOException {
        // Another volume can get the file key of one that was unmounted.
        folder = null;
        // The key is read before the id, so that a folder that is exchanged in between is checked
        // again.
        Object key = fileKey();
        String expected = isNoted ? noted() : id;
        String found = read(root.resolve(FILE));
        if (!expected.isEmpty() && !expected.equals(found)) {
            throw new StoreUnmountedException(
                    "%s is not the store that this server has used: %s. Mount its volume, or restore it. To use this folder instead, %s"
                            .formatted(
                                    root,
                                    found.isEmpty()
                                            ? "it has no file " + FILE
                                            : "its " + FILE + " differs",
                                    isNoted
                                            ? "delete " + note.orElseThrow()
                                            : "restart this process"));
        }
        if (found.isEmpty()) {
            DurableFiles.createDirectories(root);
            key = fileKey();
            found = mark(UUID.randomUUID().toString());
        }
        if (!id.isEmpty() && !id.equals(found)) {
            LOG.warn("{} has been replaced, and is used as the store from now on", root);
        }
        id = found;
        identifiedNanos = System.nanoTime();
        folder = key;
        if (!id.equals(expected)) {
            writeNote();
        }
    }

    /**
     * Checks the folder, and writes the id and the note again if they are missing. Call it every
     * few seconds.
     */
    public synchronized void maintain() throws IOException {
        check();
        // The same folder may have been emptied or restored.
        String found = read(root.resolve(FILE));
        check();
        if (found.isEmpty()) {
            found = mark(id.isEmpty() ? UUID.randomUUID().toString() : id);
        }
        boolean hasChanged = !found.isEmpty() && !found.equals(id);
        id = hasChanged ? found : id;
        roundsWithoutNote = id.equals(noted()) ? 0 : roundsWithoutNote + 1;
        if (hasChanged || roundsWithoutNote >= ROUNDS_WITHOUT_NOTE) {
            writeNote();
        }
    }

    /**
     * Writes the store's ID, unless another process is faster; returns "" if it cannot be written.
     */
    private String mark(String newId) throws IOException {
        Path file = root.resolve(FILE);
        try {
            write(file, newId, false);
        } catch (IOException e) {
            warnUnwritable(file, e);
        }
        return read(file);
    }

    /** The id in the note; empty if there is no note, or if it is about another path. */
    private String noted() throws IOException {
        if (note.isEmpty()) {
            return "";
        }
        String[] idAndPath = read(note.get()).split(" ", 2);
        return idAndPath.length == 2 && idAndPath[1].equals(root.toString()) ? idAndPath[0] : "";
    }

    private void writeNote() {
        roundsWithoutNote = 0;
        isNoted = false;
        if (note.isPresent() && !id.isEmpty()) {
            try {
                DurableFiles.createDirectories(note.get().getParent());
                write(note.get(), id + " " + root, true);
                isNoted = true;
            } catch (IOException e) {
                warnUnwritable(note.get(), e);
            }
        }
    }

    /** Warns once for each file, because the write is retried every few seconds. */
    private void warnUnwritable(Path file, IOException cause) {
        if (unwritable.add(file)) {
            LOG.warn(
                    "cannot write {}: {}. Without it, an unmounted volume at {} may be taken for a"
                            + " new store",
                    file,
                    FileFailure.describe(cause),
                    root);
        }
    }

    private static void write(Path file, String line, boolean replaces) throws IOException {
        Path temporary = file.resolveSibling(".tmp." + UUID.randomUUID());
        try {
            Files.writeString(temporary, line + "\n");
            DurableFiles.force(temporary);
            if (replaces || !link(file, temporary)) {
                DurableFiles.replace(temporary, file);
            }
            DurableFiles.forceDirectory(file.getParent());
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /** Creates a file atomically; false if it is empty, or the file system has no hard links. */
    private static boolean link(Path file, Path content) throws IOException {
        try {
            Files.createLink(file, content);
            return true;
        } catch (FileAlreadyExistsException e) {
            return !read(file).isEmpty();
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    /** Reads a file; returns "" if it or its folder is missing. */
    private static String read(Path file) throws IOException {
        if (!Files.isDirectory(file.getParent())) {
            return "";
        }
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
        } catch (NoSuchFileException e) {
            return "";
        }
    }

    /** Returns the folder's file key; null if the folder is missing. */
    private Object fileKey() throws IOException {
        try {
            Object key = Files.readAttributes(root, BasicFileAttributes.class).fileKey();
            return key == null ? NO_KEY : key;
        } catch (NoSuchFileException e) {
            return null;
        }
    }
}
