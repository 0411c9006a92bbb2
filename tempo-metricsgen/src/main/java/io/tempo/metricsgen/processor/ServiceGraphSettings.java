package io.tempo.metricsgen.processor;

import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.model.SemanticConventions;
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

    /** The names of the peer's service, the oldest first as in Tempo. Zipkin's has the second. */
    static final List<String> PEER_SERVICE = SemanticConventions.PEER_SERVICE.reversed();

    static final String SERVER_ADDRESS = "server.address";
    static final String NETWORK_ADDRESS = "network.peer.address";
    static final String NETWORK_PORT = "network.peer.port";

    /** The configured peer attributes, where {@code peer.service} stands for all its names. */
    List<String> peerAttributes() {
        List<String> names = new ArrayList<>(config.peerAttributes());
        int oldest = names.indexOf(PEER_SERVICE.getFirst());
        if (oldest >= 0) {
            names.addAll(
                    oldest + 1, PEER_SERVICE.stream().filter(one -> !names.contains(one)).toList());
        }
        return names;
    }

    /** The attributes that are read. */
    List<String> attributes() {
        List<String> names =
                new ArrayList<>(
                        List.of(SERVICE_NAME, SERVER_ADDRESS, NETWORK_ADDRESS, NETWORK_PORT));
        names.addAll(PEER_SERVICE);
        names.addAll(config.dimensions());
        names.addAll(config.peerAttributes());
        names.addAll(config.databaseNameAttributes());
        names.add(config.spanMultiplierKey());
        names.addAll(FilterPolicies.attributes(config.filterPolicies()));
        return names;
    }
}
