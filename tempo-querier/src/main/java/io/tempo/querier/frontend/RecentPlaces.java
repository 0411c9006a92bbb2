package io.tempo.querier.frontend;

import static java.time.temporal.ChronoUnit.NANOS;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.Roster;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.StoredBlocks;
import io.tempo.querier.job.StoredSections;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Where recent data of one tenant lies, and which stored blocks are to be read beside it.
 *
 * @param parts in this process; readable until they are let go
 * @param partitions of the span log that are to be asked, without what is in {@code blocks}
 * @param blocks live blocks in object storage that have what is in none of the above
 * @param missing what is wrong if there is more recent data than this
 */
record RecentPlaces(
        List<RecentPart> parts,
        List<Scope.Partitions> partitions,
        List<BlockMeta> blocks,
        List<String> missing) {

    /** Of one job. If it is split, so many results may have to wait to be merged. */
    private static final int MOST_PARTITIONS = 32;

    /** By identity of the list: sorting a day's block ids costs more than a small query. */
    private static final Cache<TenantBlocks, StoredBlocks> STORED =
            Caffeine.newBuilder().weakKeys().build();

    /** Up to 32 kB of ids cost a job less than asking the live-stores for their sections. */
    private static final int MOST_NAMED = 2_000;

    /** For lists with more than that: the stored blocks that live-stores hold, by partitions. */
    private static final Cache<TenantBlocks, Map<List<Integer>, StoredBlocks>> HELD =
            Caffeine.newBuilder().weakKeys().build();

    /** Longer than members normally keep a block; see {@link StoredBlocks}. */
    private static final Duration NAMED_TO_PEERS = Duration.ofHours(1);

    private static final Cache<TenantBlocks, StoredBlocks> STORED_LATELY =
            Caffeine.newBuilder().weakKeys().build();

    /** What a view has, and the blocks that it does not have. */
    static RecentPlaces of(RecentView view, TenantBlocks listed) {
        Set<UUID> live = new HashSet<>();
        for (BlockMeta meta : listed.live()) {
            live.add(meta.blockId());
        }
        List<RecentPart> parts = new ArrayList<>();
        for (RecentPart part : view.parts()) {
            if (!RecentView.isRepeated(part, live::contains, listed::isReplaced)) {
                parts.add(part);
            }
        }
        List<BlockMeta> blocks = new ArrayList<>();
        Set<UUID> here = view.blockIds();
        for (BlockMeta meta : listed.live()) {
            if (!here.contains(meta.blockId())) {
                blocks.add(meta);
            }
        }
        return new RecentPlaces(parts, List.of(), blocks, view.missing());
    }

    /**
     * Whether spans that were in memory when a view was opened are also in a merged block of the
     * list by now, so that another view is needed.
     */
    static boolean isOvertaken(RecentView view, TenantBlocks listed) {
        Set<UUID> inMemory = new HashSet<>(view.blockIds());
        for (RecentPart part : view.parts()) {
            if (part instanceof BlockPart) {
                inMemory.remove(part.blockId());
            }
        }
        return inMemory.stream().anyMatch(listed::isReplaced);
    }

    /** All blocks, and of the partitions what is not in them. */
    static RecentPlaces of(PartitionOwnership owners, TenantBlocks listed, Instant now) {
        StoredBlocks stored = storedSections(listed, now.minus(RecentPartitions.KEPT_AT_MOST));
        return new RecentPlaces(
                List.of(),
                owners.groups(MOST_PARTITIONS).stream()
                        .map(group -> new Scope.Partitions(group, stored))
                        .toList(),
                listed.live(),
                List.of());
    }

    /** All blocks, and of each instance's recent data what is not in them. */
    static RecentPlaces of(Roster roster, TenantBlocks listed, Instant now) {
        List<Scope.Partitions> partitions = new ArrayList<>();
        for (Member peer : roster.members()) {
            StoredBlocks stored =
                    peer.isOld()
                            ? stored(listed, now.minus(RecentPartitions.KEPT_AT_MOST))
                            : storedLately(listed, now.minus(NAMED_TO_PEERS));
            partitions.add(new Scope.Partitions(peer, stored));
        }
        return new RecentPlaces(
                List.of(), partitions, listed.live(), roster.doubt().stream().toList());
    }

    private static StoredBlocks storedSections(TenantBlocks listed, Instant oldest) {
        if (HELD.getIfPresent(listed) == null && stored(listed, oldest).size() <= MOST_NAMED) {
            return stored(listed, oldest);
        }
        STORED.invalidate(listed);
        return StoredBlocks.of(
                new StoredSections(
                        block -> isStored(listed, block),
                        () -> collectStored(listed, oldest),
                        HELD.get(listed, _ -> new ConcurrentHashMap<>())));
    }

    private static StoredBlocks storedLately(TenantBlocks listed, Instant oldest) {
        // A second later, since metas round their times.
        long sinceNanos = Instant.EPOCH.until(oldest.plusSeconds(1), NANOS);
        // The cached value must not refer to its key, so the test for older blocks is added later.
        StoredBlocks named =
                STORED_LATELY.get(
                        listed,
                        _ ->
                                collectStored(listed, oldest)
                                        .since(sinceNanos, block -> false));
        return named.since(named.sinceNanos(), block -> isStored(listed, block));
    }

    private static boolean isStored(TenantBlocks listed, UUID block) {
        return listed.isLive(block) || listed.isReplaced(block) || listed.isCompacted(block);
    }

    /** The places of recent data alone: some of the parts, and all that the partitions have. */
    RecentPlaces onlyRecent(List<RecentPart> some) {
        return new RecentPlaces(
                parts.stream().filter(some::contains).toList(),
                partitions.stream().map(Scope.Partitions::withStoredSpans).toList(),
                List.of(),
                missing);
    }

    /** All blocks, while nobody knows what else there is. */
    static RecentPlaces unknown(TenantBlocks listed) {
        return new RecentPlaces(
                List.of(),
                List.of(),
                listed.live(),
                List.of("recent data: the Kafka partitions are not known yet"));
    }

    /**
     * Blocks that were made of sections of the span log: live ones, those that were merged into
     * live ones, and those that were compacted for another reason.
     */
    private static StoredBlocks stored(TenantBlocks listed, Instant oldest) {
        return STORED.get(listed, _ -> collectStored(listed, oldest));
    }

    private static StoredBlocks collectStored(TenantBlocks listed, Instant oldest) {
        Set<UUID> ids = new HashSet<>();
        listed.live().forEach(meta -> addIfRecent(meta, oldest, ids));
        listed.unmarked().forEach(meta -> addIfRecent(meta, oldest, ids));
        listed.compacted().forEach(block -> addIfRecent(block.meta(), oldest, ids));
        return ids.isEmpty() ? StoredBlocks.NONE : StoredBlocks.of(ids);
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
