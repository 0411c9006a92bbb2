package io.tempo.benchmarks;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * One process of each component on this machine, beside a running broker, with blocks in a folder
 * that they share. Not thread-safe.
 */
final class LocalCluster implements AutoCloseable {

    private static final int FIRST_PORT = 13_200;
    private static final int OTLP_PORT = 14_318;
    private static final List<String> TARGETS =
            List.of("distributor", "live-store", "block-builder", "query-frontend", "querier");

    /** As {@code docker/entrypoint.sh} gives them to a component, without its start-up cache. */
    private static final List<String> JVM_OPTIONS =
            List.of(
                    "-Xmx640m",
                    "-XX:+UseParallelGC",
                    "-XX:Tier4InvocationThreshold=15000",
                    "-XX:Tier4MinInvocationThreshold=2000",
                    "-XX:Tier4CompileThreshold=40000",
                    "-XX:Tier4BackEdgeThreshold=120000",
                    "-XX:InlineSmallCode=1000",
                    "--enable-native-access=ALL-UNNAMED",
                    "--sun-misc-unsafe-memory-access=allow");

    private final HttpClient http = HttpClient.newHttpClient();
    private final Path jar;
    private final String kafka;
    private final int partitions;
    private final Path directory;
    private final Map<String, Process> processes = new LinkedHashMap<>();

    LocalCluster(Path jar, String kafka, int partitions, Path directory) {
        this.partitions = partitions;
        this.jar = jar;
        this.kafka = kafka;
        this.directory = directory;
    }

    /** Returns when all components are ready. */
    void start() throws IOException, InterruptedException {
        for (int i = 0; i < TARGETS.size(); i++) {
            String target = TARGETS.get(i);
            Path yaml = Files.createDirectories(directory.resolve(target)).resolve("tempo.yaml");
            Files.writeString(yaml, yaml(i));
            processes.put(
                    target,
                    process(target, "-target=" + target, "-config.file=" + yaml.toAbsolutePath()));
        }
        for (String target : TARGETS) {
            while (!get(target, "/ready").startsWith("200")) {
                if (!processes.get(target).isAlive()) {
                    throw new IOException(target + " has ended, see " + directory);
                }
                Thread.sleep(100);
            }
        }
    }

    /** The command that runs the jar as the components are run. */
    List<String> command(String... arguments) {
        List<String> command = new ArrayList<>(List.of("java"));
        command.addAll(JVM_OPTIONS);
        command.addAll(List.of("-jar", jar.toAbsolutePath().toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Runs the jar, with its output in a file of the given name. */
    Process process(String name, String... arguments) throws IOException {
        return new ProcessBuilder(command(arguments))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name + ".log").toFile())
                .start();
    }

    private String yaml(int index) {
        return """
        server:
          http_listen_port: %d
          grpc_listen_port: %d
        distributor:
          receivers:
            otlp:
              protocols:
                http:
                  endpoint: localhost:%d
        ingest:
          kafka:
            address: %s
            topic: %s
            auto_create_topic_default_partitions: %d
        live_store:
          ring:
            instance_id: live-store-0
            instance_addr: localhost
          wal:
            path: %s/live
        block_builder:
          instance_id: block-builder-0
          consume_cycle_duration: 1m
        overrides:
          defaults:
            ingestion:
              rate_limit_bytes: 1000000000
              burst_size_bytes: 1000000000
              max_traces_per_user: 0
        query_frontend:
          query_end_cutoff: 0s
        querier:
          frontend_worker:
            frontend_address: localhost:%d
        storage:
          trace:
            backend: local
            local:
              path: %s/blocks
        """
                .formatted(
                        FIRST_PORT + index,
                        FIRST_PORT + 100 + index,
                        OTLP_PORT,
                        kafka,
                        "cost-" + ProcessHandle.current().pid(),
                        partitions,
                        directory.toAbsolutePath(),
                        FIRST_PORT + 100 + TARGETS.indexOf("query-frontend"),
                        directory.toAbsolutePath());
    }

    /** The status and, from the second line on, the body; or the reason why the request failed. */
    String get(String target, String path) throws InterruptedException {
        try {
            HttpResponse<String> response =
                    http.send(
                            HttpRequest.newBuilder(address(target).resolve(path)).build(),
                            HttpResponse.BodyHandlers.ofString());
            return response.statusCode() + "\n" + response.body();
        } catch (IOException notYet) {
            return notYet.toString();
        }
    }

    /** The distributor's OTLP/HTTP address. */
    URI otlp() {
        return URI.create("http://localhost:" + OTLP_PORT);
    }

    /** A component's HTTP address. */
    URI address(String target) {
        return URI.create("http://localhost:" + (FIRST_PORT + TARGETS.indexOf(target)));
    }

    /** By target. */
    Map<String, Process> processes() {
        return Collections.unmodifiableMap(processes);
    }

    @Override
    public void close() {
        processes.values().forEach(Process::destroy);
        for (Process process : processes.values()) {
            process.onExit().completeOnTimeout(process, 30, TimeUnit.SECONDS).join();
            process.destroyForcibly();
        }
    }
}
