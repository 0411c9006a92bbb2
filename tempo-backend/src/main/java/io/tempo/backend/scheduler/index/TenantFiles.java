package io.tempo.backend.scheduler.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The index files of one tenant: which there are, which must go, and the catalog that tells
 * queries. Times are those of the monotonic clock. {@link #catalog} is for any thread; the rest is
 * not thread-safe.
 */
final class TenantFiles {

    /** Finds files that others have deleted, or that a lost worker has left. */
    private static final Duration SURVEY_INTERVAL = Duration.ofHours(12);

    /** Queries may still use a catalog that names a superseded file. */
    private static final Duration GRACE = Duration.ofMinutes(1);

    private final TenantId tenant;
    private final IndexStore store;

    /** Day files that are out of the catalog but still stored, and since when. */
    private final Map<IndexEntry, Instant> superseded = new HashMap<>();

    /** Null until the first survey. */
    private volatile IndexCatalog catalog;

    private IndexCatalog published;
    private Instant surveyDue = Instant.MIN;

    TenantFiles(TenantId tenant, IndexStore store) {
        this.tenant = tenant;
        this.store = store;
    }

    /** Empty until the first survey. */
    Optional<IndexCatalog> catalog() {
        return Optional.ofNullable(catalog);
    }

    boolean isSurveyDue(Instant now) {
        return !now.isBefore(surveyDue);
    }

    /** Notes that the store may differ from the catalog. */
    void doubt() {
        surveyDue = Instant.MIN;
    }

    /** Lists the files, and deletes the indexes that were written after their block was deleted. */
    void survey(KnownBlocks known, Instant now) throws IOException {
        catalog = store.survey(tenant).without(superseded::containsKey);
        published = null; // a former lease holder may have overwritten it
        Set<UUID> existing = known.blocks().ids();
        if (known.missing().isEmpty()) {
            Set<IndexEntry> orphans = new HashSet<>();
            for (IndexEntry file : catalog.entries()) {
                // A new block has its index before a poll finds it.
                if (!file.isDayFile()
                        && !existing.containsAll(file.blocks())
                        && !store.hasData(file)) {
                    orphans.add(file);
                }
            }
            delete(orphans::contains);
        }
        surveyDue = now.plus(SURVEY_INTERVAL);
    }

    void add(List<IndexEntry> files) {
        if (catalog != null) { // else the first survey finds them
            catalog =
                    IndexCatalog.of(
                            Stream.concat(catalog.entries().stream(), files.stream()).toList());
        }
    }

    /**
     * Brings the files in line with the blocks, and publishes the catalog if it has changed. A day
     * file does not outlive any of its blocks, unless all that block's spans are in a live one.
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
        delete(file -> file.isDayFile() && file.blocks().stream().anyMatch(gone));
        supersede(blocks, now);
        publish();
        delete(file -> !now.isBefore(superseded.getOrDefault(file, now).plus(GRACE)));
    }

    /** Takes the day files out of the catalog that queries use for no live block. */
    private void supersede(TenantBlocks blocks, Instant now) {
        Map<IndexEntry, Set<UUID>> liveMembers = new HashMap<>();
        Set<UUID> live = blocks.live().stream().map(BlockMeta::blockId).collect(Collectors.toSet());
        for (IndexEntry file : catalog.dayFiles()) {
            Set<UUID> members = new HashSet<>(file.blocks());
            members.retainAll(live);
            liveMembers.put(file, members);
        }
        for (IndexEntry file : catalog.dayFiles()) {
            Set<UUID> own = liveMembers.remove(file);
            if (own.isEmpty() || liveMembers.values().stream().anyMatch(m -> m.containsAll(own))) {
                superseded.put(file, now);
            } else {
                liveMembers.put(file, own);
            }
        }
        catalog = catalog.without(superseded::containsKey);
    }

    /** Deletes files, also superseded ones. */
    void delete(Predicate<IndexEntry> unwanted) throws IOException {
        Set<IndexEntry> all = new HashSet<>(catalog.entries());
        all.addAll(superseded.keySet());
        for (IndexEntry file : all) {
            if (unwanted.test(file)) {
                store.delete(file);
                superseded.remove(file);
                catalog = catalog.without(file::equals);
            }
        }
    }

    void publish() throws IOException {
        if (!catalog.equals(published)) {
            store.publish(tenant, catalog);
            published = catalog;
        }
    }

    /** Whether it is certain that nothing is stored. */
    boolean isEmpty() {
        return IndexCatalog.EMPTY.equals(published) && superseded.isEmpty();
    }
}
