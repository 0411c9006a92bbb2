package io.tempo.blockbuilder;

import io.tempo.core.ingest.kafka.TracePartitioner;
import io.tempo.core.tasks.RateLimitedLogger;

import java.time.Duration;
import java.util.List;

/**
 * Notices when small tenants are spread over many partitions. Each section has a block for each of
 * its tenants, and each block costs about nine billed requests, however few spans it has. Not
 * thread-safe.
 */
final class SmallBlockDetector {

    /** The columns of a small block have less than this in memory. */
    private static final long SMALL_BYTES = 1 << 20;

    /**
     * The blocks per hour above which a warning is logged. At S3's prices, they cost about $300 a
     * month.
     */
    private static final long MAX_PER_HOUR = 10_000;

    private final RateLimitedLogger warnings = new RateLimitedLogger(SmallBlockDetector.class);

    /**
     * Warns if the sections of all partitions are likely to give too many small blocks.
     *
     * @param tenants the tenants of one section
     * @param length the time from this section to the next
     * @param partitions the number of partitions that distributors write to
     */
    void check(List<TenantSpans> tenants, Duration length, int partitions) {
        long perHour = avoidablePerHour(tenants, length, partitions);
        if (perHour > MAX_PER_HOUR) {
            warnings.warn(
                    "small blocks",
                    "small tenants are spread over many partitions, which gives an estimated {}"
                        + " needless blocks per hour. Set ingestion.tenant_shard_size to 1 in the"
                        + " default overrides, and raise it for large tenants",
                    perHour);
        }
    }

    /** Estimates from one section how many small blocks one partition per tenant would save. */
    static long avoidablePerHour(List<TenantSpans> tenants, Duration length, int partitions) {
        double avoidable = 0;
        for (TenantSpans tenant : tenants) {
            int shardSize = TracePartitioner.shardSize(tenant.policy().shardSize(), partitions);
            if (tenant.memoryBytes() < SMALL_BYTES) {
                avoidable += 1 - 1.0 / shardSize;
            }
        }
        return Math.round(
                avoidable
                        * partitions
                        * Duration.ofHours(1).toSeconds()
                        / Math.max(1, length.toSeconds()));
    }
}
