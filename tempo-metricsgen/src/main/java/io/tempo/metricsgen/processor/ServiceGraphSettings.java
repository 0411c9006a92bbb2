package io.tempo.metricsgen.processor;

import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.metricsgen.registry.HistogramSettings;

import java.util.ArrayList;
import java.util.List;

/**
 * Settings of the service graph processor.
 *
 * @param requests whether requests and failures are counted
 * @param latency whether there are histograms of their durations
 * @param connectionInfo whether there is a gauge for each edge
 * @param config labels, filters and how long halves wait
 */
public record ServiceGraphSettings(
        boolean requests,
        boolean latency,
        boolean connectionInfo,
        HistogramSettings histogram,
        MetricsGeneratorConfig.ServiceGraphs config) {

    static final String SERVICE_NAME = "service.name";
    static final String PEER_SERVICE = "peer.service";

    /** The newer name of {@link #PEER_SERVICE}, and the name of Zipkin's remote endpoint. */
    static final String SERVICE_PEER_NAME = "service.peer.name";

    static final String SERVER_ADDRESS = "server.address";
    static final String NETWORK_ADDRESS = "network.peer.address";
    static final String NETWORK_PORT = "network.peer.port";

    /** The configured peer attributes, where {@code peer.service} stands for both its names. */
    List<String> peerAttributes() {
        List<String> names = new ArrayList<>(config.peerAttributes());
        if (names.contains(PEER_SERVICE) && !names.contains(SERVICE_PEER_NAME)) {
            names.add(names.indexOf(PEER_SERVICE) + 1, SERVICE_PEER_NAME);
        }
        return names;
    }

    /** The attributes that are read. */
    List<String> attributes() {
        List<String> names =
                new ArrayList<>(
                        List.of(
                                SERVICE_NAME,
                                PEER_SERVICE,
                                SERVICE_PEER_NAME,
                                SERVER_ADDRESS,
                                NETWORK_ADDRESS,
                                NETWORK_PORT));
        names.addAll(config.dimensions());
        names.addAll(config.peerAttributes());
        names.addAll(config.databaseNameAttributes());
        names.add(config.spanMultiplierKey());
        names.addAll(FilterPolicies.attributes(config.filterPolicies()));
        return names;
    }
}
