package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.files.FileTrees;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.S3TestServer;
import io.tempo.integration.Load;
import io.tempo.integration.MainProcess;
import io.tempo.integration.TempoClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Three processes with {@code peers.log: bucket} and a real S3 server. */
@FullSuite
class PeersKillTest {
    /** Senders are stopped long before this, also on a busy machine. */
    private static final int REQUESTS_PER_SENDER = 1000;

    @TempDir private Path folder;
    private final List<ChildJvm> processes = new ArrayList<>();
    private final List<TempoClient> clients = new ArrayList<>();

    @AfterEach
    void stop() {
        processes.forEach(ChildJvm::close);
        clients.forEach(TempoClient::close);
    }

    /** The same file for all; only ports and disks differ, as they share a machine. */
    private void start(int count) throws IOException {
        S3TestServer s3 = S3TestServer.shared();
        Path yaml = folder.resolve("tempo.yaml");
        Files.writeString(
                yaml,
                """
                peers: {enabled: true, log: bucket, heartbeat_timeout: 2m}
                server:
                  http_listen_address: localhost
                  http_listen_port: ${API}
                  http_server_write_timeout: 5m
                  grpc_listen_address: localhost
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:${OTLP}"}}}}}
                live_store:
                  wal: {path: "${DISK}"}
                  max_block_duration: 3s
                  flush_check_period: 500ms
                storage:
                  trace:
                    backend: s3
                    s3: %s
                """
                        .formatted(S3TestServer.yaml(s3.port(), s3.newBucket())));
        for (int i = 0; i < count; i++) {
            int api = FixedPorts.next();
            int otlp = FixedPorts.next();
            processes.add(
                    MainProcess.command("-config.file=" + yaml, "-config.expand-env")
                            .environment(
                                    Map.of(
                                            "API", Integer.toString(api),
                                            "OTLP", Integer.toString(otlp),
                                            "DISK", disk(i).toString()))
                            .start(folder.resolve(i + ".log")));
            clients.add(new TempoClient(api, otlp));
        }
        for (int i = 0; i < count; i++) {
            clients.get(i).awaitReady(processes.get(i));
        }
    }

    private Path disk(int instance) {
        return folder.resolve("disk-" + instance);
    }

    @Test
    void aMachineThatIsGoneForGoodLosesNothingAcknowledged() throws Exception {
        start(3);
        Load load = new Load(11);
        try (Load.Senders first = load.start(clients.get(0), 3, REQUESTS_PER_SENDER);
                Load.Senders _ = load.start(clients.get(1), 3, REQUESTS_PER_SENDER);
                Load.Senders _ = load.start(clients.get(2), 3, REQUESTS_PER_SENDER)) {
            first.awaitAcknowledged(120);
            processes.get(2).kill();
            FileTrees.delete(disk(2));
            checkNoAnswerHidesTheLoss(load);
            first.awaitAcknowledged(load.acknowledgedRequests() + 30);
        }

        checkEachSpanIsThereOnce(load, clients.get(0));
        checkEachSpanIsThereOnce(load, clients.get(1));
        checkALogWasTakenOver();
        assertThat(clients.get(0).get("/metrics").body() + clients.get(1).get("/metrics").body())
                .containsPattern("tempo_peers_forwarded_scans_total [1-9]");

        assertThat(processes.get(0).terminate()).isZero();
        checkEachSpanIsThereOnce(load, clients.get(1));
    }

    /** An answer is partial, unless the query was so slow that the takeover came first. */
    private void checkNoAnswerHidesTheLoss(Load load) throws Exception {
        long acknowledged = acknowledgedSpans(load);
        OptionalLong count = clients.get(0).wholeCount("{}");
        if (count.isPresent()) {
            checkALogWasTakenOver();
            assertThat(count.getAsLong()).isBetween(acknowledged, load.sentSpans());
        }
    }

    private void checkALogWasTakenOver() {
        assertThat(processes.get(0).output() + processes.get(1).output())
                .contains("taking over the log of");
    }

    private static long acknowledgedSpans(Load load) {
        return load.acknowledged().values().stream().mapToLong(n -> n).sum();
    }

    private static void checkEachSpanIsThereOnce(Load load, TempoClient client) throws Exception {
        // On a busy machine, a late heartbeat can make any answer partial for a moment.
        long count =
                Eventually.value(
                                "answers are whole",
                                () -> client.wholeCount("{}"),
                                OptionalLong::isPresent)
                        .orElseThrow();
        assertThat(count).isBetween(acknowledgedSpans(load), load.sentSpans());
        HttpResponse<String> search =
                Eventually.value(
                        "a search is whole",
                        () -> client.get(TempoClient.searchPath("{}")),
                        response -> response.headers().firstValue("x-tempo-partial").isEmpty());
        assertThat(search.statusCode()).as(search.body()).isEqualTo(200);
        // Fails for a trace with spans twice.
        load.check(Golden.parse(search.body()), load.acknowledged());
        load.checkById(client, 20);
    }
}
