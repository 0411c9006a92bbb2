package io.tempo.core.files;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Recursive operations on a folder and its contents. */
public final class FileTrees {

    private FileTrees() {}

    /** Deletes a file or folder, if it exists. Symbolic links are deleted, not followed. */
    public static void delete(Path path) throws IOException {
        delete(path, _ -> true);
    }

    /**
     * Deletes the matching files below a folder, and the folders that are empty then. Symbolic
     * links count as files.
     */
    public static void delete(Path path, Predicate<Path> unwanted) throws IOException {
        if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            if (unwanted.test(path)) {
                Files.deleteIfExists(path);
            }
            return;
        }
        try (DirectoryStream<Path> children = Files.newDirectoryStream(path)) {
            for (Path child : children) {
                delete(child, unwanted);
            }
        }
        try {
            Files.deleteIfExists(path);
        } catch (DirectoryNotEmptyException e) {
            // The folder still has files that must stay.
        }
    }

    /** The entries of a folder; none if it is missing, unreadable or a file. */
    public static Stream<Path> children(Path folder) {
        return Stream.ofNullable(folder.toFile().list()).flatMap(Stream::of).map(folder::resolve);
    }
}
