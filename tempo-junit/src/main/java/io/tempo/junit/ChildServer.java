package io.tempo.junit;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the embedded {@code tempo.jar} in a child process, on free ports and in a temporary folder.
 */
final class ChildServer {

    private static final long START_SECONDS = 120;

    /**
     * The prefix of the temporary folder's name, which is followed by the process ID of the test's
     * JVM.
     */
    private static final String FOLDER_PREFIX = "tempo-junit-";

    private static TempoConnection shared;
    private static String failure;

    private final Path folder;
    private final Process process;

    /**
     * Starts the process.
     *
     * @param jar null for the embedded one
     * @param keep whether the server outlives this JVM
     */
    ChildServer(String jar, boolean keep) throws IOException {
        folder =
                Files.createTempDirectory(
                        keep ? "tempo-kept" : FOLDER_PREFIX + ProcessHandle.current().pid() + "-");
        deleteAbandoned(folder);
        List<String> command = new ArrayList<>();
        // The jar's launcher finds a Java 25, or says that there is none.
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-XX:TieredStopAtLevel=1");
        command.add("-Djava.io.tmpdir=" + folder);
        if (!keep) {
            // Also if this JVM is killed and runs no shutdown hook.
            command.add("-Dtempo.launcher.pid=" + ProcessHandle.current().pid());
        }
        command.addAll(
                List.of(
                        "-jar",
                        (jar == null ? unpack() : Path.of(jar).toAbsolutePath()).toString(),
                        "-server.http-listen-port=0",
                        "-server.grpc-listen-port=0",
                        // A test does not outlast a power failure, so it need not wait for the
                        // disk.
                        "-live-store.wal.fsync-interval=500ms",
                        "-server.addresses-file=" + addressesFile(),
                        "-distributor.receivers.otlp.http.endpoint=localhost:"
                                + System.getProperty("tempo.otlp.http.port", "0"),
                        "-distributor.receivers.otlp.grpc.endpoint=localhost:"
                                + System.getProperty("tempo.otlp.grpc.port", "0")));
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log().toFile());
        // These variables may attach an agent, which would make Tempo trace into itself.
        List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
                .forEach(builder.environment()::remove);
        process = builder.start();
    }

    /**
     * The server of this JVM, started on first use. A failed start is not repeated.
     *
     * @throws IllegalStateException with the server's output if it does not start
     */
    static synchronized TempoConnection shared() {
        if (shared == null && failure == null) {
            try {
                shared = start(Boolean.getBoolean("tempo.keep"));
            } catch (IOException e) {
                failure = "Tempo did not start: " + e;
            } catch (IllegalStateException e) {
                failure = e.getMessage();
            }
        }
        if (failure != null) {
            throw new IllegalStateException(failure);
        }
        return shared;
    }

    private static TempoConnection start(boolean keep) throws IOException {
        ChildServer server = new ChildServer(System.getProperty("tempo.jar"), keep);
        if (!keep) {
            Runtime.getRuntime().addShutdownHook(new Thread(server::stop, "stop-tempo"));
        }
        TempoConnection connection = server.awaitReady();
        if (keep) {
            System.out.printf(
                    "tempo: the UI is at %s and stays up after the tests. To end it, stop process"
                            + " %d and delete %s%n",
                    connection.api(), server.process.pid(), server.folder);
        }
        return connection;
    }

    private Path unpack() throws IOException {
        Path jar = folder.resolve("tempo.jar");
        try (InputStream embedded = ChildServer.class.getResourceAsStream("tempo.jar")) {
            if (embedded == null) {
                Files.delete(folder);
                throw new IllegalStateException(
                        "this build of tempo-junit has no server: name one with -Dtempo.jar=PATH");
            }
            Files.copy(embedded, jar);
        }
        return jar;
    }

    /** Waits for the server's addresses, and stops it if they do not come. */
    TempoConnection awaitReady() throws IOException {
        long began = System.nanoTime();
        try {
            while (!process.waitFor(50, TimeUnit.MILLISECONDS)
                    && System.nanoTime() - began < TimeUnit.SECONDS.toNanos(START_SECONDS)) {
                if (Files.exists(addressesFile())) {
                    Properties addresses = new Properties();
                    addresses.load(new StringReader(Files.readString(addressesFile())));
                    return new TempoConnection(
                            URI.create(addresses.getProperty("api")),
                            URI.create(addresses.getProperty("otlp.http")),
                            URI.create(addresses.getProperty("otlp.grpc")));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        String problem = process.isAlive() ? "was not ready in time" : "did not start";
        String output = output().strip();
        stop();
        throw new IllegalStateException("Tempo " + problem + ": " + output);
    }

    /**
     * Kills the launcher and the server, whose data is of no further use, and deletes the folder.
     */
    void stop() {
        // The launcher reaps the server and exits. Without a parent the server could stay a zombie.
        List<ProcessHandle> servers = process.descendants().toList();
        (servers.isEmpty() ? List.of(process.toHandle()) : servers)
                .forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
        delete(folder);
    }

    /** Deletes this user's folders beside one whose JVMs were killed before they could do that. */
    static void deleteAbandoned(Path own) {
        try (DirectoryStream<Path> folders =
                Files.newDirectoryStream(own.getParent(), FOLDER_PREFIX + "*")) {
            for (Path folder : folders) {
                String pid =
                        folder.getFileName()
                                .toString()
                                .substring(FOLDER_PREFIX.length())
                                .replaceFirst("-\\d+$", "");
                if (pid.matches("\\d{1,10}")
                        && ProcessHandle.of(Long.parseLong(pid)).isEmpty()
                        && Files.getOwner(folder, LinkOption.NOFOLLOW_LINKS)
                                .equals(Files.getOwner(own))) {
                    delete(folder);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            // Another JVM is deleting them, or the next run will.
        }
    }

    private static void delete(Path folder) {
        try (Stream<Path> files = Files.walk(folder)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        } catch (IOException | UncheckedIOException gone) {
            // The folder was already deleted after a failed start.
        }
    }

    private Path addressesFile() {
        return folder.resolve("addresses");
    }

    private Path log() {
        return folder.resolve("tempo.log");
    }

    private String output() throws IOException {
        return new String(Files.readAllBytes(log()), StandardCharsets.UTF_8);
    }
}
