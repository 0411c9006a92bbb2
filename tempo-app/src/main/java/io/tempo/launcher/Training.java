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
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * {@code tempo train}: runs a server under load, on free ports of localhost and with its data in a
 * temporary folder, and makes a {@link TrainedCache} of that run. The clients are other processes
 * than the server, or their classes would be loaded at each start.
 */
final class Training {

    static final String COMMAND = "train";

    private static final String USAGE =
            """
            Usage: tempo train
            Runs a server under load for some seconds, and leaves a start-up cache beside the jar.
            With it, servers start faster from their first start on, and are warm sooner.\
            """;

    private static final int HTTP_SPANS = 400_000;
    private static final int GRPC_SPANS = 20_000;

    /** Far more than any step takes. */
    private static final long PATIENCE_SECONDS = 300;

    private final TrainedCache trained;
    private final List<String> options;
    private final Path folder;

    /**
     * @param options of the server's JVM
     * @param folder for its data and its output
     */
    Training(TrainedCache trained, List<String> options, Path folder) {
        this.trained = trained;
        this.options = options;
        this.folder = folder;
    }

    /**
     * Runs the command; gives its exit code.
     *
     * @param arguments those after its name
     */
    static int run(Path jar, Path java, List<String> arguments, Map<String, String> environment)
            throws InterruptedException {
        if (!arguments.isEmpty()) {
            boolean asked = arguments.get(0).matches("--?h(elp)?");
            (asked ? System.out : System.err).println(USAGE);
            return asked ? 0 : 2;
        }
        List<String> given = JvmOptions.given();
        List<String> options = JvmOptions.of(given, List.of(), environment);
        TrainedCache trained =
                TrainedCache.of(jar, java, JvmOptions.chosen(given, environment), options);
        try {
            if (!Files.isWritable(jar.getParent())) {
                throw new IOException("the folder " + jar.getParent() + " is not writable");
            }
            System.out.println("a server runs under load, which takes up to a minute");
            Path folder = Files.createTempDirectory("tempo-train");
            new Training(trained, options, folder).train();
            delete(folder); // after a failure it has the output
        } catch (IOException e) {
            System.err.println("no start-up cache was made: " + e.getMessage());
            return 1;
        }
        System.out.println("the start-up cache is " + trained.cache().file());
        return 0;
    }

    /** As without a file, but on these ports, and blocks are cut soon. */
    static String configuration(Path data, int apiPort, int httpPort, int grpcPort) {
        return """
        server:
          http_listen_address: localhost
          http_listen_port: %2$s
          grpc_listen_address: localhost
          grpc_listen_port: 0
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
        trained.delete();
        AotCache cache = trained.cache();
        try {
            record(cache);
            cache.make(options, trained.jar().toString());
        } finally {
            cache.forget();
        }
        if (cache.file().toFile().length() == 0) {
            trained.delete();
            throw new IOException("this JVM makes none with the options " + options);
        }
        trained.seal();
    }

    private void record(AotCache cache) throws IOException, InterruptedException {
        int[] ports = freePorts(3);
        Files.writeString(
                folder.resolve("tempo.yaml"),
                configuration(Path.of("data"), ports[0], ports[1], ports[2]));
        List<String> recording = new ArrayList<>(cache.options());
        recording.addAll(options);
        Process server = start(recording, "-config.file=tempo.yaml");
        try {
            TrainingQueries queries = new TrainingQueries(ports[0]);
            long began = System.nanoTime();
            while (!queries.isReady()) {
                if (server.waitFor(100, TimeUnit.MILLISECONDS)
                        || System.nanoTime() - began > TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
                    throw failed("the server did not start");
                }
            }
            send("http", ports[1], HTTP_SPANS);
            send("grpc", ports[2], GRPC_SPANS);
            queries.ask();
            server.destroy();
            await(server, "the server");
        } finally {
            server.destroyForcibly();
        }
    }

    private void send(String protocol, int port, int spans)
            throws IOException, InterruptedException {
        await(
                start(
                        JvmOptions.needed(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1")),
                        "loadgen",
                        "--protocol=" + protocol,
                        "--endpoint=localhost:" + port,
                        "--spans=" + spans,
                        "--seed=" + spans),
                "the load generator");
    }

    private Process start(List<String> jvmOptions, String... arguments) throws IOException {
        List<String> command = Launcher.java(trained.java(), jvmOptions);
        command.addAll(List.of("-cp", trained.jar().toString(), Launcher.MAIN));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output()))
                .start();
    }

    private void await(Process process, String name) throws IOException, InterruptedException {
        if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw failed(name + " failed");
        }
    }

    private IOException failed(String what) {
        return new IOException(what + "; its output is in " + output());
    }

    private File output() {
        return folder.resolve("output.log").toFile();
    }

    /** All are held until the last is known, so that they differ. */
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

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
