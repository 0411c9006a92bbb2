package io.tempo.core.config;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Block {@code query_frontend}: the public API, and how a query is cut into jobs.
 *
 * @param maxOutstandingPerTenant queries of a tenant that may run or wait; more get status 429
 * @param maxRetries attempts of a job in all
 * @param apiTimeout the timeout of a request; zero for none
 * @param urlDenyList regular expressions (RE2); a request whose URL matches one is refused
 * @param maxGrpcStreamingPacketSize bytes from which a streamed answer is split; 0 for never
 * @param queryEndCutoff how close to now a query may end
 * @param cors which web pages may query; absent for none
 */
public record QueryFrontendConfig(
        int maxOutstandingPerTenant,
        int maxRetries,
        Search search,
        TraceById traceById,
        Metrics metrics,
        boolean multiTenantQueriesEnabled,
        Duration apiTimeout,
        List<String> urlDenyList,
        McpServer mcpServer,
        int maxGrpcStreamingPacketSize,
        int maxQueryExpressionSizeBytes,
        Duration queryEndCutoff,
        Optional<CorsConfig> cors) {

    /**
     * The settings of searches and tag queries.
     *
     * @param concurrentJobs the most jobs that one query runs at a time
     * @param maxResultLimit the most results a client may ask for; 0 for no limit
     * @param maxDuration the longest time range; zero for no limit
     * @param queryBackendAfter the time before now that a request without a range covers
     * @param maxSpansPerSpanSet the most that a client may ask for; 0 for no limit
     * @param timeout zero for none
     */
    public record Search(
            int concurrentJobs,
            long targetBytesPerJob,
            int defaultResultLimit,
            int maxResultLimit,
            Duration maxDuration,
            Duration queryBackendAfter,
            int defaultSpansPerSpanSet,
            int maxSpansPerSpanSet,
            Duration timeout,
            Duration durationSlo,
            double throughputBytesSlo,
            Slo metadataSlo) {

    }

    /**
     * The thresholds of a service level objective; zero disables a threshold.
     *
     * @param throughputBytesSlo bytes a second
     */
    public record Slo(Duration durationSlo, double throughputBytesSlo) {

    }

    /**
     * The settings of trace lookups by ID.
     *
     * @param concurrentShards 0 for all at once
     * @param blocksPerShard blocks looked into by one job; 0 to cut the id space instead
     */
    public record TraceById(
            int concurrentShards,
            int blocksPerShard,
            Duration durationSlo,
            double throughputBytesSlo) {

    }

    /**
     * The settings of TraceQL metrics queries.
     *
     * @param maxDuration the longest time range; zero for no limit
     * @param maxExemplars the most exemplars in a response
     * @param maxResponseSeries 0 for no limit
     * @param maxIntervals steps of a range query
     */
    public record Metrics(
            int concurrentJobs,
            long targetBytesPerJob,
            Duration maxDuration,
            int maxExemplars,
            int maxResponseSeries,
            int maxIntervals,
            Duration durationSlo,
            double throughputBytesSlo) {

    }

    /** The endpoint for language models. */
    public record McpServer(boolean enabled) {

    }
}
