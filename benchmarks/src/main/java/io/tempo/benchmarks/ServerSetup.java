package io.tempo.benchmarks;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A single process that takes every shape of traffic: with tenants, the metrics-generator, and no
 * limits on rates and sizes, on free ports.
 *
 * @param command starts it with its configuration
 * @param folder for {@link MeasuredServer}
 */
record ServerSetup(List<String> command, Path folder, BenchmarkApiClient api)
        implements AutoCloseable {

    /** The live-store's {@code flush_check_period} and {@code max_block_duration}. */
    private record Cuts(String sweep, String blockDuration) {
        static final Cuts DEFAULT = new Cuts("5s", "30s");

        /**
         * Two servers would otherwise cut their blocks up to five seconds apart. They also build
         * the facts of spans in memory after 45 seconds, and with the default duration a block is
         * open for about that long. With this one, all but the last block always are.
         */
        static final Cuts REPEATABLE = new Cuts("250ms", "43s");
    }

    private static final String LOCAL_STORAGE =
            """
            storage:
              trace:
                backend: local
                local:
                  path: blocks
            query_frontend:
              query_end_cutoff: 0s
            """;

    private static String yaml(
            int httpPort,
            int grpcPort,
            int otlpPort,
            String processors,
            boolean isPatient,
            Cuts cuts) {
        return """
        multitenancy_enabled: true
        usage_report:
          reporting_enabled: false
        server:
          %s
          http_listen_address: 127.0.0.1
          http_listen_port: %d
          grpc_listen_address: 127.0.0.1
          grpc_listen_port: %d
        distributor:
          max_attribute_bytes: 0
          receivers:
            otlp:
              protocols:
                http:
                  endpoint: 127.0.0.1:%d
        memberlist:
          bind_addr: [127.0.0.1]
          bind_port: 0
        live_store:
          flush_check_period: %s
          max_block_duration: %s
          shutdown_marker_dir: markers
          ring:
            instance_addr: 127.0.0.1
          wal:
            path: live
        overrides:
          defaults:
            ingestion:
              rate_limit_bytes: 1000000000
              burst_size_bytes: 1000000000
              max_traces_per_user: 0
            global:
              max_bytes_per_trace: 0
            metrics_generator:
              processors: [%s]
        """
                .formatted(
                        isPatient ? "http_server_write_timeout: 10m" : "",
                        httpPort,
                        grpcPort,
                        otlpPort,
                        cuts.sweep,
                        cuts.blockDuration,
                        processors);
    }

    /**
     * Writes the configuration into a folder.
     *
     * @param program the server's command without a configuration: {@code java -jar tempo.jar}
     */
    static ServerSetup create(List<String> program, Path folder) throws IOException {
        return create(
                program,
                folder,
                "span-metrics, service-graphs",
                LOCAL_STORAGE,
                true,
                Cuts.DEFAULT,
                freePorts());
    }

    /** Creates a setup without the metrics-generator. */
    static ServerSetup withoutGenerator(List<String> program, Path folder) throws IOException {
        return create(program, folder, "", LOCAL_STORAGE, false, Cuts.DEFAULT, freePorts());
    }

    /** A patient server without the metrics-generator, whose tenants can store their own limits. */
    static ServerSetup withStoredOverrides(List<String> program, Path folder) throws IOException {
        // The indented line continues the last block, which is "overrides".
        String more = "  user_configurable_overrides: {enabled: true}\n" + LOCAL_STORAGE;
        return create(program, folder, "", more, true, Cuts.DEFAULT, freePorts());
    }

    /**
     * Creates a setup with a bucket as storage, and without the metrics-generator.
     *
     * @param more further top-level blocks of YAML
     */
    static ServerSetup inBucket(List<String> program, Path folder, SlowBucket bucket, String more)
            throws IOException {
        return inBucket(program, folder, bucket, more, true);
    }

    /** Creates a setup with a bucket. Unless it is patient, the server has its default timeouts. */
    static ServerSetup inBucket(
            List<String> program, Path folder, SlowBucket bucket, String more, boolean isPatient)
            throws IOException {
        return create(
                program,
                folder,
                "",
                storage(bucket, "1m") + more,
                isPatient,
                Cuts.DEFAULT,
                freePorts());
    }

    /**
     * Creates a setup with a bucket, on given ports, with the default timeouts, and with a poll
     * every hour.
     */
    static ServerSetup withRarePolls(
            List<String> program, Path folder, SlowBucket bucket, String more, ClusterOptions ports)
            throws IOException {
        return create(
                program,
                folder,
                "",
                storage(bucket, "1h") + more,
                false,
                Cuts.DEFAULT,
                Ports.of(ports));
    }

    /**
     * Creates a setup with a bucket in which two servers do equal work. Their timeouts are long,
     * since they share the machine.
     *
     * @param poll the interval between listings of the bucket, such as {@code 30s}
     */
    static ServerSetup forDuet(
            List<String> program,
            Path folder,
            SlowBucket bucket,
            String poll,
            String more,
            ClusterOptions ports)
            throws IOException {
        return create(
                program,
                folder,
                "",
                storage(bucket, poll) + more,
                true,
                Cuts.REPEATABLE,
                Ports.of(ports));
    }

    private static String storage(SlowBucket bucket, String poll) {
        return """
        storage:
          trace:
            backend: s3
            blocklist_poll: %s
            wal:
              path: wal
            s3:
              endpoint: 127.0.0.1:%d
              bucket: %s
              region: us-east-1
              access_key: all
              secret_key: benchmark
              insecure: true
              forcepathstyle: true
        """
                .formatted(poll, bucket.port(), SlowBucket.NAME);
    }

    private static ServerSetup create(
            List<String> program,
            Path folder,
            String processors,
            String more,
            boolean isPatient,
            Cuts cuts,
            Ports ports)
            throws IOException {
        Path yaml = Files.createDirectories(folder).resolve("tempo.yaml").toAbsolutePath();
        List<String> command = new ArrayList<>(absolute(program));
        command.add("-config.file=" + yaml);
        Files.writeString(
                yaml, yaml(ports.http, ports.grpc, ports.otlp, processors, isPatient, cuts) + more);
        return new ServerSetup(
                command, folder, new BenchmarkApiClient(uri(ports.http), uri(ports.otlp)));
    }

    private record Ports(int http, int grpc, int otlp) {
        static Ports of(ClusterOptions options) {
            return new Ports(options.port, options.port + 1, options.otlpPort);
        }
    }

    private static Ports freePorts() throws IOException {
        try (ServerSocket http = freePort();
                ServerSocket grpc = freePort();
                ServerSocket otlp = freePort()) {
            return new Ports(http.getLocalPort(), grpc.getLocalPort(), otlp.getLocalPort());
        }
    }

    private static ServerSocket freePort() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private static URI uri(int port) {
        return URI.create("http://127.0.0.1:" + port);
    }

    /** A command with absolute paths of its files, as it runs in another folder. */
    static List<String> absolute(List<String> command) {
        return command.stream()
                .map(word -> new File(word).isFile() ? new File(word).getAbsolutePath() : word)
                .toList();
    }

    /** Deletes a folder with everything in it. */
    static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        }
    }

    /** Starts the server, and waits until it is ready. */
    MeasuredServer start() throws IOException, InterruptedException {
        return MeasuredServer.start(command, folder, api);
    }

    @Override
    public void close() {
        api.close();
    }
}
