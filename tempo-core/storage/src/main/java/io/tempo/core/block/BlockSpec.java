package io.tempo.core.block;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;

/**
 * What a block to be written is to be like.
 *
 * @param dedicatedColumns as configured; those that the version cannot store are left out, and so
 *     is the second column of a name in a scope
 * @param bloomFalsePositive share of wrong answers of the bloom filter, between 0 and 1
 * @param bloomShardBytes size of a shard of the bloom filter
 * @param rowGroupBytes a row group ends with the trace that takes its estimated size above this
 * @param compactionLevel 0 for a block of received data
 * @param earliest the block's start and end in its meta are not before this; null for no bound
 * @param latest the block's start and end in its meta are not after this; null for no bound
 * @param earliestEnd nor is the block's end in its meta before this, whatever the other bounds say;
 *     null for no bound
 * @param lineage what the block is merged from; null for a block of received data
 */
public record BlockSpec(
        UUID blockId,
        String tenantId,
        BlockVersion version,
        List<DedicatedColumn> dedicatedColumns,
        double bloomFalsePositive,
        int bloomShardBytes,
        long rowGroupBytes,
        int compactionLevel,
        Instant earliest,
        Instant latest,
        Instant earliestEnd,
        BlockLineage lineage) {

    public static final double DEFAULT_BLOOM_FALSE_POSITIVE = 0.01;
    public static final int DEFAULT_BLOOM_SHARD_BYTES = 100 * 1024;
    public static final long DEFAULT_ROW_GROUP_BYTES = 100_000_000;

    public BlockSpec {
        requireNonNull(blockId, "blockId");
        requireNonNull(tenantId, "tenantId");
        requireNonNull(version, "version");
        if (!version.isWritable()) {
            throw new IllegalArgumentException(
                    "blocks of format " + version + " can be read, but not written");
        }
        if (rowGroupBytes <= 0 || rowGroupBytes > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "the size of a row group must be 1 to "
                            + Integer.MAX_VALUE
                            + " bytes: "
                            + rowGroupBytes);
        }
        dedicatedColumns =
                DedicatedColumns.withoutRepeatedNames(
                        DedicatedColumns.forVersion(version, dedicatedColumns));
    }

    /** A block whose end has no bound of its own. */
    public BlockSpec(
            UUID blockId,
            String tenantId,
            BlockVersion version,
            List<DedicatedColumn> dedicatedColumns,
            double bloomFalsePositive,
            int bloomShardBytes,
            long rowGroupBytes,
            int compactionLevel,
            Instant earliest,
            Instant latest) {
        this(
                blockId,
                tenantId,
                version,
                dedicatedColumns,
                bloomFalsePositive,
                bloomShardBytes,
                rowGroupBytes,
                compactionLevel,
                earliest,
                latest,
                null,
                null);
    }

    /** A block with the default sizes and columns, of received data. */
    public static BlockSpec of(UUID blockId, String tenantId, BlockVersion version) {
        return new BlockSpec(
                blockId,
                tenantId,
                version,
                DedicatedColumns.DEFAULTS,
                DEFAULT_BLOOM_FALSE_POSITIVE,
                DEFAULT_BLOOM_SHARD_BYTES,
                DEFAULT_ROW_GROUP_BYTES,
                0,
                null,
                null);
    }

    /** The same with other dedicated columns. */
    public BlockSpec withDedicatedColumns(List<DedicatedColumn> columns) {
        return new BlockSpec(
                blockId,
                tenantId,
                version,
                columns,
                bloomFalsePositive,
                bloomShardBytes,
                rowGroupBytes,
                compactionLevel,
                earliest,
                latest,
                earliestEnd,
                lineage);
    }

    /**
     * The same for spans that were received from one moment to another. Whatever times they state,
     * the block lies before the last one. Spans of long ago keep their start, so that they are
     * found by time; but the block ends no earlier than its spans came, so that it is not taken for
     * an old one and deleted.
     *
     * @param slack how much clocks may differ
     */
    public BlockSpec withArrivals(Instant first, Instant last, Duration slack) {
        return new BlockSpec(
                blockId,
                tenantId,
                version,
                dedicatedColumns,
                bloomFalsePositive,
                bloomShardBytes,
                rowGroupBytes,
                compactionLevel,
                earliest,
                last.plus(slack),
                first.minus(slack).truncatedTo(ChronoUnit.SECONDS),
                lineage);
    }

    /** The same for a block that is merged from others, one level above them. */
    public BlockSpec withLineage(BlockLineage merged) {
        return new BlockSpec(
                blockId,
                tenantId,
                version,
                dedicatedColumns,
                bloomFalsePositive,
                bloomShardBytes,
                rowGroupBytes,
                merged.level(),
                earliest,
                latest,
                earliestEnd,
                merged);
    }
}
