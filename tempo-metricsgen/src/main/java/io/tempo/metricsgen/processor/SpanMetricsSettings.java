package io.tempo.metricsgen.processor;

import io.tempo.core.config.DimensionMappingConfig;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.metricsgen.registry.HistogramSettings;

import java.util.ArrayList;
import java.util.List;

/**
 * Settings of the span metrics processor.
 *
 * @param calls whether spans are counted
 * @param latency whether there is a histogram of their durations
 * @param size whether their bytes are counted
 * @param sanitization how variable parts of span names are handled
 * @param config labels and filters
 */
public record SpanMetricsSettings(
        boolean calls,
        boolean latency,
        boolean size,
        HistogramSettings histogram,
        Sanitization sanitization,
        MetricsGeneratorConfig.SpanMetrics config) {

    /** Whether spans whose names differ only in ids are counted together. */
    public enum Sanitization {
        OFF,
        /** Names stay as they are, but the resulting number of series is estimated. */
        DRY_RUN,
        ON
    }

    static final String SERVICE_NAME = "service.name";
    static final String SERVICE_NAMESPACE = "service.namespace";
    static final String SERVICE_INSTANCE = "service.instance.id";

    /** The attributes that are read. */
    List<String> attributes() {
        List<String> names =
                new ArrayList<>(List.of(SERVICE_NAME, SERVICE_NAMESPACE, SERVICE_INSTANCE));
        names.addAll(config.dimensions());
        for (DimensionMappingConfig mapping : config.dimensionMappings()) {
            names.addAll(mapping.sourceLabels());
        }
        names.add(config.spanMultiplierKey());
        names.addAll(FilterPolicies.attributes(config.filterPolicies()));
        return names;
    }
}
