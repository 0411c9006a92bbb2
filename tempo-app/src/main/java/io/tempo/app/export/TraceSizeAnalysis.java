package io.tempo.app.export;

import java.util.List;

/**
 * What takes the bytes in a sample of traces, and how each service is instrumented. {@code tempo
 * analyse --json} prints it. Bytes are those of OTLP's protobuf, before compression. Lists have the
 * largest first, and shares are from 0 to 1.
 *
 * @param attributes their bytes are also part of those of the services
 */
record TraceSizeAnalysis(
        Sample sample,
        List<Service> services,
        List<SpanName> spanNames,
        List<Attribute> attributes) {

    /**
     * The size of the sample.
     *
     * @param share of all traces of the time range; an estimate unless it is 1
     */
    record Sample(long traces, long spans, long bytes, double share) {}

    /**
     * The spans of a service, with their resources and scopes.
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

    /** The spans of a name in a service, with their attributes, events and links. */
    record SpanName(String service, String name, long bytes, double share, long spans) {}

    /**
     * The keys and values of an attribute.
     *
     * @param key with its scope, as in TraceQL
     * @param count how often it occurs; in a resource, once for each trace
     */
    record Attribute(String key, long bytes, double share, long count) {}
}
