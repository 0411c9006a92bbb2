package io.tempo.app.export;

import java.util.List;

/**
 * The result of {@code tempo analyse}: which services, span names and attributes take the bytes in
 * a sample of traces, and how each service is instrumented. Bytes are those of uncompressed OTLP
 * protobuf. Lists have the largest first, and shares are from 0 to 1.
 *
 * @param attributes the attributes, whose bytes are also included in those of the services
 */
record TraceSizeAnalysis(
        Sample sample,
        List<Service> services,
        List<SpanName> spanNames,
        List<Attribute> attributes) {

    /**
     * The size of the sample.
     *
     * @param share the sample's share of all traces in the time range; an estimate unless it is 1
     */
    record Sample(long traces, long spans, long bytes, double share) {}

    /**
     * The size of one service's spans, including their resources and scopes.
     *
     * @param keys the distinct attribute keys
     * @param names the distinct span names
     * @param orphanShare the share of its spans whose parent is not in their trace
     */
    record Service(
            String service,
            long bytes,
            double share,
            long spans,
            int keys,
            int names,
            double orphanShare) {}

    /**
     * The size of one service's spans with one name, including their attributes, events and links.
     */
    record SpanName(String service, String name, long bytes, double share, long spans) {}

    /**
     * The size of one attribute's keys and values.
     *
     * @param key with its scope, as in TraceQL
     * @param count how often it occurs; in a resource, once for each trace
     */
    record Attribute(String key, long bytes, double share, long count) {}
}
