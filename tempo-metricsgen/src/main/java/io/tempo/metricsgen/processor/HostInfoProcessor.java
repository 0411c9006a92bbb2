package io.tempo.metricsgen.processor;

import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.metricsgen.registry.SeriesGroup;
import io.tempo.metricsgen.registry.SeriesRegistry;

/**
 * The host-info processor: one series for each host that sends spans, identified by the first
 * configured attribute that is present.
 */
final class HostInfoProcessor {

    private final SeriesRegistry registry;
    private final LabelValues values;
    private final SeriesGroup group;
    private final int[] keys;

    /** Texts of the attributes' names. */
    private final int[] sources;

    /** Host id and source, in the order of a series. */
    private final int[] pairs = new int[4];

    HostInfoProcessor(
            SeriesRegistry registry,
            MetricsGeneratorConfig.HostInfo config,
            AttributeKeys attributes) {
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
    void resource(SpanFieldReader span) {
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

    /** Removes the processor's series. */
    void close() {
        registry.end(group);
    }
}
