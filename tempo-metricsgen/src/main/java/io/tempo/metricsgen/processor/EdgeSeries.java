package io.tempo.metricsgen.processor;

import io.tempo.metricsgen.registry.CounterColumn;
import io.tempo.metricsgen.registry.HistogramColumn;
import io.tempo.metricsgen.registry.SeriesGroup;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.util.ArrayList;
import java.util.List;

/** The series of a service graph: rate, failures and latency of the calls between services. */
final class EdgeSeries {

    private static final String PREFIX = "traces_service_graph_";

    private static final int CLIENT = 0;
    private static final int SERVER = 1;
    private static final int CONNECTION_TYPE = 2;
    private static final int VIRTUAL_NODE = 3;
    private static final int FIRST_DIMENSION = 4;

    private static final List<String> OWN_LABELS =
            List.of("client", "server", "connection_type", "virtual_node");

    private final SeriesRegistry registry;
    private final SeriesGroup group;
    private final LabelTemplate labels;
    private final boolean virtualNodes;
    private final int dimensions;
    private final CounterColumn requests;
    private final CounterColumn failures;
    private final HistogramColumn serverSeconds;
    private final HistogramColumn clientSeconds;
    private final HistogramColumn messagingSeconds;
    private long count;

    EdgeSeries(SeriesRegistry registry, ServiceGraphSettings settings) {
        this.registry = registry;
        group = registry.group(true);
        virtualNodes = settings.config().enableVirtualNodeLabel();
        List<String> names = new ArrayList<>(OWN_LABELS);
        for (String side :
                settings.config().enableClientServerPrefix()
                        ? List.of("client_", "server_")
                        : List.of("", "")) {
            for (String dimension : settings.config().dimensions()) {
                names.add(LabelNames.of(side + dimension, OWN_LABELS));
            }
        }
        labels = new LabelTemplate(registry, names);
        dimensions = settings.config().dimensions().size();
        if (settings.requests()) {
            requests = group.counter(PREFIX + "request_total", "Requests between two services");
            failures =
                    group.optionalCounter(
                            PREFIX + "request_failed_total",
                            "Requests between two services that failed");
        } else {
            requests = null;
            failures = null;
        }
        if (settings.latency()) {
            serverSeconds =
                    group.histogram(
                            PREFIX + "request_server_seconds",
                            "Duration of requests between two services as the server saw it",
                            settings.histogram());
            clientSeconds =
                    group.histogram(
                            PREFIX + "request_client_seconds",
                            "Duration of requests between two services as the client saw it",
                            settings.histogram());
        } else {
            serverSeconds = null;
            clientSeconds = null;
        }
        messagingSeconds =
                settings.latency() && settings.config().enableMessagingSystemLatencyHistogram()
                        ? group.optionalHistogram(
                                PREFIX + "request_messaging_system_seconds",
                                "Time that messages spent between producer and consumer",
                                settings.histogram())
                        : null;
        if (settings.connectionInfo()) {
            group.info(
                    PREFIX + "connection_info", "1 for each pair of services that are connected");
        }
    }

    SeriesGroup group() {
        return group;
    }

    /** How many edges were seen. */
    long count() {
        return count;
    }

    /** An edge under construction. Texts are numbers in the registry's symbol table. */
    static final class Edge {
        int client;
        int server;

        /** The label value of the connection type; 0 for plain requests. */
        int connectionType;

        /** Text {@code client} or {@code server} if that side was not instrumented, else 0. */
        int virtualNode;

        /** Values of the dimensions; null if there are none. */
        int[] clientDimensions;

        int[] serverDimensions;

        /** Whether the client's dimensions win where both sides have the same label. */
        boolean clientLast;

        boolean failed;
        double clientSeconds;
        double serverSeconds;

        /** The latency of the messaging system; 0 if it is unknown. */
        double messagingSeconds;

        double multiplier;
        long traceIdHigh;
        long traceIdLow;
    }

    /**
     * Adds an edge.
     *
     * @return false if a label is not UTF-8
     */
    boolean add(Edge edge) {
        labels.beginSpan();
        labels.span(CLIENT, edge.client);
        labels.span(SERVER, edge.server);
        labels.span(CONNECTION_TYPE, edge.connectionType);
        labels.span(VIRTUAL_NODE, virtualNodes ? edge.virtualNode : 0);
        if (dimensions > 0) {
            if (edge.clientLast) {
                dimensions(edge.serverDimensions, FIRST_DIMENSION + dimensions);
                dimensions(edge.clientDimensions, FIRST_DIMENSION);
            } else {
                dimensions(edge.clientDimensions, FIRST_DIMENSION);
                dimensions(edge.serverDimensions, FIRST_DIMENSION + dimensions);
            }
        }
        int series = group.series(labels.pairs(), labels.length());
        if (series == SeriesGroup.INVALID) {
            return false;
        }
        count++;
        if (requests != null) {
            requests.add(series, edge.multiplier);
            if (edge.failed) {
                failures.add(series, edge.multiplier);
            }
        }
        if (serverSeconds != null) {
            observe(serverSeconds, series, edge.serverSeconds, edge);
            observe(clientSeconds, series, edge.clientSeconds, edge);
        }
        if (messagingSeconds != null && edge.messagingSeconds > 0) {
            observe(messagingSeconds, series, edge.messagingSeconds, edge);
        }
        return true;
    }

    private void dimensions(int[] values, int column) {
        for (int d = 0; values != null && d < dimensions; d++) {
            labels.span(column + d, values[d]);
        }
    }

    private void observe(HistogramColumn histogram, int series, double seconds, Edge edge) {
        histogram.observe(
                series,
                seconds,
                edge.multiplier,
                edge.traceIdHigh,
                edge.traceIdLow,
                registry.nowMillis());
    }
}
