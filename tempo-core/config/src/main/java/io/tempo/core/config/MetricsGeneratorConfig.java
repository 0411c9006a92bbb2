package io.tempo.core.config;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Block {@code metrics_generator}: metrics from spans.
 *
 * @param instanceId the ID for Kafka's static group membership
 * @param metricsIngestionTimeRangeSlack spans that ended longer ago are left out
 */
public record MetricsGeneratorConfig(
        Processor processor,
        Registry registry,
        Storage storage,
        Duration metricsIngestionTimeRangeSlack,
        String codec,
        String limiterType,
        String instanceId,
        boolean leaveConsumerGroupOnShutdown) {

    /** The settings of the processors that turn spans into metrics. */
    public record Processor(
            ServiceGraphs serviceGraphs, SpanMetrics spanMetrics, HostInfo hostInfo) {

    }

    /** The settings of the service graph processor. */
    public record ServiceGraphs(
            @Key("wait") Duration waitForOtherHalf,
            int maxItems,
            List<Double> histogramBuckets,
            List<String> dimensions,
            boolean enableClientServerPrefix,
            boolean enableMessagingSystemLatencyHistogram,
            List<String> peerAttributes,
            String spanMultiplierKey,
            boolean enableTracestateSpanMultiplier,
            boolean enableVirtualNodeLabel,
            List<String> databaseNameAttributes,
            List<FilterPolicyConfig> filterPolicies) {

    }

    /** Rates, errors and durations. */
    public record SpanMetrics(
            List<Double> histogramBuckets,
            IntrinsicDimensions intrinsicDimensions,
            List<String> dimensions,
            List<DimensionMappingConfig> dimensionMappings,
            boolean enableTargetInfo,
            String spanMultiplierKey,
            boolean enableTracestateSpanMultiplier,
            List<FilterPolicyConfig> filterPolicies,
            List<String> targetInfoExcludedDimensions,
            boolean enableInstanceLabel) {

    }

    /** Labels that each series has. */
    public record IntrinsicDimensions(
            boolean service,
            boolean spanName,
            boolean spanKind,
            boolean statusCode,
            boolean statusMessage) {

    }

    /** The settings of the host-info processor. */
    public record HostInfo(List<String> hostIdentifiers, String metricName) {

    }

    /** Series, before they are sent. */
    public record Registry(
            Duration collectionInterval,
            Duration staleDuration,
            Map<String, String> externalLabels,
            String injectTenantIdAs,
            int maxLabelNameLength,
            int maxLabelValueLength) {

    }

    /**
     * The settings of remote write and its queue.
     *
     * @param path "" turns the metrics-generator off
     * @param remoteWriteQueueBytes the disk space that unsent samples may take
     */
    public record Storage(
            String path,
            Duration remoteWriteFlushDeadline,
            boolean remoteWriteAddOrgIdHeader,
            long remoteWriteQueueBytes,
            List<RemoteWriteConfig> remoteWrite) {

    }
}
