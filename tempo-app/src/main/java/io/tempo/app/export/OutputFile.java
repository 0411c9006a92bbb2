package io.tempo.app.export;

import io.tempo.app.terminal.StandardOutput;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The destination of an export. A file is written under a temporary name and then renamed, so that
 * it is replaced atomically. Pipes and devices are written directly. Not thread-safe.
 */
final class OutputFile implements AutoCloseable {

    private static final int MAX_LINKS = 40;

    private final Path named;

    /** The file behind any symbolic links; null for a stream. */
    private final Path target;

    private final Path unfinished;

    /** Creates the destination for a path, or for standard output if it is null. */
    OutputFile(Path named) throws IOException {
        this.named = named;
        // /dev/stdout is a link to whichever file the shell has opened.
        boolean isStream =
                named == null
                        || named.toString().matches("/dev/(stdout|stderr|fd/\\d+)")
                        || (Files.exists(named) && !Files.isRegularFile(named));
        target = isStream ? null : followLinks(named.toAbsolutePath());
        unfinished =
                isStream
                        ? null
                        : target.resolveSibling(
                                "%s.%08x.part"
                                        .formatted(
                                                target.getFileName(),
                                                ThreadLocalRandom.current().nextInt()));
    }

    /**
     * Resolves symbolic links. Unlike {@link Path#toRealPath}, it also works if the target does not
     * exist yet.
     */
    private static Path followLinks(Path path) throws IOException {
        Path file = path;
        for (int links = 0; Files.isSymbolicLink(file); links++) {
            if (links == MAX_LINKS) {
                throw new FileSystemException(path.toString(), null, "too many symbolic links");
            }
            file = file.resolveSibling(Files.readSymbolicLink(file));
        }
        return file;
    }

    boolean isStream() {
        return target == null;
    }

    /** Whether {@link #complete} would overwrite anything. */
    boolean hasOldContent() throws IOException {
        return Files.exists(target) && Files.size(target) > 0;
    }

    /** Whether the existing file has exactly the bytes that were written. */
    boolean isUnchanged() throws IOException {
        return Files.mismatch(target, unfinished) < 0;
    }

    /** Opens the output. Call it only once; the caller closes the stream. */
    OutputStream open() throws IOException {
        if (isStream()) {
            return named == null
                    ? new StandardOutput()
                    : Files.newOutputStream(named, StandardOpenOption.APPEND);
        }
        if (!Files.isDirectory(target.getParent())) {
            throw new NoSuchFileException(target.getParent().toString());
        }
        unfinished.toFile().deleteOnExit();
        PosixFileAttributeView old =
                Files.getFileAttributeView(target, PosixFileAttributeView.class);
        if (old == null || !Files.exists(target)) {
            return Files.newOutputStream(unfinished, StandardOpenOption.CREATE_NEW);
        }
        // Spans may be confidential, so the new file must not be more readable than the old one.
        Files.createFile(
                unfinished,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        return Files.newOutputStream(unfinished);
    }

    /** Replaces the file with what was written. */
    void complete() throws IOException {
        finish();
        Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Keeps an incomplete export under another name, and returns that path. */
    Path keepAsPartial() throws IOException {
        finish();
        return Files.move(
                unfinished, Path.of(named + ".partial"), StandardCopyOption.REPLACE_EXISTING);
    }

    private void finish() throws IOException {
        try (FileChannel written = FileChannel.open(unfinished, StandardOpenOption.WRITE)) {
            written.force(false);
        }
        PosixFileAttributeView view =
                Files.getFileAttributeView(unfinished, PosixFileAttributeView.class);
        if (view == null || !Files.exists(target)) {
            return;
        }
        PosixFileAttributes old = Files.readAttributes(target, PosixFileAttributes.class);
        try {
            view.setGroup(old.group());
            view.setPermissions(old.permissions());
            view.setOwner(old.owner());
        } catch (FileSystemException notAllowed) {
            // The file keeps this process's owner, and stays private if its group would differ.
        }
    }

    /** Deletes what was written, unless it was kept. */
    @Override
    public void close() throws IOException {
        if (!isStream()) {
            Files.deleteIfExists(unfinished);
        }
    }
}
