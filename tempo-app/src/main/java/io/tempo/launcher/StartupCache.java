package io.tempo.launcher;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The JVM's ahead-of-time cache of loaded classes and method profiles (JEP 483, 515), which {@link
 * StartupCacheTraining} writes beside the jar: {@code tempo.aot} for {@code tempo.jar}. A second
 * file, {@code tempo.aot.stamp}, identifies the jar and the Java that it was made with, so that a
 * cache that an upgrade has left behind is never used.
 *
 * @param jar the application
 * @param javaHome the Java that runs it
 */
record StartupCache(Path jar, Path javaHome) {

    /**
     * Silences the JVM's errors about a cache that it cannot use, as with ZGC. It then starts
     * without the cache.
     */
    static final String QUIET = "-Xlog:aot=off,cds*=off,class+path=off";

    Path file() {
        return sibling(".aot");
    }

    /** The JVM options that use the cache; none if it is missing or out of date. */
    List<String> options() {
        try {
            // The cache is code, so only the jar's owner may supply it.
            if (Files.readString(stampFile()).equals(stamp())
                    && Files.getOwner(file()).equals(Files.getOwner(jar))) {
                return List.of("-XX:AOTCache=" + file(), QUIET);
            }
        } catch (IOException | UnsupportedOperationException noCache) {
            // Without the cache, the application only starts more slowly.
        }
        return List.of();
    }

    /** Marks the cache as complete. */
    void seal() throws IOException {
        Files.writeString(stampFile(), stamp());
    }

    void delete() throws IOException {
        Files.deleteIfExists(stampFile());
        Files.deleteIfExists(file());
    }

    /**
     * Identifies the jar and the Java. It uses whole seconds, because image layers keep no finer
     * times.
     */
    private String stamp() throws IOException {
        return Files.size(jar)
                + " "
                + Files.getLastModifiedTime(jar).to(TimeUnit.SECONDS)
                + "\n"
                + Files.readString(javaHome.resolve("release"));
    }

    private Path stampFile() {
        return sibling(".aot.stamp");
    }

    private Path sibling(String suffix) {
        return jar.resolveSibling(jar.getFileName().toString().replace(".jar", "") + suffix);
    }
}
