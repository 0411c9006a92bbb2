package io.tempo.core.storage;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** File operations that survive a power cut once they have returned. */
public final class DurableFiles {

    private static final Logger LOG = LoggerFactory.getLogger(DurableFiles.class);

    /** The messages of EINVAL, ENOTSUP and ENOSYS, for which Java reports no error number. */
    private static final Set<String> UNSUPPORTED =
            Set.of("Invalid argument", "Operation not supported", "Function not implemented");

    private static final AtomicBoolean WARNED = new AtomicBoolean();

    private static final int REPLACE_ATTEMPTS = 100;
    private static final Duration REPLACE_PAUSE = Duration.ofMillis(20);

    private DurableFiles() {}

    /** Forces a file's content to the disk. */
    public static void force(Path file) throws IOException {
        // Windows flushes only files that are open for writing.
        OpenOption access = isWindows(file) ? StandardOpenOption.WRITE : StandardOpenOption.READ;
        try (FileChannel channel = FileChannel.open(file, access)) {
            channel.force(true);
        }
    }

    /**
     * Forces the names in a directory to the disk: what was created, renamed or deleted there. Does
     * nothing on Windows, where Java cannot open a directory and NTFS journals these changes.
     * On a file system that cannot force directories, it warns once.
     */
    public static void forceDirectory(Path directory) throws IOException {
        if (isWindows(directory)) {
            return;
        }
        try {
            force(directory);
        } catch (IOException e) {
            if (!UNSUPPORTED.contains(String.valueOf(e.getMessage()))) {
                throw e;
            }
            if (!WARNED.getAndSet(true)) {
                LOG.warn(
                        "the file system of {} cannot sync directories ({}), so a power failure may lose new files",
                        directory,
                        e.getMessage());
            }
        }
    }

    /**
     * Hard-links a file that no longer changes, or copies it if that is impossible, and syncs it to
     * disk. The directory is not synced.
     */
    public static void linkOrCopy(Path file, Path target) throws IOException {
        try {
            Files.createLink(target, file);
        } catch (UnsupportedOperationException | FileSystemException e) {
            Files.copy(file, target);
        }
        force(target);
    }
    /** Renames a file atomically, replacing the target. The directory is not forced. */
    static void replace(Path source, Path target) throws IOException {
        replace(source, target, () -> {});
    }

    /** Replaces a file, and runs {@code closeReaders} whenever the target is in use. */
    static void replace(Path source, Path target, Runnable closeReaders) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                Files.move(
                        source,
                        target,
                        StandardCopyOption.ATOMIC_MOVE,
                        StandardCopyOption.REPLACE_EXISTING);
                return;
            } catch (AccessDeniedException e) {
                // Windows refuses to replace a file while it is being read.
                if (!isWindows(target) || attempt == REPLACE_ATTEMPTS) {
                    throw e;
                }
                closeReaders.run();
                LockSupport.parkNanos(REPLACE_PAUSE.toNanos());
            }
        }
    }

    private static boolean isWindows(Path path) {
        return path.getFileSystem().getSeparator().equals("\\");
    }

    /** Creates a directory and those above it that are missing, each forced to the disk. */
    public static void createDirectories(Path directory) throws IOException {
        Deque<Path> missing = new ArrayDeque<>();
        for (Path d = directory.toAbsolutePath(); d != null; d = d.getParent()) {
            if (Files.isDirectory(d)) {
                break;
            }
            missing.push(d);
        }
        for (Path d : missing) {
            Files.createDirectories(d);
            forceDirectory(d.getParent());
        }
    }
}
