package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;
import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A tenant's limits, as a block of {@code overrides} sets them. Zero mostly means no limit, or the
 * value of another block; each field says which.
 */
public record OverrideLimits(
        Ingestion ingestion,
        Read read,
        Compaction compaction,
        MetricsGenerator metricsGenerator,
        List<String> forwarders,
        Global global,
        Storage storage,
        CostAttribution costAttribution,
        Pins pins) {

    public static OverrideLimits of(Section s) {
        return ConfigBinder.bind(OverrideLimits.class, s);
    }

    /**
     * The limits on ingest.
     *
     * @param rateLimitBytes a second
     * @param burstSizeBytes at once
     * @param maxTracesPerUser live at a time in one live-store; 0 for no limit
     * @param maxGlobalTracesPerUser live at a time in all live-stores; only shown as a metric
     * @param tenantShardSize partitions of the span log that the tenant writes to; 0 for all
     * @param maxAttributeBytes 0 for {@code distributor.max_attribute_bytes}
     * @param retryInfoEnabled whether a refused client is told when to come again
     * @param creationGracePeriod how far in the future a span may start or end; empty or zero for
     *     no limit
     */
    public record Ingestion(
            RateStrategy rateStrategy,
            long rateLimitBytes,
            long burstSizeBytes,
            int maxTracesPerUser,
            int maxGlobalTracesPerUser,
            int tenantShardSize,
            int maxAttributeBytes,
            boolean retryInfoEnabled,
            Optional<Duration> creationGracePeriod) {

    }

    /**
     * The limits on queries.
     *
     * @param maxBytesPerTagValuesQuery the size limit of a response; 0 for no limit
     * @param maxSearchDuration zero for {@code query_frontend.search.max_duration}
     * @param maxMetricsDuration zero for {@code query_frontend.metrics.max_duration}
     * @param metricsExtrapolate the default of the hint {@code extrapolate}
     */
    public record Read(
            int maxBytesPerTagValuesQuery,
            int maxConditionGroupsPerTagQuery,
            Duration maxSearchDuration,
            Duration maxMetricsDuration,
            boolean leftPadTraceIds,
            Optional<Boolean> metricsExtrapolate) {

    }

    /**
     * A tenant's settings for compaction and retention.
     *
     * @param blockRetention zero for the worker's
     * @param compactionWindow zero for the scheduler's
     * @param compactionDisabled also stops retention
     * @param maxBytes the limit on the size of all the tenant's blocks; 0 for no limit
     * @param traceRetention for how long some traces are kept; the first one counts that finds a
     *     trace
     */
    public record Compaction(
            Duration blockRetention,
            Duration compactionWindow,
            boolean compactionDisabled,
            long maxBytes,
            List<TraceRetention> traceRetention) {

    }

    /**
     * The retention of the traces that match a query.
     *
     * @param query TraceQL that finds spans
     * @param retention zero for ever
     */
    public record TraceRetention(String query, Duration retention) {

    }

    /**
     * A tenant's settings for the metrics-generator.
     *
     * @param processors names of what is on
     * @param maxActiveSeries 0 for no limit
     * @param collectionInterval zero for the registry's
     * @param generateNativeHistograms {@code classic}, {@code native}, {@code both} or "", which is
     *     classic
     * @param traceIdLabelName "" for {@code traceID}
     * @param ingestionTimeRangeSlack zero for the generator's
     * @param spanNameSanitization "", {@code dry_run} or {@code enabled}
     */
    public record MetricsGenerator(
            List<String> processors,
            int maxActiveSeries,
            int maxActiveEntities,
            int maxCardinalityPerLabel,
            Duration collectionInterval,
            boolean disableCollection,
            String generateNativeHistograms,
            double nativeHistogramBucketFactor,
            int nativeHistogramMaxBucketNumber,
            Duration nativeHistogramMinResetDuration,
            String traceIdLabelName,
            Map<String, Secret> remoteWriteHeaders,
            Duration ingestionTimeRangeSlack,
            String spanNameSanitization,
            Processor processor) {

        /** The name that exemplars have for the trace's id. */
        public String traceIdLabel() {
            return traceIdLabelName().isEmpty() ? "traceID" : traceIdLabelName();
        }
    }

    /** Overrides of the processors' settings. Empty lists and absent values override nothing. */
    public record Processor(
            ServiceGraphs serviceGraphs, SpanMetrics spanMetrics, HostInfo hostInfo) {

    }

    /** Replaces {@link MetricsGeneratorConfig.ServiceGraphs}. */
    public record ServiceGraphs(
            Optional<Long> maxItems,
            List<Double> histogramBuckets,
            List<String> dimensions,
            List<String> peerAttributes,
            List<FilterPolicyConfig> filterPolicies,
            Optional<Boolean> enableClientServerPrefix,
            Optional<Boolean> enableMessagingSystemLatencyHistogram,
            Optional<Boolean> enableVirtualNodeLabel,
            Optional<String> spanMultiplierKey,
            Optional<Boolean> enableTracestateSpanMultiplier) {

    }

    /** Replaces {@link MetricsGeneratorConfig.SpanMetrics}. */
    public record SpanMetrics(
            List<Double> histogramBuckets,
            List<String> dimensions,
            Map<String, Boolean> intrinsicDimensions,
            List<FilterPolicyConfig> filterPolicies,
            List<DimensionMappingConfig> dimensionMappings,
            Optional<Boolean> enableTargetInfo,
            List<String> targetInfoExcludedDimensions,
            Optional<Boolean> enableInstanceLabel,
            Optional<String> spanMultiplierKey,
            Optional<Boolean> enableTracestateSpanMultiplier) {

    }

    /** Replaces {@link MetricsGeneratorConfig.HostInfo}. */
    public record HostInfo(List<String> hostIdentifiers, String metricName) {

    }

    /**
     * The limits that all components apply.
     *
     * @param maxBytesPerTrace 0 for no limit
     */
    public record Global(int maxBytesPerTrace) {

    }

    /**
     * A tenant's settings for writing blocks.
     *
     * @param parquetDedicatedColumns empty for {@code storage.trace.block}'s
     */
    public record Storage(List<DedicatedColumnConfig> parquetDedicatedColumns) {

    }

    /**
     * The attributes by which the usage tracker counts a tenant's ingested bytes.
     *
     * @param maxCardinality 0 for the distributor's
     * @param dimensions attribute to label
     */
    public record CostAttribution(int maxCardinality, Map<String, String> dimensions) {

    }

    /**
     * The limits on pinned traces. A limit of 0 turns pinning off.
     *
     * @param allowReadRole whether the role {@code read} may pin and unpin, besides {@code admin}
     */
    public record Pins(int maxPins, long maxBytes, boolean allowReadRole) {

    }
}
