package io.tempo.querier.sources;

import static java.time.temporal.ChronoUnit.NANOS;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.peers.Member;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.StoredSections;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Creates the scopes of jobs on recent data in other processes. Each scope names the blocks that
 * the query reads from the store, so that the other process leaves their spans out. Thread-safe.
 */
final class PartitionScopes {

    /**
     * The most partitions in one job. If the job is split, this many results may have to wait to be
     * merged.
     */
    private static final int MOST_PARTITIONS = 32;

    /**
     * Caches the stored blocks by the identity of the list: sorting a day's block IDs costs more
     * than a small query.
     */
    private static final Cache<TenantBlocks, ExcludedStoredBlocks> STORED =
            Caffeine.newBuilder().weakKeys().build();

    /** Up to 32 kB of ids cost a job less than asking the live-stores for their sections. */
    private static final int MOST_NAMED = 2_000;

    /** For lists with more than that: the stored blocks that live-stores hold, by partitions. */
    private static final Cache<TenantBlocks, Map<List<Integer>, ExcludedStoredBlocks>> HELD =
            Caffeine.newBuilder().weakKeys().build();

    /** Longer than members normally keep a block; see {@link ExcludedStoredBlocks}. */
    private static final Duration NAMED_TO_PEERS = Duration.ofHours(1);

    private static final Cache<TenantBlocks, ExcludedStoredBlocks> STORED_LATELY =
            Caffeine.newBuilder().weakKeys().build();

    private PartitionScopes() {}

    /**
     * Returns the scopes of the span log's partitions, excluding the spans that are in the listed
     * blocks.
     */
    static List<JobScope.Partitions> of(
            PartitionOwnership owners, TenantBlocks listed, Instant now) {
        ExcludedStoredBlocks stored =
                storedSections(listed, now.minus(RecentPartitions.KEPT_AT_MOST));
        return owners.groups(MOST_PARTITIONS).stream()
                .map(group -> new JobScope.Partitions(group, stored))
                .toList();
    }

    /**
     * Returns the scope of a replica's recent data, excluding the spans that are in the listed
     * blocks.
     */
    static JobScope.Partitions of(Member peer, TenantBlocks listed, Instant now) {
        return new JobScope.Partitions(peer, storedLately(listed, now.minus(NAMED_TO_PEERS)));
    }

    private static ExcludedStoredBlocks storedSections(TenantBlocks listed, Instant oldest) {
        if (HELD.getIfPresent(listed) == null && stored(listed, oldest).size() <= MOST_NAMED) {
            return stored(listed, oldest);
        }
        STORED.invalidate(listed);
        return ExcludedStoredBlocks.of(
                new StoredSections(
                        block -> isStored(listed, block),
                        () -> collectStored(listed, oldest),
                        HELD.get(listed, _ -> new ConcurrentHashMap<>())));
    }

    private static ExcludedStoredBlocks storedLately(TenantBlocks listed, Instant oldest) {
        // A second later, since metas round their times.
        long sinceNanos = Instant.EPOCH.until(oldest.plusSeconds(1), NANOS);
        // The cached value must not refer to its key, so the test for older blocks is added later.
        ExcludedStoredBlocks named =
                STORED_LATELY.get(
                        listed,
                        _ -> collectStored(listed, oldest).since(sinceNanos, block -> false));
        return named.since(named.sinceNanos(), block -> isStored(listed, block));
    }

    private static boolean isStored(TenantBlocks listed, UUID block) {
        return listed.isLive(block) || listed.isReplaced(block) || listed.isCompacted(block);
    }

    /**
     * Blocks that were made of sections of the span log: live ones, those that were merged into
     * live ones, and those that were compacted for another reason.
     */
    private static ExcludedStoredBlocks stored(TenantBlocks listed, Instant oldest) {
        return STORED.get(listed, _ -> collectStored(listed, oldest));
    }

    private static ExcludedStoredBlocks collectStored(TenantBlocks listed, Instant oldest) {
        Set<UUID> ids = new HashSet<>();
        listed.live().forEach(meta -> addIfRecent(meta, oldest, ids));
        listed.unmarked().forEach(meta -> addIfRecent(meta, oldest, ids));
        listed.compacted().forEach(block -> addIfRecent(block.meta(), oldest, ids));
        return ids.isEmpty() ? ExcludedStoredBlocks.NONE : ExcludedStoredBlocks.of(ids);
    }

    private static void addIfRecent(BlockMeta meta, Instant oldest, Set<UUID> ids) {
        if (meta.endTime().isBefore(oldest)) {
            return;
        }
        if (meta.compactionLevel() == 0) {
            ids.add(meta.blockId());
        }
        ids.addAll(meta.replaces());
    }
}
