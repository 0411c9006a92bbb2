package io.tempo.launcher;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The cache that {@link Training} leaves beside the jar: {@code tempo.aot} for {@code tempo.jar}. A
 * second file, {@code tempo.aot.stamp}, says which jar, Java and options it is for, since a JVM
 * that cannot use a cache silently starts without one.
 *
 * @param jar whose classes it has
 * @param java the program that it is for
 * @param options all that the JVM gets, from anywhere
 */
record TrainedCache(Path jar, Path java, List<String> options) {

    /**
     * @param chosen by somebody, as {@link JvmOptions#chosen} has it
     * @param all options of the JVM's command line
     */
    static TrainedCache of(Path jar, Path java, List<String> chosen, List<String> all) {
        List<String> everything = new ArrayList<>(chosen);
        everything.addAll(all);
        return new TrainedCache(jar, java, everything);
    }

    AotCache cache() {
        return new AotCache(sibling(".aot"), java);
    }

    /** Whether it exists and fits. It is code, so it counts only if the jar's owner has made it. */
    boolean isUsable() {
        try {
            return Files.readString(stampFile()).equals(stamp())
                    && Files.getOwner(cache().file()).equals(Files.getOwner(jar));
        } catch (IOException | UnsupportedOperationException none) {
            return false;
        }
    }

    void delete() throws IOException {
        Files.deleteIfExists(stampFile());
        Files.deleteIfExists(cache().file());
        cache().forget();
    }

    /** Says that the cache is complete. */
    void seal() throws IOException {
        Files.writeString(stampFile(), stamp());
    }

    private String stamp() throws IOException {
        return CacheFolder.version(jar, AotCache.stamp(java, options));
    }

    private Path stampFile() {
        return sibling(".aot.stamp");
    }

    private Path sibling(String suffix) {
        String name = jar.getFileName().toString();
        return jar.resolveSibling(name.replace(".jar", "") + suffix);
    }
}
