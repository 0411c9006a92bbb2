package io.tempo.metricsgen.processor;

import io.tempo.core.config.Config;
import io.tempo.core.config.FilterPolicyConfig;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.metricsgen.processor.SpanMetricsSettings.Sanitization;
import io.tempo.metricsgen.registry.HistogramSettings;
import io.tempo.metricsgen.registry.HistogramSettings.NativeBuckets;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A tenant's processor settings. Equal settings give the same series.
 *
 * @param active names of the enabled processors, as configured
 * @param unknown configured names that match no processor
 */
public record ProcessorSettings(
        Set<String> active,
        Set<String> unknown,
        Optional<SpanMetricsSettings> spanMetrics,
        Optional<ServiceGraphSettings> serviceGraphs,
        Optional<MetricsGeneratorConfig.HostInfo> hostInfo) {

    private static final String SPANS = "metrics_generator.processor.span_metrics.filter_policies";
    private static final String GRAPHS =
            "metrics_generator.processor.service_graphs.filter_policies";

    private static final String SPAN_METRICS = "span-metrics";
    private static final String COUNT = "span-metrics-count";
    private static final String LATENCY = "span-metrics-latency";
    private static final String SIZE = "span-metrics-size";
    private static final String SERVICE_GRAPHS = "service-graphs";
    private static final String GRAPH_REQUESTS = "service-graphs-request";
    private static final String GRAPH_LATENCY = "service-graphs-latency";
    private static final String CONNECTION_INFO = "service-graphs-connection-info";
    private static final String HOST_INFO = "host-info";

    /** All names of processors. */
    public static final List<String> NAMES =
            List.of(
                    SPAN_METRICS,
                    COUNT,
                    LATENCY,
                    SIZE,
                    SERVICE_GRAPHS,
                    GRAPH_REQUESTS,
                    GRAPH_LATENCY,
                    CONNECTION_INFO,
                    HOST_INFO);

    /** Resolves a tenant's limits, with the configuration as fallback. */
    public static ProcessorSettings of(
            MetricsGeneratorConfig config, OverrideLimits.MetricsGenerator limits) {
        Set<String> active = new TreeSet<>(limits.processors());
        Set<String> unknown = new TreeSet<>(active);
        NAMES.forEach(unknown::remove);
        active.retainAll(NAMES);
        boolean all = active.contains(SPAN_METRICS);
        MetricsGeneratorConfig.SpanMetrics spans =
                merge(config.processor().spanMetrics(), limits.processor().spanMetrics());
        SpanMetricsSettings spanMetrics =
                new SpanMetricsSettings(
                        all || active.contains(COUNT),
                        all || active.contains(LATENCY),
                        all || active.contains(SIZE),
                        histogram(spans.histogramBuckets(), limits),
                        switch (limits.spanNameSanitization()) {
                            case "enabled" -> Sanitization.ON;
                            case "dry_run" -> Sanitization.DRY_RUN;
                            default -> Sanitization.OFF;
                        },
                        spans);
        boolean graph = active.contains(SERVICE_GRAPHS);
        MetricsGeneratorConfig.ServiceGraphs graphs =
                merge(config.processor().serviceGraphs(), limits.processor().serviceGraphs());
        ServiceGraphSettings serviceGraphs =
                new ServiceGraphSettings(
                        graph || active.contains(GRAPH_REQUESTS),
                        graph || active.contains(GRAPH_LATENCY),
                        active.contains(CONNECTION_INFO),
                        histogram(graphs.histogramBuckets(), limits),
                        graphs);
        return new ProcessorSettings(
                active,
                unknown,
                Optional.of(spanMetrics).filter(s -> s.calls() || s.latency() || s.size()),
                Optional.of(serviceGraphs)
                        .filter(g -> g.requests() || g.latency() || g.connectionInfo()),
                active.contains(HOST_INFO)
                        ? Optional.of(
                                merge(config.processor().hostInfo(), limits.processor().hostInfo()))
                        : Optional.empty());
    }

    private static HistogramSettings histogram(
            List<Double> buckets, OverrideLimits.MetricsGenerator limits) {
        String kind = limits.generateNativeHistograms();
        boolean isNative = kind.equals("native") || kind.equals("both");
        return new HistogramSettings(
                buckets,
                !kind.equals("native"),
                isNative
                        ? Optional.of(
                                new NativeBuckets(
                                        limits.nativeHistogramBucketFactor(),
                                        limits.nativeHistogramMaxBucketNumber(),
                                        limits.nativeHistogramMinResetDuration()))
                        : Optional.empty());
    }

    private static MetricsGeneratorConfig.SpanMetrics merge(
            MetricsGeneratorConfig.SpanMetrics all, OverrideLimits.SpanMetrics own) {
        MetricsGeneratorConfig.IntrinsicDimensions intrinsics = all.intrinsicDimensions();
        return new MetricsGeneratorConfig.SpanMetrics(
                either(own.histogramBuckets(), all.histogramBuckets()),
                new MetricsGeneratorConfig.IntrinsicDimensions(
                        own.intrinsicDimensions().getOrDefault("service", intrinsics.service()),
                        own.intrinsicDimensions().getOrDefault("span_name", intrinsics.spanName()),
                        own.intrinsicDimensions().getOrDefault("span_kind", intrinsics.spanKind()),
                        own.intrinsicDimensions()
                                .getOrDefault("status_code", intrinsics.statusCode()),
                        own.intrinsicDimensions()
                                .getOrDefault("status_message", intrinsics.statusMessage())),
                names(either(own.dimensions(), all.dimensions())),
                either(own.dimensionMappings(), all.dimensionMappings()),
                own.enableTargetInfo().orElse(all.enableTargetInfo()),
                own.spanMultiplierKey().orElse(all.spanMultiplierKey()),
                own.enableTracestateSpanMultiplier().orElse(all.enableTracestateSpanMultiplier()),
                either(own.filterPolicies(), all.filterPolicies()),
                either(own.targetInfoExcludedDimensions(), all.targetInfoExcludedDimensions()),
                own.enableInstanceLabel().orElse(all.enableInstanceLabel()));
    }

    private static MetricsGeneratorConfig.ServiceGraphs merge(
            MetricsGeneratorConfig.ServiceGraphs all, OverrideLimits.ServiceGraphs own) {
        return new MetricsGeneratorConfig.ServiceGraphs(
                all.waitForOtherHalf(),
                own.maxItems().map(Math::toIntExact).orElse(all.maxItems()),
                either(own.histogramBuckets(), all.histogramBuckets()),
                names(either(own.dimensions(), all.dimensions())),
                own.enableClientServerPrefix().orElse(all.enableClientServerPrefix()),
                own.enableMessagingSystemLatencyHistogram()
                        .orElse(all.enableMessagingSystemLatencyHistogram()),
                either(own.peerAttributes(), all.peerAttributes()),
                own.spanMultiplierKey().orElse(all.spanMultiplierKey()),
                own.enableTracestateSpanMultiplier().orElse(all.enableTracestateSpanMultiplier()),
                own.enableVirtualNodeLabel().orElse(all.enableVirtualNodeLabel()),
                all.databaseNameAttributes(),
                either(own.filterPolicies(), all.filterPolicies()));
    }

    private static MetricsGeneratorConfig.HostInfo merge(
            MetricsGeneratorConfig.HostInfo all, OverrideLimits.HostInfo own) {
        return new MetricsGeneratorConfig.HostInfo(
                either(own.hostIdentifiers(), all.hostIdentifiers()),
                own.metricName().isEmpty() ? all.metricName() : own.metricName());
    }

    private static <T> List<T> either(List<T> own, List<T> all) {
        return own.isEmpty() ? all : own;
    }

    /** Drops empty names, which cannot become labels. */
    private static List<String> names(List<String> dimensions) {
        return dimensions.stream().filter(name -> !name.isEmpty()).toList();
    }

    /**
     * Checks the filter policies of a configuration.
     *
     * @throws IllegalArgumentException naming the invalid key
     */
    public static void check(Config config) {
        MetricsGeneratorConfig.Processor all = config.metricsGenerator().processor();
        check("", SPANS, all.spanMetrics().filterPolicies());
        check("", GRAPHS, all.serviceGraphs().filterPolicies());
        check("overrides.defaults.", config.overrides().defaults().metricsGenerator().processor());
    }

    /**
     * Checks the filter policies of a tenant's limits, also of processors that are off.
     *
     * @param block precedes the key in the message
     * @throws IllegalArgumentException naming the invalid key
     */
    public static void check(String block, OverrideLimits.Processor limits) {
        check(block, SPANS, limits.spanMetrics().filterPolicies());
        check(block, GRAPHS, limits.serviceGraphs().filterPolicies());
    }

    /**
     * Checks the filter policies.
     *
     * @throws IllegalArgumentException naming the invalid key
     */
    public void check() {
        spanMetrics.ifPresent(s -> check("", SPANS, s.config().filterPolicies()));
        serviceGraphs.ifPresent(g -> check("", GRAPHS, g.config().filterPolicies()));
    }

    private static void check(String block, String key, List<FilterPolicyConfig> policies) {
        try {
            new FilterPolicies(policies, new AttributeKeys(FilterPolicies.attributes(policies)));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(block + key + ": " + e.getMessage(), e);
        }
    }

    /** Whether no processor is enabled. */
    public boolean isEmpty() {
        return active.isEmpty();
    }

    /** The attributes that are read of each span. */
    List<String> attributes() {
        List<String> names = new ArrayList<>();
        spanMetrics.ifPresent(s -> names.addAll(s.attributes()));
        serviceGraphs.ifPresent(g -> names.addAll(g.attributes()));
        hostInfo.ifPresent(h -> names.addAll(h.hostIdentifiers()));
        return names;
    }
}
