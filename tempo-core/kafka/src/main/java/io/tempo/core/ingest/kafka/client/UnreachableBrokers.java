package io.tempo.core.ingest.kafka.client;

import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.DefaultHostResolver;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Finds brokers that answer at a configured address, but advertise another one that cannot be
 * reached. Kafka's clients then only time out, and their public API does not give that address. So
 * this uses their network layer, with the same TLS and login.
 */
final class UnreachableBrokers {

    private static final int TIMEOUT_MILLIS = 2_000;

    /** Limits the time that a diagnosis takes in a large cluster. */
    private static final int MAX_NODES = 3;

    private UnreachableBrokers() {}

    /** Advertised addresses that do not answer, as host:port; empty if no broker answers at all. */
    static List<String> find(Map<String, Object> settings) {
        AdminClientConfig config = new AdminClientConfig(settings);
        List<String> seeds = config.getList(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG);
        try (Metrics metrics = new Metrics();
                NetworkClient client =
                        ClientUtils.createNetworkClient(
                                config,
                                seeds,
                                config.getString(AdminClientConfig.CLIENT_ID_CONFIG),
                                metrics,
                                "diagnosis",
                                new LogContext(),
                                new ApiVersions(),
                                Time.SYSTEM,
                                /* maxInFlightRequestsPerConnection= */ 1,
                                TIMEOUT_MILLIS,
                                /* metadata= */ null,
                                new ManualMetadataUpdater(),
                                new DefaultHostResolver(),
                                /* throttleTimeSensor= */ null,
                                /* clientTelemetrySender= */ null)) {
            for (int i = 0; i < Math.min(MAX_NODES, seeds.size()); i++) {
                Node seed =
                        new Node(-1 - i, Utils.getHost(seeds.get(i)), Utils.getPort(seeds.get(i)));
                if (answers(client, seed)) {
                    return advertised(client, seed).stream()
                            .limit(MAX_NODES)
                            .filter(broker -> !answers(client, broker))
                            .map(broker -> Utils.formatAddress(broker.host(), broker.port()))
                            .toList();
                }
            }
            return List.of();
        } catch (IOException | RuntimeException e) {
            // The caller is reporting a failure already.
            return List.of();
        }
    }

    private static Collection<Node> advertised(NetworkClient client, Node seed) throws IOException {
        ClientRequest request =
                client.newClientRequest(
                        seed.idString(),
                        new MetadataRequest.Builder(List.of(), false),
                        Time.SYSTEM.milliseconds(),
                        true);
        return ((MetadataResponse)
                        NetworkClientUtils.sendAndReceive(client, request, Time.SYSTEM)
                                .responseBody())
                .brokers();
    }

    private static boolean answers(NetworkClient client, Node node) {
        try {
            return NetworkClientUtils.awaitReady(client, node, Time.SYSTEM, TIMEOUT_MILLIS);
        } catch (IOException e) {
            return false;
        }
    }
}
