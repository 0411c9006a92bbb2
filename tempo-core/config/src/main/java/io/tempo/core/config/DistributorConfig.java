package io.tempo.core.config;

import java.time.Duration;
import java.util.List;

/**
 * Block {@code distributor}: receivers and what is done to spans as they come in.
 *
 * @param retryAfterOnResourceExhausted what a refused client is told to wait; zero for no hint
 * @param maxAttributeBytes longer attribute keys and values are cut; 0 for no limit
 * @param exceptionsFromLogs whether OTLP receivers take logs, and keep their exceptions
 */
public record DistributorConfig(
        ReceiversConfig receivers,
        List<ForwarderConfig> forwarders,
        LogSpans logReceivedSpans,
        LogSpans logDiscardedSpans,
        MetricReceivedSpans metricReceivedSpans,
        Usage usage,
        Duration retryAfterOnResourceExhausted,
        int maxAttributeBytes,
        boolean exceptionsFromLogs) {

    /** Block {@code usage}. */
    public record Usage(CostAttribution costAttribution) {}

    /**
     * Counts received bytes by attributes, for {@code /usage_metrics}.
     *
     * @param maxCardinality series of a tenant, unless its limits name a number
     * @param staleDuration after which an unused series is removed
     */
    public record CostAttribution(boolean enabled, int maxCardinality, Duration staleDuration) {

    }

    /** Which spans are logged one by one. */
    public record LogSpans(
            boolean enabled, boolean includeAllAttributes, boolean filterByStatusError) {

    }

    /** Whether {@code tempo_distributor_debug_spans_received_total} counts spans. */
    public record MetricReceivedSpans(boolean enabled, boolean rootOnly) {

    }
}
