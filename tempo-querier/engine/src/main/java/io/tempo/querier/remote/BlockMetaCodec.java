package io.tempo.querier.remote;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.jobs.BlockMetaMessage;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.model.HashRange;

import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * Metas of blocks in the messages of jobs: a query may take hundreds of them to queriers. Lists of
 * dedicated columns, which are most of a meta and hardly ever differ, are sent once a job. The
 * hash range is not sent: the query-frontend has applied it.
 */
final class BlockMetaCodec {

    /** As many as tenants have lists, about. */
    private static final int MAX_LISTS = 1000;

    private static final LoadingCache<List<DedicatedColumn>, String> WRITTEN =
            Caffeine.newBuilder().maximumSize(MAX_LISTS).build(DedicatedColumns::toJson);

    private static final LoadingCache<String, List<DedicatedColumn>> READ =
            Caffeine.newBuilder().maximumSize(MAX_LISTS).build(DedicatedColumns::fromJson);

    private BlockMetaCodec() {}

    /**
     * A meta for a job, whose lists of columns are added to where needed.
     *
     * @param tenant the one that the meta will be decoded with. In a query of several tenants, that
     *     of a share can differ from the job's
     */
    static BlockMetaMessage encode(BlockMeta meta, String tenant, JobMessage.Builder job) {
        if (!meta.tenantId().equals(tenant)) {
            throw new IllegalArgumentException(
                    "block %s of tenant %s in a job of tenant %s"
                            .formatted(meta.blockId(), meta.tenantId(), tenant));
        }
        return BlockMetaMessage.newBuilder()
                .setFormat(meta.format())
                .setIdHigh(meta.blockId().getMostSignificantBits())
                .setIdLow(meta.blockId().getLeastSignificantBits())
                .setStartSeconds(meta.startTime().getEpochSecond())
                .setStartNanos(meta.startTime().getNano())
                .setEndSeconds(meta.endTime().getEpochSecond())
                .setEndNanos(meta.endTime().getNano())
                .setTotalObjects(meta.totalObjects())
                .setSize(meta.size())
                .setCompactionLevel(meta.compactionLevel())
                .setTotalRecords(meta.totalRecords())
                .setBloomShards(meta.bloomShards())
                .addAllBloomChecksums(meta.bloomChecksums())
                .setLatestStartNanos(meta.latestStartNanos())
                .setFooterSize(meta.footerSize())
                .setReplicationFactor(meta.replicationFactor())
                .setDedicatedColumns(listed(WRITTEN.get(meta.dedicatedColumns()), job))
                .build();
    }

    private static int listed(String columns, JobMessage.Builder job) {
        int index = job.getDedicatedColumnsList().indexOf(columns);
        return index >= 0 ? index : job.addDedicatedColumns(columns).getDedicatedColumnsCount() - 1;
    }

    /**
     * The meta that a message of a job is.
     *
     * @throws IllegalArgumentException if it is none
     */
    static BlockMeta decode(BlockMetaMessage meta, JobMessage job) {
        if (meta.getDedicatedColumns() < 0
                || meta.getDedicatedColumns() >= job.getDedicatedColumnsCount()) {
            throw new IllegalArgumentException(
                    "list %d of dedicated columns of %d"
                            .formatted(meta.getDedicatedColumns(), job.getDedicatedColumnsCount()));
        }
        return new BlockMeta(
                meta.getFormat(),
                new UUID(meta.getIdHigh(), meta.getIdLow()),
                job.getTenant(),
                time(meta.getStartSeconds(), meta.getStartNanos()),
                time(meta.getEndSeconds(), meta.getEndNanos()),
                meta.getTotalObjects(),
                meta.getSize(),
                meta.getCompactionLevel(),
                meta.getTotalRecords(),
                meta.getBloomShards(),
                meta.getFooterSize(),
                READ.get(job.getDedicatedColumns(meta.getDedicatedColumns())),
                meta.getReplicationFactor(),
                List.of(),
                meta.getBloomChecksumsList(),
                meta.getLatestStartNanos(),
                HashRange.ALL);
    }

    private static Instant time(long seconds, int nanos) {
        if (seconds < Instant.MIN.getEpochSecond() || seconds > Instant.MAX.getEpochSecond()) {
            throw new IllegalArgumentException("a block's time of " + seconds + " s");
        }
        return Instant.ofEpochSecond(seconds, nanos);
    }
}
