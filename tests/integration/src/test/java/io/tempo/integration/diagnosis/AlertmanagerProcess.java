package io.tempo.integration.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.PrometheusServer;
import io.tempo.integration.TempoClient;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Debian's Alertmanager on a port of its own. It can be stopped and started again. */
public final class AlertmanagerProcess implements AutoCloseable {

    private static final String PROGRAM = "prometheus-alertmanager";

    private final Path folder;
    private final int port = FixedPorts.next();
    private final TempoClient client = new TempoClient(port, 0);
    private Process process;

    /** Skips the test if the program is missing. Each change of an alert goes to the webhook. */
    public AlertmanagerProcess(Path folder, String webhook) throws IOException {
        assumeTrue(isInstalled(), "needs .ci/install-alertmanager");
        this.folder = Files.createDirectories(folder);
        Files.writeString(
                folder.resolve("alertmanager.yml"),
                """
                route: {receiver: test, group_by: ['...'], group_wait: 0s, group_interval: 1s}
                receivers: [{name: test, webhook_configs: [{url: '%s'}]}]
                """
                        .formatted(webhook));
    }

    public static boolean isInstalled() {
        return PrometheusServer.isInstalled(PROGRAM);
    }

    public String url() {
        return "http://127.0.0.1:" + port;
    }

    public void start() throws IOException {
        process =
                new ProcessBuilder(
                                PROGRAM,
                                "--config.file=" + folder.resolve("alertmanager.yml"),
                                "--storage.path=" + folder,
                                "--web.listen-address=127.0.0.1:" + port,
                                "--cluster.listen-address=")
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve("log").toFile())
                        .start();
        Eventually.passes(
                "Alertmanager is ready",
                () -> assertThat(client.get("/-/ready").statusCode()).isEqualTo(200));
    }

    /** The alerts that have not ended. */
    public List<JsonNode> firing() throws IOException, InterruptedException {
        return client.json("/api/v2/alerts").valueStream().toList();
    }

    /** Lets it save what it has notified of, as it does at any orderly end. */
    void stop() {
        if (process != null) {
            process.destroy();
            process.onExit().join();
        }
    }

    @Override
    public void close() {
        stop();
        client.close();
    }
}
