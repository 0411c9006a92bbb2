package io.tempo.querier.sources;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.querier.job.JobScope;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A snapshot of where one tenant's data is: recent parts or partitions of the span log, and the
 * blocks in object storage. Each span that was acknowledged before {@link #open} is in exactly one
 * of them.
 *
 * @param known the list of blocks, and what is wrong with it
 * @param recent parts in this process that count; readable until {@link #close}
 * @param partitions the span log's partitions to ask for the spans that are in none of the blocks
 * @param blocks live blocks in object storage that count
 * @param missingRecent messages about recent data that these sources lack
 * @param view recent data of this process; empty where live-stores have it
 */
public record TenantSources(
        TenantId tenant,
        KnownBlocks known,
        List<RecentPart> recent,
        List<JobScope.Partitions> partitions,
        List<BlockMeta> blocks,
        List<String> missingRecent,
        Optional<RecentView> view)
        implements AutoCloseable {

    /** Blocks are not written, copied and merged faster than so many views are opened. */
    private static final int MOST_VIEWS = 5;

    /** Creates sources of all live blocks, and of recent data in other processes. */
    private TenantSources(
            TenantId tenant,
            KnownBlocks known,
            List<JobScope.Partitions> scopes,
            List<String> missing) {
        this(tenant, known, List.of(), scopes, known.blocks().live(), missing, Optional.empty());
    }

    /** Takes a snapshot of a tenant's current sources. */
    public static TenantSources open(
            TenantId tenant, RecentSource recent, BlockList blocks, Instant now) {
        return switch (recent) {
            case RecentSource.InProcess local -> openHere(tenant, local, blocks);
            case RecentSource.Peers peers -> {
                // The snapshot first: the list then has the blocks of all members that have left.
                MembershipSnapshot snapshot = peers.membership().get();
                KnownBlocks known = blocks.known(tenant);
                List<JobScope.Partitions> members =
                        snapshot.members().stream()
                                .map(peer -> PartitionScopes.of(peer, known.blocks(), now))
                                .toList();
                yield new TenantSources(tenant, known, members, snapshot.doubt().stream().toList());
            }
            case RecentSource.Partitions partitions -> {
                KnownBlocks known = blocks.known(tenant);
                PartitionOwnership owners = partitions.owners().get();
                if (owners.partitions().isEmpty()) {
                    String unknown = "recent data: the Kafka partitions are not known yet";
                    yield new TenantSources(tenant, known, List.of(), List.of(unknown));
                }
                List<JobScope.Partitions> groups = PartitionScopes.of(owners, known.blocks(), now);
                yield new TenantSources(tenant, known, groups, List.of());
            }
        };
    }

    private static TenantSources openHere(
            TenantId tenant, RecentSource.InProcess local, BlockList blocks) {
        for (int attempt = 1; ; attempt++) {
            // The view is opened before the list is read: see RecentView.
            RecentView view = local.data().open(tenant);
            try {
                KnownBlocks known = blocks.known(tenant);
                if (attempt == MOST_VIEWS || !isOvertaken(view, known.blocks())) {
                    return of(tenant, known, view);
                }
            } catch (RuntimeException e) {
                view.close();
                throw e;
            }
            view.close();
        }
    }

    /**
     * Whether spans that were in memory when a view was opened are also in a merged block of the
     * list by now, so that another view is needed.
     */
    private static boolean isOvertaken(RecentView view, TenantBlocks listed) {
        Set<UUID> inMemory = new HashSet<>(view.blockIds());
        for (RecentPart part : view.parts()) {
            if (part instanceof BlockPart) {
                inMemory.remove(part.blockId());
            }
        }
        return inMemory.stream().anyMatch(listed::isReplaced);
    }

    /** Creates sources of a view, and of the blocks whose spans it does not have. */
    private static TenantSources of(TenantId tenant, KnownBlocks known, RecentView view) {
        TenantBlocks listed = known.blocks();
        List<RecentPart> parts = new ArrayList<>(view.parts());
        parts.removeIf(part -> RecentView.isRepeated(part, listed::isLive, listed::isReplaced));
        Set<UUID> here = view.blockIds();
        List<BlockMeta> blocks =
                listed.live().stream().filter(meta -> !here.contains(meta.blockId())).toList();
        return new TenantSources(
                tenant, known, parts, List.of(), blocks, view.missing(), Optional.of(view));
    }

    /** These sources without some blocks. Closing either closes both. */
    TenantSources without(Set<UUID> ids) {
        if (ids.isEmpty()) {
            return this;
        }
        List<BlockMeta> rest = blocks.stream().filter(b -> !ids.contains(b.blockId())).toList();
        return new TenantSources(tenant, known, recent, partitions, rest, missingRecent, view);
    }

    /**
     * Only the sources that may have spans of a time range twice; see {@link
     * PossiblyDuplicateBlock}. Times are in unix nanoseconds.
     *
     * @param ofReplicas the times of the replicas' recent spans; empty if none are in the range
     * @param areRecentMarked whether some of those spans are marked as possible duplicates
     */
    public TenantSources onlyDuplicates(
            long fromNanos, long toNanos, Optional<Bounds> ofReplicas, boolean areRecentMarked) {
        List<PossiblyDuplicateBlock> candidates = listed().possibleDuplicates();
        Set<BlockMeta> found = new LinkedHashSet<>();
        Set<BlockMeta> read = candidates.isEmpty() ? Set.of() : new HashSet<>(blocks);
        for (PossiblyDuplicateBlock candidate : candidates) {
            if (candidate.block().overlaps(fromNanos, toNanos)
                    && read.contains(candidate.block())
                    && candidate.originals().stream().anyMatch(read::contains)) {
                candidate.blocks().stream().filter(read::contains).forEach(found::add);
            }
        }
        if (ofReplicas.isEmpty()) {
            return only(List.of(), List.of(), List.copyOf(found));
        }
        Bounds times = ofReplicas.get();
        long earliest =
                PossiblyDuplicateBlock.earliestEnd(times.min(), Math.min(times.max(), toNanos));
        List<BlockMeta> near =
                blocks.stream()
                        .filter(block -> areRecentMarked || block.hasPossibleDuplicates())
                        .filter(block -> block.overlaps(fromNanos, toNanos))
                        .filter(block -> block.overlaps(earliest, times.max()))
                        .toList();
        found.addAll(near);
        return only(
                List.of(),
                areRecentMarked || !near.isEmpty() ? partitions : List.of(),
                List.copyOf(found));
    }

    /** Some of the sources; they are readable as long as these are open. */
    public TenantSources only(
            List<RecentPart> parts, List<JobScope.Partitions> scopes, List<BlockMeta> metas) {
        return new TenantSources(
                tenant, known, parts, scopes, metas, missingRecent, Optional.empty());
    }

    /** Returns a copy with the same recent data and other blocks. */
    public TenantSources withBlocks(List<BlockMeta> metas) {
        return only(recent, partitions, metas);
    }

    /** Some recent parts, and all that the live-stores have, stored or not. */
    public TenantSources onlyRecent(List<RecentPart> parts) {
        List<JobScope.Partitions> all =
                partitions.stream().map(JobScope.Partitions::withStoredSpans).toList();
        return only(parts, all, List.of());
    }

    /**
     * Returns messages about all data that is known to be missing: damaged blocks, blocks that the
     * list may lack, and unreachable recent data.
     */
    public List<String> missing() {
        return Stream.concat(known.missing().stream(), missingRecent.stream()).toList();
    }

    /** When the recent data here was looked at; the latest of all times if it is elsewhere. */
    public long moment() {
        return view.map(RecentView::moment).orElse(Long.MAX_VALUE);
    }

    /**
     * The sources and the IDs of the traces that have recently received spans.
     *
     * @param places only the sources that have such spans; closed with these sources
     * @param traces tells them, as far as it is known here
     */
    public record Arrivals(TenantSources places, Predicate<TraceId> traces) {}

    /** Returns the traces that have received spans since a moment. */
    public Arrivals since(long earlier) {
        RecentView.Arrivals here =
                view.map(v -> v.since(earlier))
                        .orElseGet(() -> new RecentView.Arrivals(List.of(), id -> true));
        List<RecentPart> parts = recent.stream().filter(here.parts()::contains).toList();
        return new Arrivals(onlyRecent(parts), here.traces());
    }

    /** Returns all listed blocks, including compacted ones. */
    public TenantBlocks listed() {
        return known.blocks();
    }

    @Override
    public void close() {
        view.ifPresent(RecentView::close);
    }
}
