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
            catalog = catalog.with(files);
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
        try {
            delete(file -> file.isDayFile() && file.blocks().stream().anyMatch(gone));
        } finally {
            supersede(blocks, now);
            publish();
            delete(file -> !now.isBefore(superseded.getOrDefault(file, now).plus(GRACE)));
        }
    }

    /** Takes the day files out of the catalog whose live blocks are all in other files. */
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
     * Whether a day file has a block that has expired, and is deleted with it. Such a file
     * supersedes no file that lasts.
     */
    static boolean isExpiring(IndexEntry file, TenantBlocks blocks) {
        return file.blocks().stream().anyMatch(b -> !blocks.isLive(b) && !blocks.isReplaced(b));
    }

    /**
     * Deletes files, also superseded ones.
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

    /** Whether it is certain that nothing is stored. */
    boolean isEmpty() {
        return IndexCatalog.EMPTY.equals(published) && superseded.isEmpty();
    }
}
