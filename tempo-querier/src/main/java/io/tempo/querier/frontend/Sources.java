package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.peers.Roster;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.querier.job.Scope;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Where the data of one tenant lies at one moment: recent parts or partitions of the span log, and
 * the blocks in object storage. Each span that was acknowledged before {@link #open} is in exactly
 * one of them.
 */
public final class Sources implements AutoCloseable {

    /** Blocks are not written, copied and merged faster than so many views are opened. */
    private static final int MOST_VIEWS = 5;

    private final TenantId tenant;
    private final KnownBlocks known;
    private final RecentPlaces places;

    /** Recent data of this process; empty where live-stores have it. */
    private final Optional<RecentView> view;

    private Sources(
            TenantId tenant, KnownBlocks known, RecentPlaces places, Optional<RecentView> view) {
        this.tenant = tenant;
        this.known = known;
        this.places = places;
        this.view = view;
    }

    /** What there is now. */
    static Sources open(TenantId tenant, RecentSource recent, BlockList blocks, Instant now) {
        return switch (recent) {
            case RecentSource.InProcess local -> openHere(tenant, local, blocks);
            case RecentSource.Peers peers -> {
                // The roster first: the list then has the blocks of all members that have left.
                Roster roster = peers.roster().get();
                KnownBlocks known = blocks.known(tenant);
                RecentPlaces places = RecentPlaces.of(roster, known.blocks(), now);
                yield new Sources(tenant, known, places, Optional.empty());
            }
            case RecentSource.Partitions partitions -> {
                KnownBlocks known = blocks.known(tenant);
                TenantBlocks listed = known.blocks();
                PartitionOwnership owners = partitions.owners().get();
                RecentPlaces places =
                        owners.partitions().isPresent()
                                ? RecentPlaces.of(owners, listed, now)
                                : RecentPlaces.unknown(listed);
                yield new Sources(tenant, known, places, Optional.empty());
            }
        };
    }

    private static Sources openHere(
            TenantId tenant, RecentSource.InProcess local, BlockList blocks) {
        for (int attempt = 1; ; attempt++) {
            // The view is opened before the list is read: see RecentView.
            RecentView view = local.data().open(tenant);
            try {
                KnownBlocks known = blocks.known(tenant);
                TenantBlocks listed = known.blocks();
                if (attempt == MOST_VIEWS || !RecentPlaces.isOvertaken(view, listed)) {
                    RecentPlaces places = RecentPlaces.of(view, listed);
                    return new Sources(tenant, known, places, Optional.of(view));
                }
            } catch (RuntimeException e) {
                view.close();
                throw e;
            }
            view.close();
        }
    }

    /** Whose data it is. */
    TenantId tenant() {
        return tenant;
    }

    /** Recent parts in this process that count. */
    public List<RecentPart> recent() {
        return places.parts();
    }

    /** Partitions of the span log to ask for what is in none of the blocks. */
    public List<Scope.Partitions> partitions() {
        return places.partitions();
    }

    /** Live blocks in object storage that count. */
    public List<BlockMeta> blocks() {
        return places.blocks();
    }

    /**
     * All that is known to be missing here: blocks that are damaged or that the list may lack, and
     * recent data nobody can ask for.
     */
    public List<String> missing() {
        List<String> missing = new ArrayList<>(known.missing());
        missing.addAll(places.missing());
        return missing;
    }

    /** When the recent data here was looked at; the latest of all times if it is elsewhere. */
    long moment() {
        return view.map(RecentView::moment).orElse(Long.MAX_VALUE);
    }

    /**
     * Where to look for traces that got spans lately.
     *
     * @param places nothing but what has such spans; closed with these sources
     * @param traces tells them, as far as it is known here
     */
    record Arrivals(Sources places, Predicate<TraceId> traces) {}

    /** What has arrived since a moment. */
    Arrivals since(long earlier) {
        RecentView.Arrivals here =
                view.map(v -> v.since(earlier))
                        .orElseGet(() -> new RecentView.Arrivals(List.of(), id -> true));
        return new Arrivals(
                new Sources(tenant, known, places.onlyRecent(here.parts()), Optional.empty()),
                here.traces());
    }

    /** Whether nothing is known to be wrong with the list of blocks. */
    boolean isListComplete() {
        return known.missing().isEmpty();
    }

    /** All that was listed, compacted blocks included. */
    public TenantBlocks listed() {
        return known.blocks();
    }

    @Override
    public void close() {
        view.ifPresent(RecentView::close);
    }
}
