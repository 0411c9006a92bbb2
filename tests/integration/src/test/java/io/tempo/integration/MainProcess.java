package io.tempo.integration;

import io.tempo.app.Main;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Golden;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;

/**
 * The application in a process of its own. The first one of a JVM makes an archive of loaded
 * classes, with which the others start in half the time.
 */
public final class MainProcess {

    /** As Surefire and Maven call the folders and jars of tests. */
    private static final String TESTS = ".*(test-classes|-tests\\.jar)";

    private static MainProcess shared;

    private final String classPath;
    private final Path archive;

    private MainProcess(Path folder) throws IOException {
        classPath = classPath(folder);
        archive = folder.resolve("tempo.jsa");
    }

    /** The command line, with a heap of 256 MB. */
    public static ChildJvm.Command command(String... arguments) throws IOException {
        MainProcess process = shared();
        return ChildJvm.of(Main.class, arguments)
                .classPath(process.classPath)
                .options("-XX:SharedArchiveFile=" + process.archive);
    }

    /** Makes the archive, for which the first command would wait. */
    public static void prepare() {
        try {
            shared();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // the first command meets it, too
        }
    }

    private static synchronized MainProcess shared() throws IOException {
        if (shared == null) {
            Path folder =
                    Files.createDirectories(Path.of("target", "main-process").toAbsolutePath());
            MainProcess process = new MainProcess(folder);
            process.train(folder);
            shared = process;
        }
        return shared;
    }

    /**
     * The packaged jar, if this build has made it: it reveals classes that are missing from it, and
     * loads faster than two hundred jars.
     */
    private static String classPath(Path folder) throws IOException {
        URL location = Main.class.getProtectionDomain().getCodeSource().getLocation();
        Path jar = Path.of(URI.create(location.toString())).resolveSibling("tempo.jar");
        boolean packaged = location.getPath().endsWith(".jar");
        return packaged && Files.exists(jar) ? jar.toString() : jars(folder);
    }

    /**
     * The class path of this JVM without tests, and without folders, which an archive cannot have.
     */
    private static String jars(Path folder) throws IOException {
        List<String> jars = new ArrayList<>();
        for (String entry : ChildJvm.ownClassPath().split(File.pathSeparator, -1)) {
            if (entry.isEmpty() || entry.matches(TESTS)) {
                continue;
            }
            Path path = Path.of(entry);
            if (Files.isDirectory(path)) {
                path = jar(path, folder.resolve(jars.size() + ".jar"));
            }
            jars.add(path.toString());
        }
        return String.join(File.pathSeparator, jars);
    }

    private static Path jar(Path classes, Path jar) throws IOException {
        try (OutputStream out = Files.newOutputStream(jar);
                JarOutputStream entries = new JarOutputStream(out);
                Stream<Path> files = Files.walk(classes)) {
            entries.setLevel(0);
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                entries.putNextEntry(new JarEntry(classes.relativize(file).toString()));
                Files.copy(file, entries);
            }
        }
        return jar;
    }

    /** Runs a server with ingest and queries, and stops it, which writes the archive. */
    private void train(Path folder) throws IOException {
        try (ChildTempo tempo =
                ChildTempo.start(
                        folder,
                        arguments ->
                                ChildJvm.of(Main.class, arguments)
                                        .classPath(classPath)
                                        .options("-XX:ArchiveClassesAtExit=" + archive))) {
            TempoClient client = tempo.client();
            client.post("/v1/traces", "application/json", Golden.requests().getFirst());
            client.search("{ status = error }");
            client.count("{ }");
            tempo.terminate();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
