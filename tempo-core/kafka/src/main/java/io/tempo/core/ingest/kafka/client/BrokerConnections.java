package io.tempo.core.ingest.kafka.client;

import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.DefaultHostResolver;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Sends requests to a chosen broker, which the public API of Kafka's clients cannot do. It uses
 * their network layer, with its TLS and login. Not thread-safe.
 */
final class BrokerConnections implements AutoCloseable {

    static final int TIMEOUT_MILLIS = 2_000;

    final NetworkClient client;

    /** The configured addresses, with negative ids. */
    final List<Node> seeds = new ArrayList<>();

    private final Metrics metrics = new Metrics();

    /** Creates the connections from an admin client's settings, and connects on first use. */
    BrokerConnections(Map<String, Object> settings) {
        AdminClientConfig config = new AdminClientConfig(settings);
        List<String> addresses = config.getList(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG);
        for (String address : addresses) {
            seeds.add(new Node(-1 - seeds.size(), Utils.getHost(address), Utils.getPort(address)));
        }
        client =
                ClientUtils.createNetworkClient(
                        config,
                        addresses,
                        config.getString(AdminClientConfig.CLIENT_ID_CONFIG),
                        metrics,
                        "broker-connections",
                        new LogContext(),
                        new ApiVersions(),
                        Time.SYSTEM,
                        /* maxInFlightRequestsPerConnection= */ 1,
                        TIMEOUT_MILLIS,
                        /* metadata= */ null,
                        new ManualMetadataUpdater(),
                        new DefaultHostResolver(),
                        /* throttleTimeSensor= */ null,
                        /* clientTelemetrySender= */ null);
    }

    @Override
    public void close() {
        client.close();
        metrics.close();
    }
}
