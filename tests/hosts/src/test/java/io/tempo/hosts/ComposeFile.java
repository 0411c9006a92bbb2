package io.tempo.hosts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import org.yaml.snakeyaml.Yaml;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Starts the services of a compose file in {@code docker/}, with their commands, variables, host
 * names and volumes. S3Proxy stands in for the S3 server, and Grafana is left out.
 */
final class ComposeFile {

    private final Network network;
    private final Path file;
    private final JsonNode services;
    private final Map<String, Host> hosts = new HashMap<>();
    private final List<Host> servers = new ArrayList<>();
    private S3Server bucket;

    private ComposeFile(Network network, Path file) throws IOException {
        this.network = network;
        this.file = file;
        // Jackson's parser does not resolve anchors.
        Object tree = new Yaml().load(Files.readString(file));
        this.services = new ObjectMapper().<JsonNode>valueToTree(tree).get("services");
    }

    /** Starts all services, and waits until Tempo's are ready. */
    static ComposeFile up(Network network, String name) throws IOException {
        ComposeFile compose = new ComposeFile(network, TempoImage.checkout("docker/" + name));
        if (compose.services.has("minio")) {
            compose.bucket = S3Server.start(network, "minio", Tls.NONE);
        }
        if (compose.services.has("kafka")) {
            Kafka.awaitListening(compose.start("kafka"));
        }
        for (Map.Entry<String, JsonNode> service : compose.services.properties()) {
            if (!List.of("minio", "bucket", "kafka", "grafana").contains(service.getKey())) {
                compose.start(service.getKey());
            }
        }
        TempoImage.awaitReady(compose.servers);
        return compose;
    }

    Host host(String service) {
        return hosts.get(service);
    }

    /** The hosts that run Tempo. */
    List<Host> servers() {
        return List.copyOf(servers);
    }

    S3Server bucket() {
        return bucket;
    }

    /** Stops Tempo's containers, and starts new ones at other addresses on the same volumes. */
    void recreateServers() throws IOException {
        List<Host> old = servers();
        servers.clear();
        old.forEach(server -> server.signal("TERM"));
        for (Host server : old) {
            server.stop();
            network.remove(server);
        }
        for (Host server : old) {
            start(server.name());
        }
        TempoImage.awaitReady(servers);
    }

    private Host start(String name) throws IOException {
        JsonNode service = services.get(name);
        String image = service.get("image").asText().split(":", -1)[0];
        List<String> command = service.path("command").valueStream().map(JsonNode::asText).toList();
        Map<String, String> environment = new HashMap<>();
        service.path("environment")
                .forEachEntry((key, value) -> environment.put(key, value.asText()));
        Container container =
                switch (image) {
                    case "tempo" -> TempoImage.container(network, command).environment(environment);
                    case "apache/kafka" -> Kafka.container(network, brokerSettings(environment));
                    case "prom/prometheus" -> Programs.container("prometheus", command);
                    case "haproxy" ->
                            Programs.container(
                                    "haproxy", List.of("-f", "/usr/local/etc/haproxy/haproxy.cfg"));
                    default -> throw new AssertionError("no program stands in for " + image);
                };
        for (JsonNode volume : service.path("volumes")) {
            String[] parts = volume.asText().split(":", -1);
            container.mount(
                    parts[1],
                    parts[0].startsWith(".")
                            ? network.file(Files.readString(file.resolveSibling(parts[0])))
                            : network.volume(parts[0]));
        }
        if (service.has("hostname")) {
            container.hostname(service.get("hostname").asText());
        }
        Host host = network.start(name, container);
        hosts.put(name, host);
        if (image.equals("tempo")) {
            servers.add(host);
        }
        return host;
    }

    /** Translates the variables as Kafka's image does. */
    private static Map<String, String> brokerSettings(Map<String, String> environment) {
        Map<String, String> settings = new HashMap<>();
        environment.forEach((key, value) ->
                settings.put(
                        key.replaceFirst("^KAFKA_", "").replace('_', '.').toLowerCase(Locale.ROOT),
                        value));
        settings.remove("heap.opts");
        return settings;
    }
}
