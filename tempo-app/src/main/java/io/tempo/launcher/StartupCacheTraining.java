package io.tempo.launcher;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The command {@code tempo train}, which runs a server under load and records a {@link
 * StartupCache} of that run. The server uses free ports of localhost and a temporary folder. The
 * clients run in other processes, so that the cache does not contain their classes.
 */
final class StartupCacheTraining {

    static final String COMMAND = "train";

    private static final String USAGE =
            """
            Usage: tempo train
            Runs a server under load, which can take a few minutes, and leaves a start-up cache
            beside the jar. With it, servers and commands start in half the time. Run it again
            after an upgrade.\
            """;

    /** The timeout of each step, far more than any should take. */
    private static final long STEP_TIMEOUT_SECONDS = 300;

    private final StartupCache cache;
    private final List<String> options;
    private final Path folder;

    /**
     * @param options the options of the server's JVM
     * @param folder the folder for the server's data and output
     */
    StartupCacheTraining(StartupCache cache, List<String> options, Path folder) {
        this.cache = cache;
        this.options = options;
        this.folder = folder;
    }

    /**
     * Runs the command and returns its exit code.
     *
     * @param arguments the arguments after the command's name
     */
    static int run(StartupCache cache, JvmOptions options, List<String> arguments)
            throws InterruptedException {
        if (!arguments.isEmpty()) {
            boolean asked = arguments.get(0).matches("--?h(elp)?");
            (asked ? System.out : System.err).println(USAGE);
            return asked ? 0 : 2;
        }
        try {
            if (!Files.isWritable(cache.jar().getParent())) {
                throw new IOException("the folder " + cache.jar().getParent() + " is not writable");
            }
            System.out.println("running a server under load, which can take a few minutes");
            Path folder = Files.createTempDirectory("tempo-train");
            int java = JavaFinder.version(cache.javaHome());
            new StartupCacheTraining(cache, options.withDefaults(List.of(), java), folder).train();
            delete(folder); // after a failure it has the output
        } catch (IOException e) {
            System.err.println("no start-up cache was made: " + e.getMessage());
            return 1;
        }
        System.out.println("the start-up cache is " + cache.file());
        return 0;
    }

    /**
     * Returns the default configuration, but with these ports and with blocks that are flushed
     * early.
     */
    static String configuration(Path data, int apiPort, int httpPort, int grpcPort) {
        return """
        server:
          http_listen_address: localhost
          http_listen_port: %2$s
          grpc_listen_address: localhost
          grpc_listen_port: 0
          http_server_write_timeout: 2m
        distributor:
          receivers:
            otlp:
              protocols:
                http: {endpoint: "localhost:%3$s"}
                grpc: {endpoint: "localhost:%4$s"}
        storage: {trace: {backend: local, local: {path: '%1$s/blocks'}}}
        metrics_generator: {storage: {path: '%1$s/generator'}}
        live_store:
          wal: {path: '%1$s/live'}
          max_block_duration: 3s
          max_trace_idle: 500ms
          flush_check_period: 500ms
        overrides:
          defaults:
            ingestion:
              rate_limit_bytes: 2000000000
              burst_size_bytes: 2000000000
              max_traces_per_user: 0
            metrics_generator: {processors: [service-graphs, span-metrics]}
        """
                .formatted(data.toString().replace("'", "''"), apiPort, httpPort, grpcPort);
    }

    /** Replaces the cache; if that fails, there is none. */
    void train() throws IOException, InterruptedException {
        cache.delete();
        record();
        if (!Files.exists(cache.file())) {
            throw failed("the JVM wrote no start-up cache with the options " + options);
        }
        cache.seal();
    }

    private void record() throws IOException, InterruptedException {
        int[] ports = freePorts(3);
        Files.writeString(
                folder.resolve("tempo.yaml"),
                configuration(Path.of("data"), ports[0], ports[1], ports[2]));
        List<String> recording = new ArrayList<>(options);
        // The JVM writes the cache when the server exits (JEP 514).
        recording.addAll(List.of("-XX:AOTCacheOutput=" + cache.file(), StartupCache.QUIET));
        Process server = start(recording, "-config.file=tempo.yaml");
        try {
            TrainingQueries queries = new TrainingQueries(ports[0]);
            long began = System.nanoTime();
            while (!queries.isReady()) {
                if (server.waitFor(100, TimeUnit.MILLISECONDS)
                        || System.nanoTime() - began
                                > TimeUnit.SECONDS.toNanos(STEP_TIMEOUT_SECONDS)) {
                    throw failed("the server did not start");
                }
            }
            send("http", ports[1], "bulk", 250_000);
            send("grpc", ports[2], "bulk", 20_000);
            queries.ask();
            // Small gzip requests exercise other code. They come last, because searches would have
            // to assemble their traces from several blocks.
            send("http", ports[1], "fleet", 50_000);
            server.destroy();
            await(server, "the server");
        } finally {
            server.destroyForcibly();
        }
    }

    private void send(String protocol, int port, String shape, int spans)
            throws IOException, InterruptedException {
        await(
                start(
                        List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
                        "loadgen",
                        "--protocol=" + protocol,
                        "--endpoint=localhost:" + port,
                        "--shape=" + shape,
                        "--connections=4",
                        "--spans=" + spans,
                        "--seed=" + spans),
                "the load generator");
    }

    private Process start(List<String> jvmOptions, String... arguments) throws IOException {
        return Launcher.child(
                        cache.javaHome(), jvmOptions, cache.jar().toString(), List.of(arguments))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output()))
                .start();
    }

    private void await(Process process, String name) throws IOException, InterruptedException {
        if (!process.waitFor(STEP_TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw failed(name + " failed");
        }
    }

    private IOException failed(String problem) {
        return new IOException(problem + "; its output is in " + output());
    }

    private File output() {
        return folder.resolve("output.log").toFile();
    }

    /** Finds free ports. Each stays bound until the last is chosen, so that they differ. */
    private static int[] freePorts(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < count) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return sockets.stream().mapToInt(ServerSocket::getLocalPort).toArray();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    /** Deletes a folder with its contents. */
    static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
