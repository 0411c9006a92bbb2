package io.tempo.integration;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.testing.Checkout;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.S3TestServer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * {@code config/distributed.yaml} as components of a test use it: with a broker and a bucket of the
 * test's, and on ports of their own.
 */
public final class DistributedConfig {

    private final Path folder;
    private final Map<String, String> environment = new HashMap<>();

    /**
     * For components of one cluster.
     *
     * @param folder for their files
     * @param kafka host:port
     */
    public DistributedConfig(Path folder, String kafka, S3TestServer s3, String bucket) {
        this.folder = folder;
        // Status reports must not reach a developer's own server on the default port.
        frontend("localhost:" + FixedPorts.next());
        environment.putAll(
                Map.of(
                        "KAFKA_ADDRESS",
                        kafka,
                        "S3_BUCKET",
                        bucket,
                        "S3_ENDPOINT",
                        "localhost:" + s3.port(),
                        "S3_ACCESS_KEY",
                        S3TestServer.ACCESS_KEY,
                        "S3_SECRET_KEY",
                        S3TestServer.SECRET_KEY,
                        "S3_INSECURE",
                        "true"));
    }

    /** Where queriers find query-frontends: host:port. */
    public void frontend(String address) {
        environment.put("FRONTEND_ADDRESS", address);
    }

    /** Where backend-workers find the backend-scheduler: host:port. */
    public void scheduler(String address) {
        environment.put("SCHEDULER_ADDRESS", address);
    }

    /** What the file's references stand for. */
    public Map<String, String> environment() {
        return environment;
    }

    /**
     * The command line of a component.
     *
     * @param more YAML that is added to blocks of the file, lines below the one that names the
     *     block: {@code "server:\n key: value"}; or a block that the file does not have
     */
    public List<String> arguments(String target, String... more) throws IOException {
        int http = FixedPorts.next();
        int grpc = FixedPorts.next();
        Path files = folder.resolve(target + "-" + http);
        String yaml =
                Files.readString(file())
                        .replace("http_listen_port: 3200", "http_listen_port: " + http)
                        .replace(
                                "grpc_listen_port: 9095",
                                "grpc_listen_port: "
                                        + grpc
                                        + "\n  http_listen_address: localhost"
                                        + "\n  grpc_listen_address: localhost")
                        .replace("0.0.0.0:431", "localhost:431")
                        .replace(":4317\"", ":0\"")
                        .replace(":4318\"", ":0\"")
                        .replace(
                                "live_store:\n",
                                "live_store:\n  shutdown_marker_dir: /var/tempo/markers\n"
                                        + "  ring:\n    instance_id: live-store-zone-a-0\n")
                        .replace("/var/tempo", files.toString());
        for (String addition : more) {
            int head = addition.indexOf('\n') + 1;
            String block = addition.substring(0, head);
            yaml =
                    yaml.contains("\n" + block)
                            ? yaml.replace("\n" + block, "\n" + addition + "\n")
                            : yaml + addition + "\n";
        }
        Path file = Files.writeString(folder.resolve(files.getFileName() + ".yaml"), yaml);
        List<String> arguments = new ArrayList<>();
        arguments.add("-target=" + target);
        arguments.add("-config.file=" + file);
        arguments.add("-config.expand-env");
        return arguments;
    }

    /** The configuration of a component in this process; as {@link #arguments}. */
    public LoadedConfig load(String target, String... more) throws IOException {
        return ServerConfigLoader.load(arguments(target, more), environment);
    }

    /** The file that is distributed. */
    static Path file() {
        return Checkout.find("config/distributed.yaml")
                .orElseThrow(
                        () ->
                                new IllegalStateException(
                                        "config/distributed.yaml is not in a folder above"));
    }
}
