package io.tempo.core.config;

import java.time.Duration;

/**
 * The retention settings: how long blocks are kept, and how much space they may take.
 *
 * @param blockRetention zero to keep blocks forever
 * @param compactedBlockRetention how long a merged block's sources are still readable
 * @param retentionConcurrency blocks deleted at a time; 0 for the default
 * @param maxBytes the limit on the size of all tenants' blocks; 0 for no limit
 * @param bulkDeleteDelay running time for which the files stay if a changed policy or clock expires
 *     many blocks at once; zero for no delay
 */
public record RetentionConfig(
        Duration blockRetention,
        Duration compactedBlockRetention,
        int retentionConcurrency,
        long maxBytes,
        Duration bulkDeleteDelay) {}
