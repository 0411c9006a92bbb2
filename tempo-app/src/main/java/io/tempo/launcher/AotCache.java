package io.tempo.launcher;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The JVM's ahead-of-time cache of a server (JEP 483, 515): its classes as they were once loaded
 * and linked, and how often its methods ran, so that the right ones are compiled early. The first
 * run records them; when it has ended, the launcher makes the cache of that, which takes some
 * seconds. By then the server has given its memory back.
 *
 * @param file where it is, or is going to be
 * @param java the program that it is for
 */
record AotCache(Path file, Path java) {

    private static final String QUIET = "-Xlog:aot=off,cds=off,class+path=off";

    /** The collectors whose heaps it fits. */
    private static final String COLLECTOR = "-XX:\\+Use(Serial|Parallel|G1)GC";

    /** A JVM that has failed, as opposed to one that was told to end. */
    private static final int FAILED = 1;

    /**
     * The cache for a jar; none where there is no cache folder, or with a collector that it cannot
     * be for.
     *
     * @param use what runs: components need different classes
     * @param options all that the JVM gets, from anywhere: with others it needs another cache
     */
    static Optional<AotCache> of(
            Path jar,
            String use,
            Path java,
            List<String> options,
            Map<String, String> environment) {
        if (options.stream().anyMatch(o -> o.matches(".*Use\\w+GC") && !o.matches(COLLECTOR))) {
            return Optional.empty();
        }
        return CacheFolder.file(jar, use, stamp(java, options), ".aot", environment)
                .map(file -> new AotCache(file, java));
    }

    /** What a cache depends on besides the jar. */
    static int stamp(Path java, List<String> options) {
        return 31 * JvmOptions.withoutProperties(options).hashCode() + release(java);
    }

    /** Differs from one build of Java to the next, which needs another cache. */
    private static int release(Path java) {
        try {
            return Files.readString(java.resolve("../../release").normalize()).hashCode();
        } catch (IOException | RuntimeException unknown) {
            return 0;
        }
    }

    /** What the run has recorded; the JVM writes it when it ends. */
    private Path recorded() {
        return file.resolveSibling(file.getFileName() + ".recorded");
    }

    List<String> options() {
        return Files.exists(file)
                ? List.of("-XX:AOTCache=" + file, QUIET)
                : List.of("-XX:AOTMode=record", "-XX:AOTConfiguration=" + recorded(), QUIET);
    }

    /** Deletes what a run has recorded. */
    void forget() throws IOException {
        Files.deleteIfExists(recorded());
    }

    /**
     * Makes the cache if a run that has ended was recorded. Where this fails, an empty file keeps
     * later runs from trying again; the JVM starts without a cache then.
     *
     * @param options of the JVM that was recorded, without {@link #options}
     * @param classPath that of the JVM as well
     */
    void make(List<String> options, String classPath) throws IOException, InterruptedException {
        Path recorded = recorded();
        if (!Files.exists(recorded)) {
            return;
        }
        System.err.println(
                "the server has stopped; now a cache for faster starts is made, once, which takes"
                        + " some seconds");
        Path made = file.resolveSibling(file.getFileName() + ".made");
        List<String> command = new ArrayList<>(List.of(java.toString()));
        command.addAll(options);
        command.add("-XX:AOTMode=create");
        command.add("-XX:AOTConfiguration=" + recorded);
        command.add("-XX:AOTCache=" + made);
        command.addAll(List.of(QUIET, "-cp", classPath));
        try {
            int code =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor();
            if (code == 0 && Files.exists(made)) {
                Files.move(made, file, StandardCopyOption.ATOMIC_MOVE);
            } else if (code == FAILED) {
                Files.write(file, new byte[0]);
            }
        } finally {
            Files.deleteIfExists(made);
            Files.deleteIfExists(recorded);
        }
    }
}
