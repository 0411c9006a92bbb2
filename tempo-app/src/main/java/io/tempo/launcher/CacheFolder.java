package io.tempo.launcher;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * What the JVM keeps from one start to the next, in the user's cache folder: it is code, so it must
 * not lie where others can write.
 */
final class CacheFolder {

    private CacheFolder() {}

    /**
     * The file for a jar and one use of it. Those for earlier versions of the jar are removed; what
     * begins with the file's name is left.
     *
     * @param use what is run
     * @param stamp what the file depends on besides the jar
     * @param suffix with its dot
     * @return nothing where there is no cache folder
     */
    static Optional<Path> file(
            Path jar, String use, int stamp, String suffix, Map<String, String> environment) {
        String cache = environment.get("XDG_CACHE_HOME");
        String home = environment.get("HOME");
        if (cache == null && home == null) {
            return Optional.empty();
        }
        Path folder = (cache != null ? Path.of(cache) : Path.of(home, ".cache")).resolve("tempo");
        try {
            Files.createDirectories(folder);
            if (!Files.isWritable(folder)) {
                return Optional.empty();
            }
            String place = Integer.toHexString(jar.toAbsolutePath().toString().hashCode());
            String prefix = place + "-" + use + "-";
            String name = prefix + version(jar, stamp) + suffix;
            removeOthers(folder, prefix, name);
            return Optional.of(folder.resolve(name));
        } catch (IOException | RuntimeException unusable) {
            return Optional.empty();
        }
    }

    /** Differs for another jar or stamp. */
    static String version(Path jar, int stamp) throws IOException {
        long modified = Files.getLastModifiedTime(jar).toMillis();
        return Long.toHexString((modified * 31 + Files.size(jar)) * 31 + stamp);
    }

    private static void removeOthers(Path folder, String prefix, String name) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, prefix + "*")) {
            for (Path file : files) {
                if (!file.getFileName().toString().startsWith(name)) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }
}
