package io.tempo.launcher;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The archive of loaded classes (JEP 350) for a process without a {@link StartupCache}. The JVM
 * writes it into the user's cache folder when the process first exits, and again after a change of
 * the jar or of Java. Servers and commands load different classes, so each have their own.
 */
final class ClassArchive {

    /** Whose archive it is. */
    enum Owner {
        /** A full archive has 45 to 65 MB. */
        SERVER("", 25 << 20),
        /** A command leaves 8 to 16 MB, and 4 MB if its arguments are wrong. */
        COMMAND("-commands", 6 << 20);

        private final String suffix;

        /** A smaller archive is from a process that failed early, and is of little use. */
        private final long minBytes;

        Owner(String suffix, long minBytes) {
            this.suffix = suffix;
            this.minBytes = minBytes;
        }
    }

    /** Archives of other jars that are kept, since several versions may be in use. */
    private static final int MAX_OTHERS = 2;

    /** On Linux, this folder belongs to the user of the process. */
    private static final Path PROCESS = Path.of("/proc/self");

    private ClassArchive() {}

    /** The JVM options that use or write the archive; none without a folder for it. */
    static List<String> options(Path jar, Owner owner, Map<String, String> environment) {
        try {
            Path folder = folder(environment);
            if (!folder.isAbsolute()
                    || folder.toString().contains(File.pathSeparator)
                    || !Files.isRegularFile(jar)
                    || !Files.isWritable(Files.createDirectories(folder))
                    || !isOwn(folder)) {
                return List.of();
            }
            File archive = folder.resolve(Integer.toHexString(jar.hashCode()) + owner.suffix + ".jsa").toFile();
            // Others may be allowed to create files in the folder.
            if (Files.exists(archive.toPath(), LinkOption.NOFOLLOW_LINKS)
                    && !isOwnFile(archive.toPath())) {
                Files.delete(archive.toPath());
            }
            if (archive.length() < owner.minBytes || !hasHeader(archive)) {
                delete(archive);
                deleteOldest(folder, owner);
            }
            return List.of(
                    "-XX:+AutoCreateSharedArchive",
                    "-XX:SharedArchiveFile=" + archive,
                    // Without the checksums, a damaged archive would crash the JVM at each start.
                    "-XX:+VerifySharedSpaces",
                    StartupCache.QUIET);
        } catch (IOException | InvalidPathException | UnsupportedOperationException noFolder) {
            return List.of();
        }
    }

    /** The JVM writes the header last, and never replaces a file without one. */
    private static boolean hasHeader(File archive) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(archive, "r")) {
            return file.readInt() != 0;
        }
    }

    /** systemd sets {@code CACHE_DIRECTORY} for a service with {@code CacheDirectory=}. */
    private static Path folder(Map<String, String> environment) {
        if (environment.containsKey("CACHE_DIRECTORY")) {
            return Path.of(environment.get("CACHE_DIRECTORY"), "tempo");
        }
        String caches = environment.getOrDefault("XDG_CACHE_HOME", "");
        return caches.isEmpty()
                ? Path.of(System.getProperty("user.home"), ".cache", "tempo")
                : Path.of(caches, "tempo");
    }

    /** An archive is code, so root must not take one from the user who called sudo. */
    private static boolean isOwn(Path path) throws IOException {
        UserPrincipal owner = Files.getOwner(path);
        // This compares user IDs, since systemd's dynamic users may have no name.
        if (Files.exists(PROCESS) && owner.equals(Files.getOwner(PROCESS))) {
            return true;
        }
        // Windows puts the domain before the name.
        String name = owner.getName();
        return name.substring(name.indexOf('\\') + 1).equals(System.getProperty("user.name"));
    }

    private static boolean isOwnFile(Path file) throws IOException {
        return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && isOwn(file);
    }

    private static void deleteOldest(Path folder, Owner owner) {
        File[] archives = folder.toFile().listFiles((parent, name) -> name.matches("[0-9a-f]{1,8}" + owner.suffix + "\\.jsa"));
        Arrays.stream(archives == null ? new File[0] : archives)
                .sorted(Comparator.comparingLong(File::lastModified).reversed())
                .skip(MAX_OTHERS)
                .forEach(ClassArchive::delete);
    }

    private static void delete(File archive) {
        // The JVM makes it read-only, which on Windows prevents deletion.
        archive.setWritable(true);
        archive.delete();
    }
}
