package io.tempo.hosts;

import com.fasterxml.jackson.databind.ObjectMapper;

import io.tempo.core.testing.Checkout;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs the packaged jar as the image does: with the user, working directory, entry point and health
 * check of {@code docker/Dockerfile}. It has no start-up cache, and a small heap.
 */
final class TempoImage {

    static final int HTTP_PORT = 3200;
    static final String CONFIG_FILE = "/etc/tempo/tempo.yaml";

    private TempoImage() {}

    static Path checkout(String path) {
        return Checkout.find(path).orElseThrow(() -> new AssertionError(path + " is missing"));
    }

    static Container container(Network network, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(array(instruction("ENTRYPOINT")));
        command.addAll(arguments);
        Path entryPoint = network.file(Files.readString(checkout("docker/entrypoint.sh")));
        Files.setPosixFilePermissions(entryPoint, PosixFilePermissions.fromString("rwxr-xr-x"));
        return new Container(command)
                .user(instruction("USER"))
                .workdir(instruction("WORKDIR"))
                .environment(Map.of("JAVA_OPTS", String.join(" ", Container.SMALL_JVM)))
                .mount("/usr/local/bin/tempo", entryPoint)
                .mount("/tempo", entryPoint)
                .mount("/usr/share/tempo/tempo.jar", checkout("tempo-app/target/tempo.jar"));
    }

    /** Runs a target with a configuration, in which variables are expanded. */
    static Container container(Network network, String target, String yaml) throws IOException {
        return container(
                        network,
                        List.of(
                                "-target=" + target,
                                "-config.file=" + CONFIG_FILE,
                                "-config.expand-env"))
                .mount(CONFIG_FILE, network.file(yaml));
    }

    static void awaitReady(List<Host> servers) {
        for (Host server : servers) {
            server.await("it is ready", () -> Http.body(server, HTTP_PORT, "/ready"));
        }
    }

    static Command healthCheck(Host server) throws IOException {
        String check = instruction("HEALTHCHECK");
        return server.run(array(check.substring(check.indexOf("CMD ") + "CMD ".length())));
    }

    /** The arguments of an instruction in the image's last stage. */
    private static String instruction(String name) throws IOException {
        return Files.readString(checkout("docker/Dockerfile"))
                .replace("\\\n", "")
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .toList()
                .getLast()
                .substring(name.length() + 1);
    }

    private static List<String> array(String json) throws IOException {
        return List.of(new ObjectMapper().readValue(json, String[].class));
    }
}
