package io.tempo.querier.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;

import java.util.OptionalLong;

/**
 * Computes the key from which a job's preferred querier is chosen. Jobs that read the same day
 * file, or the same row group, have the same key in every query-frontend. So each querier caches
 * only its share of the data.
 */
public final class QuerierAffinity {

    private QuerierAffinity() {}

    /** Returns the key of a job; empty if it reads nothing that a querier caches. */
    public static OptionalLong of(Job job) {
        if (job.task() instanceof IndexTask<?> task) {
            for (IndexEntry file : task.files()) {
                if (file.isDayFile()) {
                    return OptionalLong.of(of(file));
                }
            }
        }
        return of(job.scope());
    }

    /** Returns the key of a day file. */
    public static long of(IndexEntry dayFile) {
        return dayFile.key().hashCode();
    }

    /** Returns the key of a block's own index and of its first row group. */
    public static long of(BlockMeta block) {
        return block.blockId().getMostSignificantBits() ^ block.blockId().getLeastSignificantBits();
    }

    /** The jobs on one block get different keys, so that a short query uses many queriers. */
    private static OptionalLong of(JobScope scope) {
        return switch (scope) {
            case JobScope.StoredBlock block ->
                    OptionalLong.of(of(block.meta()) + block.fromRowGroup());
            case JobScope.Places places ->
                    places.blocks().stream().mapToLong(QuerierAffinity::of).findFirst();
            case JobScope.Shares all ->
                    all.shares().stream()
                            .filter(share -> share.source().isStored())
                            .mapToLong(QuerierAffinity::of)
                            .findFirst();
            case JobScope.Live _, JobScope.LocalBlock _, JobScope.Partitions _ ->
                    OptionalLong.empty();
        };
    }

    private static long of(SourceSlice share) {
        long block = of(share.source()).orElse(0);
        return share.traces().isEmpty() ? block : block + share.traces().get(0).low();
    }
}
