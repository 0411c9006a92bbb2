package io.tempo.core.ingest.kafka.client;

import com.google.common.collect.Iterables;

import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Finds brokers that answer at a configured address, but advertise another one that cannot be
 * reached. Kafka's clients then only time out, and their public API does not give that address.
 */
final class UnreachableBrokers {

    /**
     * The most brokers that are tested, which limits the time that this takes in a large cluster.
     */
    private static final int MAX_NODES = 3;

    private UnreachableBrokers() {}

    /** Advertised addresses that do not answer, as host:port; empty if no broker answers at all. */
    static List<String> find(Map<String, Object> settings) {
        try (BrokerConnections brokers = new BrokerConnections(settings)) {
            NetworkClient client = brokers.client;
            for (Node seed : Iterables.limit(brokers.seeds, MAX_NODES)) {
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
            return NetworkClientUtils.awaitReady(
                    client, node, Time.SYSTEM, BrokerConnections.TIMEOUT_MILLIS);
        } catch (IOException e) {
            return false;
        }
    }
}
