package io.tempo.browser;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;

/** A complete tempo in this process, on free ports, with its data in a folder. */
final class RunningTempo implements AutoCloseable {

    private final TempoProcess process;
    private final HttpClient client = HttpClient.newHttpClient();

    /**
     * Starts with more keys at the end of its configuration; indented ones are the live-store's.
     */
    RunningTempo(Path data, String... yaml) throws StartException {
        this(data, "backend: local, local: {path: \"" + data + "/blocks\"}", "", List.of(yaml));
    }

    /**
     * Likewise, with another store.
     *
     * @param store the keys of {@code storage.trace}, as YAML without braces
     * @param server more keys of {@code server}, likewise
     */
    RunningTempo(Path data, String store, String server, List<String> yaml) throws StartException {
        String base =
                """
                server: {http_listen_address: localhost, http_listen_port: 0,
                  grpc_listen_address: localhost, grpc_listen_port: 0, %s}
                distributor:
                  receivers:
                    otlp:
                      protocols:
                        http: {endpoint: "localhost:0"}
                        grpc: {endpoint: "localhost:0"}
                storage: {trace: {%s}}
                live_store:
                  wal: {path: "%s/live"}
                """
                        .formatted(server, store, data);
        process =
                TempoProcess.start(
                        ServerConfigLoader.loadYaml("test.yaml", base + String.join("\n", yaml)));
    }

    private RunningTempo(TempoProcess process) {
        this.process = process;
    }

    /** Starts as a developer does, without a configuration file. */
    static RunningTempo unconfigured(Path data) throws StartException {
        return new RunningTempo(
                TempoProcess.start(
                        ServerConfigLoader.load(
                                List.of(
                                        "-server.http-listen-port=0",
                                        "-server.grpc-listen-port=0",
                                        "-distributor.receivers.otlp.http.endpoint=localhost:0",
                                        "-distributor.receivers.otlp.grpc.endpoint=localhost:0",
                                        "-storage.trace.local.path=" + data.resolve("blocks"),
                                        "-live-store.wal.path=" + data.resolve("live")))));
    }

    String address(String path) {
        return "http://localhost:" + process.httpPort() + path;
    }

    int grpcPort() {
        return process.grpcPort();
    }

    String receiver() {
        return "http://localhost:" + process.otlpHttpPort() + "/v1/traces";
    }

    void send(ExportTraceServiceRequest spans, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(receiver()))
                        .header("Content-Type", "application/x-protobuf")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(spans.toByteArray()));
        if (headers.length > 0) {
            request.headers(headers);
        }
        HttpResponse<String> response =
                client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new AssertionError(response.statusCode() + ": " + response.body());
        }
    }

    /** GET; redirects are not followed. */
    HttpResponse<byte[]> get(String path, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(address(path)));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    }

    @Override
    public void close() {
        process.close();
        client.close();
    }
}
