package io.tempo.core.files;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/**
 * Describes why a file or folder cannot be used. Java's own messages often contain only the path.
 */
public final class FileFailure {

    private FileFailure() {}

    /** The path and the reason, in one line. Other exceptions keep their own message. */
    public static String describe(Throwable failure) {
        if (!(failure instanceof FileSystemException e) || e.getFile() == null) {
            return failure.getMessage() == null ? failure.toString() : failure.getMessage();
        }
        String reason =
                switch (e) {
                    case AccessDeniedException _ ->
                            "permission denied for user "
                                    + user(System.getProperty("user.name"))
                                    + "; give it access, or choose another path";
                    case NoSuchFileException _ -> "there is no such file or folder";
                    case NotDirectoryException _ -> "is not a folder";
                    case FileAlreadyExistsException _ -> "is a file, expected a folder";
                    default -> e.getReason();
                };
        return reason == null || reason.isEmpty()
                ? e.getMessage()
                : e.getFile() + (reason.startsWith("is ") ? " " : ": ") + reason;
    }

    /** Java calls a user "?" who has only a number, as in many containers. */
    static String user(String name) {
        try {
            return name.equals("?")
                    ? String.valueOf(Files.getAttribute(Path.of("/proc/self"), "unix:uid"))
                    : "'" + name + "'";
        } catch (IOException | UnsupportedOperationException notLinux) {
            return "without a name";
        }
    }

    /** The failure with the configuration's key for the path in front, and the reason. */
    public static IOException of(String key, IOException failure) {
        return new IOException(key + ": " + describe(failure), failure);
    }
}
