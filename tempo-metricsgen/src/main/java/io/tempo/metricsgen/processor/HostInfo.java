package io.tempo.metricsgen.processor;

import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.SpanFields;
import io.tempo.metricsgen.registry.Registry;
import io.tempo.metricsgen.registry.SeriesGroup;

/**
 * The host-info processor: one series for each host that sends spans, identified by the first
 * configured attribute that is present.
 */
final class HostInfo {

    private final Registry registry;
    private final LabelValues values;
    private final SeriesGroup group;
    private final int[] keys;

    /** Texts of the attributes' names. */
    private final int[] sources;

    /** Host id and source, in the order of a series. */
    private final int[] pairs = new int[4];

    HostInfo(Registry registry, MetricsGeneratorConfig.HostInfo config, AttributeKeys attributes) {
        this.registry = registry;
        values = new LabelValues(registry);
        group = registry.group(false);
        group.info(config.metricName(), "Hosts that send spans");
        keys = config.hostIdentifiers().stream().mapToInt(attributes::number).toArray();
        sources = config.hostIdentifiers().stream().mapToInt(registry::constant).toArray();
        pairs[0] = registry.constant("grafana_host_id");
        pairs[2] = registry.constant("host_source");
    }

    /** Records the host of a span's resource. */
    void resource(SpanFields span) {
        for (int i = 0; i < keys.length; i++) {
            int host = values.of(span.resourceAttributes, keys[i]);
            if (host != 0) {
                pairs[1] = host;
                pairs[3] = sources[i];
                group.series(pairs, pairs.length);
                return;
            }
        }
    }

    /** Ends its series. */
    void close() {
        registry.end(group);
    }
}
