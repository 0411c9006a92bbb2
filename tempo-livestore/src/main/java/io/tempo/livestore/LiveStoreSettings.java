package io.tempo.livestore;

import static java.util.Objects.requireNonNull;

import io.tempo.core.block.BlockVersion;
import io.tempo.core.config.BlockConfig;
import io.tempo.core.config.LiveStoreConfig;
import io.tempo.core.memory.ConcurrencyBudget;
import io.tempo.core.memory.UsableProcessors;

import java.nio.file.Path;
import java.time.Duration;

/**
 * What a live store is told; see {@link LiveStoreConfig} for the keys.
 *
 * @param walPath directory of the log, and of local blocks below it
 * @param timeRangeSlack how far after its arrival the end of a span may lie to count for the time
 *     range of its block
 * @param fsyncInterval how long acknowledged data may wait to be forced to the disk; zero forces it
 *     before the acknowledgement
 * @param flushCheckPeriod from one sweep to the next
 * @param maxTraceIdle a trace without a new span for so long does not keep a cut segment open
 * @param maxTraceLive nor does one whose first span is older
 * @param maxBlockDuration age at which a head is cut
 * @param maxBlockBytes estimated size of the block at which a head is cut
 * @param maxLiveTracesBytes memory that the columns of one tenant may take; 0 for no limit
 * @param memoryLimitBytes memory that the columns of all tenants may take
 * @param completeBlockConcurrency blocks that may be written or copied at the same time, whatever their sizes
 * @param maxWriters as many or more; the further ones are written if they fit into {@link #writersBytes}
 * @param completeBlockTimeout how long a block stays here after it was finished
 * @param blockReclaimGrace how long its files stay after that
 * @param blockVersion format of blocks
 */
public record LiveStoreSettings(
        Path walPath,
        Duration timeRangeSlack,
        Duration fsyncInterval,
        Duration flushCheckPeriod,
        Duration maxTraceIdle,
        Duration maxTraceLive,
        Duration maxBlockDuration,
        long maxBlockBytes,
        long maxLiveTracesBytes,
        long memoryLimitBytes,
        int completeBlockConcurrency,
        int maxWriters,
        Duration completeBlockTimeout,
        Duration blockReclaimGrace,
        BlockVersion blockVersion,
        double bloomFalsePositive,
        int bloomShardBytes,
        long rowGroupBytes) {

    /** Larger segments would take longer to write, and their spans would wait longer for an index. */
    private static final long HEAD_BYTES_PER_PROCESSOR = 60 << 20;

    /** For the buffers of a small block and of its upload. */
    private static final long LEAST_WRITER_BYTES = 32 << 20;

    public LiveStoreSettings {
        requireNonNull(walPath, "walPath");
        requireNonNull(blockVersion, "blockVersion");
        if (maxBlockBytes <= 0) {
            throw new IllegalArgumentException("max_block_bytes must be positive: " + maxBlockBytes);
        }
        if (completeBlockConcurrency <= 0) {
            throw new IllegalArgumentException(
                    "complete_block_concurrency must be positive: " + completeBlockConcurrency);
        }
    }

    /**
     * From the configuration.
     *
     * @param memoryLimitBytes memory that the columns of all tenants may take
     */
    public static LiveStoreSettings of(
            LiveStoreConfig live, BlockConfig block, long memoryLimitBytes) {
        return new LiveStoreSettings(
                live.wal().path(),
                live.wal().ingestionTimeRangeSlack(),
                live.wal().fsyncInterval(),
                live.flushCheckPeriod(),
                live.maxTraceIdle(),
                live.maxTraceLive(),
                live.maxBlockDuration(),
                live.maxBlockBytes(),
                live.maxLiveTracesBytes(),
                memoryLimitBytes,
                live.assuredWriters(),
                live.completeBlockConcurrency().isPresent()
                        ? live.assuredWriters()
                        : Math.max(live.assuredWriters(), ConcurrencyBudget.parallelism(writersBytes(memoryLimitBytes), LEAST_WRITER_BYTES)),
                live.completeBlockTimeout(),
                live.blockReclaimGrace(),
                BlockVersion.ofFormat(block.version()),
                block.bloomFilterFalsePositive(),
                block.bloomFilterShardSizeBytes(),
                block.parquetRowGroupSizeBytes());
    }

    /** The same in another directory. */
    LiveStoreSettings withWalPath(Path directory) {
        return new LiveStoreSettings(
                directory,
                timeRangeSlack,
                fsyncInterval,
                flushCheckPeriod,
                maxTraceIdle,
                maxTraceLive,
                maxBlockDuration,
                maxBlockBytes,
                maxLiveTracesBytes,
                memoryLimitBytes,
                completeBlockConcurrency,
                maxWriters,
                completeBlockTimeout,
                blockReclaimGrace,
                blockVersion,
                bloomFalsePositive,
                bloomShardBytes,
                rowGroupBytes);
    }

    /** Memory for block writers, beyond the limit. Two segments of full size need nearly all of it. */
    private static long writersBytes(long memoryLimitBytes) {
        return memoryLimitBytes / 3;
    }

    /** A new budget for block writers. */
    ConcurrencyBudget writerBudget() {
        return new ConcurrencyBudget(writersBytes(memoryLimitBytes), maxWriters);
    }

    /** What a writer of some size takes of that budget: so little that the assured writers fit. */
    long budgetedBytes(long writerBytes) {
        return Math.min(writerBytes, writersBytes(memoryLimitBytes) / completeBlockConcurrency);
    }

    /** What building a skipped index takes of that budget. */
    long indexerBytes() {
        return budgetedBytes(maxHeadMemoryBytes() / 2);
    }

    /** Skipped indexes that are built at a time: one, or as many as fit into half of that budget. */
    int maxIndexers() {
        long fitting = writersBytes(memoryLimitBytes) / Math.max(1, indexerBytes());
        return (int) Math.max(1, Math.min(maxWriters, fitting) / 2);
    }

    /** Memory for footers of local blocks, and as much again for their bloom filters. */
    long localCacheBytes() {
        return Math.max(1 << 20, memoryLimitBytes / 32);
    }

    /** Local blocks beyond this number are released as soon as they are in object storage. */
    int maxLocalBlocks() {
        return Math.clamp(memoryLimitBytes / 16 / LocalBlock.MEMORY_BYTES, 100, Integer.MAX_VALUE);
    }

    /** Tenants with recent data; each needs room for a small head. */
    int maxTenants() {
        return Math.clamp(memoryLimitBytes / (24 << 10), 100, Integer.MAX_VALUE);
    }

    /** Blocks in object storage that the block list has room for, at about 300 bytes each. */
    long maxListedBlocks() {
        return Math.max(1_000, memoryLimitBytes / (1 << 10));
    }

    /** Memory of a tenant's head and draining segments; the rest is for those being written. */
    long maxOpenBytes() {
        long most = maxLiveTracesBytes > 0 ? Math.min(memoryLimitBytes, maxLiveTracesBytes) : memoryLimitBytes;
        return (long) (most * LiveMemory.OPEN_SHARE);
    }

    /** Memory at which a segment is closed, whatever its block would be. Three stay open. */
    long maxHeadMemoryBytes() {
        return Math.min(maxOpenBytes() / 5 * 2, HEAD_BYTES_PER_PROCESSOR * UsableProcessors.count());
    }
}
