package io.tempo.core.block;

import static java.util.Objects.requireNonNull;

import com.github.benmanes.caffeine.cache.Interner;
import io.tempo.core.model.HashRange;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The metadata of a block, as stored in its {@code meta.json}.
 *
 * @param format name of the layout; see {@link #version()}
 * @param blockId also the name of the block's folder
 * @param tenantId also the name of the folder above
 * @param startTime earliest data
 * @param endTime latest data
 * @param totalObjects traces, which are the rows of the file
 * @param size bytes of {@code data.parquet}
 * @param compactionLevel 0 for blocks made from received data, one more than its inputs otherwise
 * @param totalRecords row groups. Other writers may state one too many: trust the footer
 * @param bloomShards the stored value; see {@link #bloomShardCount()}
 * @param footerSize bytes of the Thrift footer, without the 8 bytes after it; 0 if unknown
 * @param dedicatedColumns attributes with columns of their own, in slot order
 * @param replicationFactor 1; 0 in the blocks of Tempo 2's ingesters, also after a merge
 * @param replaces the blocks whose content is in this one, or was left out on purpose. A reader
 *     that finds both reads only this one. Blocks that were deleted long ago may be missing, and
 *     Tempo does not write this field
 * @param bloomChecksums CRC-32C of each {@code bloom-n}; empty in blocks of Tempo and before 0.6
 * @param latestStartNanos when the last trace starts, in unix nanoseconds, if that is after {@code
 *     endTime}, as with a clock that is ahead; else 0, as in all blocks of Tempo and up to 0.6
 * @param hashRange of its trace IDs, as its writer measured it; {@link HashRange#ALL} in blocks of
 *     Tempo and up to 0.8. Queries rely on it, redactions never do
 * @param retentionApplied names the rules of {@code trace_retention} whose traces were dropped from
 *     it; empty if none were, or if that is not known
 * @param recordedOrigin the origin that a rewrite has recorded; see {@link BlockOrigin#of}
 * @param hasPossibleDuplicates whether a retry may have stored some of its spans on another replica
 *     too. Only one of the two copies need be marked; a rewrite that removes duplicates clears it
 * @param options Tempo's, which name optional columns; a rewrite drops both
 */
public record BlockMeta(
        String format,
        UUID blockId,
        String tenantId,
        Instant startTime,
        Instant endTime,
        long totalObjects,
        long size,
        int compactionLevel,
        int totalRecords,
        int bloomShards,
        int footerSize,
        List<DedicatedColumn> dedicatedColumns,
        int replicationFactor,
        List<UUID> replaces,
        List<Integer> bloomChecksums,
        long latestStartNanos,
        HashRange hashRange,
        String retentionApplied,
        BlockOrigin recordedOrigin,
        boolean hasPossibleDuplicates,
        Map<String, String> options) {

    /** The time that stands for "none": the first of January of the year 1. */
    public static final Instant ZERO_TIME = Instant.parse("0001-01-01T00:00:00Z");

    // Block lists hold hundreds of thousands of metas. Without sharing, a parsed list of dedicated
    // columns would take ten times the memory of the rest.
    private static final Interner<List<DedicatedColumn>> COLUMNS = Interner.newWeakInterner();
    private static final Interner<String> NAMES = Interner.newWeakInterner();

    public BlockMeta {
        format = NAMES.intern(requireNonNull(format, "format"));
        requireNonNull(blockId, "blockId");
        tenantId = NAMES.intern(requireNonNull(tenantId, "tenantId"));
        requireNonNull(startTime, "startTime");
        requireNonNull(endTime, "endTime");
        dedicatedColumns = COLUMNS.intern(List.copyOf(dedicatedColumns));
        replaces = PackedBlockIds.pack(replaces);
        bloomChecksums = List.copyOf(bloomChecksums);
        retentionApplied = NAMES.intern(retentionApplied);
        options = Map.copyOf(options);
    }

    /** Creates metadata without the fields that only a rewrite records. */
    public BlockMeta(
            String format,
            UUID blockId,
            String tenantId,
            Instant startTime,
            Instant endTime,
            long totalObjects,
            long size,
            int compactionLevel,
            int totalRecords,
            int bloomShards,
            int footerSize,
            List<DedicatedColumn> dedicatedColumns,
            int replicationFactor,
            List<UUID> replaces,
            List<Integer> bloomChecksums,
            long latestStartNanos,
            HashRange hashRange) {
        this(
                format,
                blockId,
                tenantId,
                startTime,
                endTime,
                totalObjects,
                size,
                compactionLevel,
                totalRecords,
                bloomShards,
                footerSize,
                dedicatedColumns,
                replicationFactor,
                replaces,
                bloomChecksums,
                latestStartNanos,
                hashRange,
                "",
                BlockOrigin.UNKNOWN,
                false,
                Map.of());
    }

    /** Creates the metadata of a block that replaces no others. */
    public BlockMeta(
            String format,
            UUID blockId,
            String tenantId,
            Instant startTime,
            Instant endTime,
            long totalObjects,
            long size,
            int compactionLevel,
            int totalRecords,
            int bloomShards,
            int footerSize,
            List<DedicatedColumn> dedicatedColumns,
            int replicationFactor) {
        this(
                format,
                blockId,
                tenantId,
                startTime,
                endTime,
                totalObjects,
                size,
                compactionLevel,
                totalRecords,
                bloomShards,
                footerSize,
                dedicatedColumns,
                replicationFactor,
                List.of(),
                List.of(),
                0,
                HashRange.ALL);
    }

    /**
     * The layout of the file; null for a preview format, whose blocks are listed but never opened.
     */
    public BlockVersion version() {
        return BlockVersion.ofFormat(format);
    }

    /** Returns the start of the block's time range, in Unix nanoseconds. */
    public long startNanos() {
        return nanos(startTime, 0);
    }

    /**
     * Where the time range that this states ends, in unix nanoseconds; whole seconds are taken to
     * include all of the last one.
     */
    public long endNanos() {
        return nanos(endTime, endTime.getNano() == 0 ? 999_999_999 : 0);
    }

    /**
     * Returns an upper bound on the start times of the block's traces, in Unix nanoseconds. The
     * block's end time is not such a bound.
     */
    public long startsByNanos() {
        return Math.max(endNanos(), latestStartNanos);
    }

    public BlockIdentity identity() {
        return new BlockIdentity(blockId, size, totalObjects);
    }

    /** Whether the time range that this states has anything of another, in unix nanoseconds. */
    public boolean overlaps(long fromNanos, long toNanos) {
        return startNanos() <= toNanos && endNanos() >= fromNanos;
    }

    private static long nanos(Instant time, long more) {
        try {
            return Math.addExact(
                    Math.multiplyExact(time.getEpochSecond(), 1_000_000_000L),
                    time.getNano() + more);
        } catch (ArithmeticException e) {
            return time.getEpochSecond() < 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
        }
    }

    /** How many {@code bloom-n} objects there are. */
    public int bloomShardCount() {
        return bloomShards == 0 ? BloomFilter.LEGACY_SHARDS : bloomShards;
    }

    /** Returns a copy with another list of the blocks that it replaces. */
    public BlockMeta withReplaces(List<UUID> blocks) {
        return with(blocks, hashRange);
    }

    /** Returns a copy with another hash range. */
    public BlockMeta withHashRange(HashRange range) {
        return with(replaces, range);
    }

    private BlockMeta with(List<UUID> blocks, HashRange range) {
        return new BlockMeta(
                format,
                blockId,
                tenantId,
                startTime,
                endTime,
                totalObjects,
                size,
                compactionLevel,
                totalRecords,
                bloomShards,
                footerSize,
                dedicatedColumns,
                replicationFactor,
                blocks,
                bloomChecksums,
                latestStartNanos,
                range,
                retentionApplied,
                recordedOrigin,
                hasPossibleDuplicates,
                options);
    }
}
