package io.tempo.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Servers that listen on their own names, and names that move to other addresses. */
final class HostNamesTest {

    private static final String OWN_NAME =
            """
            server: {http_listen_address: %1$s, grpc_listen_address: %1$s}
            distributor: {receivers: {otlp: {protocols: {
              grpc: {endpoint: "%1$s:4317"}, http: {endpoint: "%1$s:4318"}}}}}
            """;

    @AutoClose private Network network;
    private Clients clients;

    @BeforeEach
    void open(TestInfo test) throws IOException {
        network = new Network(test.getTestMethod().orElseThrow().getName());
        clients = new Clients(network);
    }

    @Test
    void monolithicModeReturnsATraceFromItsBlock() throws IOException {
        S3Server bucket = S3Server.start(network, "minio", Tls.NONE);
        String yaml =
                ConfigFile.of(
                        "peers.yaml",
                        "peers: {enabled: false, log: local}",
                        OWN_NAME.formatted("traces"));
        Container container =
                TempoImage.container(network, "all", yaml).environment(bucket.environment());
        Host first = network.start("traces", container);
        TempoImage.awaitReady(List.of(first));
        String trace = clients.push("traces");
        clients.awaitTrace("traces", trace);
        TempoImage.healthCheck(first).checked();

        first.stop();
        bucket.awaitBlock();
        network.remove(first);
        network.start("traces", container);

        clients.awaitTrace("traces", trace);
    }

    @Test
    void microservicesReturnATraceFromItsBlock() throws IOException {
        S3Server bucket = S3Server.start(network, "minio", Tls.NONE);
        String kafka = Kafka.addresses(Kafka.start(network, 1, Tls.NONE));
        Map<String, String> addresses =
                Map.of("KAFKA_ADDRESS", kafka, "FRONTEND_ADDRESS", "query-frontend:9095");
        List<Host> servers = new ArrayList<>();
        for (String target :
                List.of(
                        "distributor",
                        "block-builder",
                        "live-store",
                        "querier",
                        "query-frontend")) {
            String yaml =
                    ConfigFile.of(
                            "distributed.yaml",
                            "block_builder: {consume_cycle_duration: 10s}",
                            OWN_NAME.formatted(target));
            servers.add(
                    network.start(
                            target,
                            TempoImage.container(network, target, yaml)
                                    .environment(bucket.environment())
                                    .environment(addresses)));
        }
        TempoImage.awaitReady(servers);

        String trace = clients.push("distributor");
        clients.awaitTrace("query-frontend", trace);
        bucket.awaitBlock();

        Host frontend = servers.getLast();
        String lookup = "/api/v2/traces/" + trace + "?mode=blocks";
        frontend.await(
                "it finds the trace in a block",
                () ->
                        assertThat(Http.body(frontend, TempoImage.HTTP_PORT, lookup))
                                .contains("checkout"));
    }

    @Test
    void remoteWriteFollowsPrometheusToItsNewAddress() throws IOException {
        Container prometheus =
                Programs.container(
                        "prometheus",
                        List.of("--config.file=/dev/null", "--web.enable-remote-write-receiver"));
        String yaml =
                ConfigFile.of(
                        "single-process.yaml",
                        """
                        metrics_generator:
                          registry: {collection_interval: 5s}
                          storage:
                            path: /var/tempo/generator
                            remote_write: [{url: "http://prometheus:9090/api/v1/write"}]
                        """);
        Host first = network.start("prometheus", prometheus);
        Host tempo = network.start("tempo", TempoImage.container(network, "all", yaml));
        TempoImage.awaitReady(List.of(tempo));
        clients.push("tempo");
        Programs.awaitSeries(first, "traces_spanmetrics_calls_total > 0");

        network.remove(first);

        Programs.awaitSeries(
                network.start("prometheus", prometheus), "traces_spanmetrics_calls_total > 0");
    }
}
