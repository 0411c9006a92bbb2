package io.tempo.backend.scheduler.index;

import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tracks a tenant's index files, deletes obsolete ones, and publishes the catalog for queries. All
 * times come from the monotonic clock. Not thread-safe, except for {@link #catalog}.
 */
final class TenantIndexFiles {

    /**
     * How often the store is listed, to notice files that were deleted externally or left by a lost
     * worker.
     */
    private static final Duration REFRESH_INTERVAL = Duration.ofHours(12);

    /** How long a superseded file is kept, since queries may still use a catalog that lists it. */
    private static final Duration GRACE = Duration.ofMinutes(1);

    private final TenantId tenant;
    private final IndexStore store;

    /** Day files that are still stored, with the time of their removal from the catalog. */
    private final Map<IndexEntry, Instant> superseded = new HashMap<>();

    /** The tenant's catalog; null until the first refresh. */
    private volatile IndexCatalog catalog;

    private IndexCatalog published;
    private Instant refreshDue = Instant.MIN;

    TenantIndexFiles(TenantId tenant, IndexStore store) {
        this.tenant = tenant;
        this.store = store;
    }

    /** Returns the catalog; empty until the first refresh. */
    Optional<IndexCatalog> catalog() {
        return Optional.ofNullable(catalog);
    }

    boolean isRefreshDue(Instant now) {
        return !now.isBefore(refreshDue);
    }

    /** Schedules a refresh, because the store may differ from the catalog. */
    void invalidateCatalog() {
        refreshDue = Instant.MIN;
    }

    /**
     * Rebuilds the catalog from a listing, and deletes indexes that were written after their block
     * was deleted.
     */
    void refreshCatalog(KnownBlocks known, Instant now) throws IOException {
        catalog = store.survey(tenant).without(superseded::containsKey);
        published = null; // a former lease holder may have overwritten it
        Set<UUID> existing = known.blocks().ids();
        if (known.missing().isEmpty()) {
            Set<IndexEntry> orphans = new HashSet<>();
            for (IndexEntry file : catalog.entries()) {
                // A new block is indexed before it appears in the block list.
                if (!file.isDayFile()
                        && !existing.containsAll(file.blocks())
                        && !store.hasData(file)) {
                    orphans.add(file);
                }
            }
            delete(orphans::contains);
        }
        refreshDue = now.plus(REFRESH_INTERVAL);
    }

    void add(List<IndexEntry> files) {
        if (catalog != null) { // otherwise the first refresh finds them
            catalog = catalog.with(files);
        }
    }

    /**
     * Deletes obsolete files, and publishes the catalog if it has changed. A day file is deleted
     * with any of its blocks, unless a live block has all spans of the deleted one.
     *
     * @param mergesKeepAll false if merges drop expired traces
     */
    void update(KnownBlocks known, boolean mergesKeepAll, Instant now) throws IOException {
        TenantBlocks blocks = known.blocks();
        if (blocks.isEmpty() && !known.missing().isEmpty()) {
            return; // the tenant could not be polled
        }
        Set<UUID> existing = blocks.ids();
        catalog = catalog.without(f -> !f.isDayFile() && !existing.containsAll(f.blocks()));
        Predicate<UUID> gone =
                block -> !existing.contains(block) && !(mergesKeepAll && blocks.isReplaced(block));
        try {
            delete(file -> file.isDayFile() && file.blocks().stream().anyMatch(gone));
        } finally {
            supersede(blocks, now);
            publish();
            delete(file -> !now.isBefore(superseded.getOrDefault(file, now).plus(GRACE)));
        }
    }

    /** Removes a day file from the catalog if other files cover all its live blocks. */
    private void supersede(TenantBlocks blocks, Instant now) {
        record Ranked(IndexEntry file, boolean isExpiring, List<UUID> live) {}
        List<Ranked> bestFirst = new ArrayList<>();
        for (IndexEntry file : catalog.dayFiles().reversed()) {
            List<UUID> live = file.blocks().stream().filter(blocks::isLive).toList();
            bestFirst.add(new Ranked(file, isExpiring(file, blocks), live));
        }
        bestFirst.sort(
                Comparator.comparing(Ranked::isExpiring)
                        .thenComparingInt(each -> -each.live.size())
                        .thenComparingInt(each -> each.file.blocks().size()));
        Set<UUID> covered = new HashSet<>();
        for (Ranked each : bestFirst) {
            if (covered.containsAll(each.live)) {
                superseded.put(each.file, now);
            } else {
                covered.addAll(each.live);
            }
        }
        catalog = catalog.without(file -> file.isDayFile() && superseded.containsKey(file));
    }

    /**
     * Whether a day file covers an expired block, and will be deleted with it. Such a file must not
     * supersede one that stays.
     */
    static boolean isExpiring(IndexEntry file, TenantBlocks blocks) {
        return file.blocks().stream().anyMatch(b -> !blocks.isLive(b) && !blocks.isReplaced(b));
    }

    /**
     * Deletes the matching files, including superseded ones.
     *
     * @throws IOException the first failure, after the other files are deleted
     */
    void delete(Predicate<IndexEntry> unwanted) throws IOException {
        List<IndexEntry> files =
                Stream.concat(catalog.entries().stream(), superseded.keySet().stream())
                        .filter(unwanted)
                        .distinct()
                        .toList();
        Set<IndexEntry> deleted = new HashSet<>();
        IOException failure = null;
        for (IndexEntry file : files) {
            try {
                store.delete(file);
                superseded.remove(file);
                deleted.add(file);
            } catch (IOException e) {
                failure = failure == null ? e : failure;
                if (Thread.currentThread().isInterrupted()) {
                    break;
                }
            }
        }
        if (!deleted.isEmpty()) {
            catalog = catalog.without(deleted::contains);
        }
        if (failure != null) {
            throw failure;
        }
    }

    void publish() throws IOException {
        if (!catalog.equals(published)) {
            store.publish(tenant, catalog);
            published = catalog;
        }
    }

    /** Whether the tenant is known to have no index files. */
    boolean isEmpty() {
        return IndexCatalog.EMPTY.equals(published) && superseded.isEmpty();
    }
}
