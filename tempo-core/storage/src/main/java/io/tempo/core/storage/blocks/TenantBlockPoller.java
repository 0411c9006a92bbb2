package io.tempo.core.storage.blocks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.SizeThresholds;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ForbiddenObjectException;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds out what blocks one tenant has. */
final class TenantBlockPoller {

    private static final Logger LOG = LoggerFactory.getLogger(TenantBlockPoller.class);

    /**
     * The most listings in one poll. More would be needed only if other processes kept marking
     * blocks without naming their successors.
     */
    private static final int MOST_LISTINGS = 5;

    /** The longest time for which a live-store holds the spans of a block. */
    static final Duration REMEMBERED = Duration.ofDays(1);

    /** From this many blocks on, the first poll uses the tenant index instead of a listing. */
    static final int MANY_BLOCKS = SizeThresholds.get("manyBlocks", 1000);

    private final BlockStore store;
    private final BlockList list;
    private final PollSettings settings;
    private final Clock clock;
    private final PollMetrics metrics;

    /** The index of each tenant that this process has read or written last. */
    private final Map<TenantId, SeenIndex> indexes = new ConcurrentHashMap<>();

    /** The objects that the previous poll has found of each tenant without blocks. */
    private final Map<TenantId, Set<ObjectInfo>> leftovers = new ConcurrentHashMap<>();

    private volatile boolean startsFromFreshIndexes;

    /**
     * The result of polling one tenant.
     *
     * @param damaged one message for each block that had to be left out
     * @param seenChanges the {@link BlockList#changeCount} up to which own changes are in it
     * @param listing null in the result of {@link #poll}
     */
    record Result(TenantBlocks blocks, List<String> damaged, long seenChanges, TenantListing listing) {}

    /**
     * Tells which of this process's changes a tenant index includes, without comparing the clocks of
     * two machines. Suppose that it has read the indexes A, B and C in this order. B was written
     * after the last read of A, and the listing for C began after B was written. So C includes all
     * changes that were made before the last read of A.
     *
     * @param createdAt only identifies the index
     * @param atRead the {@link BlockList#changeCount} before the last read of C
     * @param atPreviousRead the count before the last read of B
     * @param seenChanges the count before the last read of A
     */
    private record SeenIndex(
            Instant createdAt, long atRead, long atPreviousRead, long seenChanges) {

        static final SeenIndex NONE = new SeenIndex(Instant.MIN, 0, 0, 0);

        SeenIndex next(Instant created, long changeCount) {
            return created.equals(createdAt)
                    ? new SeenIndex(created, changeCount, atPreviousRead, seenChanges)
                    : new SeenIndex(created, changeCount, atRead, atPreviousRead);
        }
    }

    /** Collects the results of several threads. */
    private static final class Found {
        final List<BlockMeta> live = Collections.synchronizedList(new ArrayList<>());
        final List<CompactedBlock> compacted = Collections.synchronizedList(new ArrayList<>());
        final List<String> damaged = Collections.synchronizedList(new ArrayList<>());
        final Queue<ForbiddenObjectException> forbidden = new ConcurrentLinkedQueue<>();
    }

    TenantBlockPoller(
            BlockStore store,
            BlockList list,
            PollSettings settings,
            Clock clock,
            PollMetrics metrics) {
        this.store = store;
        this.list = list;
        this.settings = settings;
        this.clock = clock;
        this.metrics = metrics;
    }

    /**
     * Finds out by the tenant's index, or by a listing.
     *
     * @param builds whether this process lists in any case. Otherwise it does so unless another one
     *     has written the index since the last poll: who has stopped to do so may not come back
     */
    Result poll(TenantId tenant, boolean builds) throws IOException {
        TenantIndex stored = null;
        IOException indexError = null;
        if (!builds) {
            try {
                SeenIndex before = indexes.get(tenant);
                stored = readIndex(tenant);
                boolean isCurrent =
                        before == null
                                ? replacesFirstListing(stored)
                                : !before.createdAt.equals(stored.createdAt());
                if (isCurrent || !settings.fallback()) {
                    metrics.builder(tenant, false);
                    return new Result(
                            stored.blocks(), stored.damaged(), indexes.get(tenant).seenChanges, null);
                }
            } catch (IOException e) {
                if (!settings.fallback()) {
                    metrics.indexError(tenant);
                    throw e;
                }
                indexError = e;
            }
        }
        Instant began = clock.instant();
        Result found = list(tenant, stored);
        metrics.builder(tenant, builds || indexError == null);
        // A folder without blocks has no index, and may be another program's.
        if (indexError != null && !found.blocks.isEmpty()) {
            metrics.indexError(tenant);
            // New tenants have no index yet, and there may be thousands of them.
            LOG.atLevel(indexError instanceof NoSuchObjectException ? Level.DEBUG : Level.WARN)
                    .log("no index of tenant {}, listed its blocks: {}", tenant, FileFailure.describe(indexError));
        }
        List<UUID> noCompact =
                found.listing.having(BlockStore.NO_COMPACT_FLAG).stream()
                        .filter(found.blocks::isLive)
                        .sorted()
                        .toList();
        tidyUp(tenant, new TenantIndex(began, found.blocks, found.damaged, noCompact), found);
        // The results of all tenants are kept until the poll ends; their listings need not be.
        return new Result(found.blocks, found.damaged, found.seenChanges, null);
    }

    /** Lets first polls use a fresh index; see {@link BlockListPoller#startFromFreshIndexes}. */
    void startFromFreshIndexes() {
        startsFromFreshIndexes = true;
    }

    /**
     * Returns whether a tenant index can replace the first listing. One from the last interval is
     * as fresh as those that later polls accept.
     */
    private boolean replacesFirstListing(TenantIndex index) {
        Duration age = Duration.between(index.createdAt(), clock.instant());
        return startsFromFreshIndexes
                && index.blocks().live().size() >= MANY_BLOCKS
                && age.abs().compareTo(settings.interval()) < 0;
    }

    private TenantIndex readIndex(TenantId tenant) throws IOException {
        long changeCount = list.changeCount();
        TenantIndex index = store.readIndex(tenant);
        Instant oldest = clock.instant().minus(settings.staleTenantIndex());
        if (!settings.staleTenantIndex().isZero() && index.createdAt().isBefore(oldest)) {
            throw new IOException(
                    "the index of tenant " + tenant + " is stale: made at " + index.createdAt());
        }
        remember(tenant, index, changeCount);
        return index;
    }

    private void remember(TenantId tenant, TenantIndex index, long changeCount) {
        indexes.put(
                tenant,
                indexes.getOrDefault(tenant, SeenIndex.NONE).next(index.createdAt(), changeCount));
        metrics.index(tenant, index.createdAt());
    }

    /**
     * Lists the blocks of a tenant. That takes a while, in which others are merged: a listing may
     * be too early for the merged block, and too late for those that it replaces. Then what was
     * merged shows in a second one.
     */
    Result list(TenantId tenant) throws IOException {
        return list(tenant, null);
    }

    /** Lists a tenant's blocks; {@code stored} is its tenant index if that was just read. */
    private Result list(TenantId tenant, TenantIndex stored) throws IOException {
        TenantBlocks known = list.blocks(tenant);
        for (int listing = 1; ; listing++) {
            Instant before = clock.instant();
            long changeCount = list.changeCount();
            TenantListing objects = TenantListing.of(store.objects(), tenant);
            BlockStore.BlockIds ids = objects.ids();
            StrandedBlocks stranded = new StrandedBlocks(objects);
            stranded.withoutMeta().forEach(id -> ids.compacted().put(id, before));
            for (UUID id : stranded.emptied(store, tenant)) {
                ids.live().remove(id);
                if (known.isLive(id)) {
                    LOG.warn("block {}/{} counts as deleted: its data is gone", tenant, id);
                }
            }
            Map<UUID, BlockMeta> indexed =
                    known.isEmpty() && ids.live().size() >= MANY_BLOCKS
                            ? indexedMetas(tenant, stored, objects)
                            : Map.of();
            Found found = metas(tenant, ids, known, indexed);
            forgetDeleted(found.live, objects, ids, before.minus(REMEMBERED));
            TenantBlocks blocks = new TenantBlocks(found.live, found.compacted);
            if (listing == MOST_LISTINGS || !mayLackSuccessors(known, blocks)) {
                for (BlockMeta block : stranded.among(blocks, store, tenant)) {
                    found.damaged.add(
                            "block %s is left out until the backend-scheduler restores it: its meta or its successor was lost"
                                    .formatted(block.blockId()));
                }
                IncompleteBlocks.suspects(objects, blocks)
                        .forEach(block -> reportIfIncomplete(tenant, block, found));
                return new Result(blocks, List.copyOf(found.damaged), changeCount, objects);
            }
            known = blocks;
        }
    }

    /**
     * The scheduler looks for blocks to withdraw only while the list is incomplete. Other damaged
     * blocks are not reported here, since they affect only the queries that read them.
     */
    private void reportIfIncomplete(TenantId tenant, UUID block, Found found) {
        try {
            if (new IncompleteBlocks(store, tenant).canBeWithdrawn(block)) {
                found.damaged.add(
                        "block %s is unreadable until the backend-scheduler restores its inputs: its data file is missing or has the wrong size"
                                .formatted(block));
            }
        } catch (IOException e) {
            LOG.warn(
                    "checking the data of block {}/{} failed, will retry: {}",
                    tenant,
                    block,
                    FileFailure.describe(e));
        }
    }

    /**
     * The metas that a first listing can take from the tenant's index instead of reading them. The
     * listing still decides which blocks there are, so the index may be of any age. Left out are
     * metas that were written after it, those of level 0, which can be written a second time, and
     * those without bloom checksums: Tempo's indexes lack these, and {@link BlockMeta#replaces}.
     */
    private Map<UUID, BlockMeta> indexedMetas(
            TenantId tenant, TenantIndex stored, TenantListing objects) {
        TenantIndex index;
        try {
            index = stored != null ? stored : store.readIndex(tenant);
        } catch (IOException e) {
            LOG.debug("reading all metas of tenant {}: {}", tenant, FileFailure.describe(e));
            return Map.of();
        }
        Map<UUID, BlockMeta> metas = new HashMap<>();
        for (BlockMeta meta : index.blocks().live()) {
            if (meta.compactionLevel() > 0
                    && !meta.bloomChecksums().isEmpty()
                    && meta.tenantId().equals(tenant.value())
                    && objects.wasPublishedBefore(meta.blockId(), index.createdAt())) {
                metas.put(meta.blockId(), meta);
            }
        }
        return metas;
    }

    /**
     * Takes deleted blocks out of {@link BlockMeta#replaces} of those that ended, and were written,
     * before a time. The list would otherwise hold the id of every block of the retention period.
     */
    private static void forgetDeleted(
            List<BlockMeta> live, TenantListing objects, BlockStore.BlockIds ids, Instant time) {
        // Their overlap shows only in these ids.
        Set<UUID> overlapping = new HashSet<>();
        for (TenantBlocks.Overlap both : new TenantBlocks(live, List.of()).overlaps()) {
            overlapping.add(both.first().blockId());
            overlapping.add(both.second().blockId());
        }
        Predicate<UUID> exists = id -> ids.live().contains(id) || ids.compacted().containsKey(id);
        live.replaceAll(
                meta ->
                        !meta.replaces().isEmpty()
                                        && meta.endTime().isBefore(time)
                                        && objects.wasPublishedBefore(meta.blockId(), time)
                                        && !overlapping.contains(meta.blockId())
                                ? meta.withReplaces(
                                        meta.replaces().stream().filter(exists).toList())
                                : meta);
    }

    /** Whether blocks are live no more, and nothing says that a live one has their content. */
    private static boolean mayLackSuccessors(TenantBlocks before, TenantBlocks now) {
        Set<UUID> ended = before.ids();
        ended.removeAll(now.ids());
        now.compacted().forEach(block -> ended.add(block.meta().blockId()));
        before.compacted().forEach(block -> ended.remove(block.meta().blockId()));
        return !ended.stream().allMatch(now::isReplaced);
    }

    /**
     * Does the housekeeping for other processes. A failure here does not affect this poll's result.
     */
    private void tidyUp(TenantId tenant, TenantIndex found, Result listed) {
        try {
            if (listed.listing.hasV2Index()) {
                store.deleteV2Index(tenant, found);
            }
            store.writeIndex(tenant, found);
            remember(tenant, found, listed.seenChanges);
        } catch (IOException e) {
            metrics.indexError(tenant);
            LOG.warn("the index of tenant {} could not be written: {}", tenant, FileFailure.describe(e));
        }
        if (found.blocks().isEmpty() && found.damaged().isEmpty() && settings.deleteEmptyTenants()) {
            try {
                deleteLeftovers(tenant, found.createdAt());
            } catch (IOException e) {
                LOG.warn(
                        "deleting the objects of empty tenant {} failed: {}",
                        tenant,
                        FileFailure.describe(e));
            }
        } else {
            leftovers.remove(tenant);
        }
    }

    private Found metas(TenantId tenant, BlockStore.BlockIds ids, TenantBlocks known, Map<UUID, BlockMeta> indexed)
            throws IOException {
        Map<UUID, BlockMeta> knownLive = new HashMap<>(indexed);
        known.live().forEach(meta -> knownLive.put(meta.blockId(), meta));
        known.unmarked().forEach(meta -> knownLive.put(meta.blockId(), meta));
        Map<UUID, CompactedBlock> knownCompacted = new HashMap<>();
        for (CompactedBlock block : known.compacted()) {
            knownCompacted.put(block.meta().blockId(), block);
        }

        Found found = new Found();
        Set<UUID> unknown = new HashSet<>();
        for (UUID id : ids.live()) {
            BlockMeta meta = knownLive.get(id);
            if (meta != null) {
                found.live.add(meta);
            } else {
                unknown.add(id);
            }
        }
        for (Map.Entry<UUID, Instant> e : ids.compacted().entrySet()) {
            UUID id = e.getKey();
            if (knownCompacted.containsKey(id)) {
                found.compacted.add(knownCompacted.get(id));
            } else if (knownLive.containsKey(id)) {
                found.compacted.add(new CompactedBlock(knownLive.get(id), clock.instant()));
            } else {
                unknown.add(id);
            }
        }
        Concurrently.forEach(unknown, settings.concurrency(), id -> read(tenant, id, ids, found));
        rereadSuccessors(tenant, unknown, found);
        if (!found.forbidden.isEmpty() && found.live.isEmpty() && found.compacted.isEmpty()) {
            throw found.forbidden.peek(); // it is not a few blocks that may not be read
        }
        return found;
    }

    /**
     * An old block that turns up may be a deleted input that was put back from a backup. The known
     * meta of its successor has {@linkplain #forgetDeleted forgotten} it, so the metas of all blocks
     * that could be that successor are read again.
     */
    private void rereadSuccessors(TenantId tenant, Set<UUID> justRead, Found found)
            throws IOException {
        Instant recent = clock.instant().minus(REMEMBERED);
        List<BlockMeta> old =
                found.live.stream()
                        .filter(meta -> justRead.contains(meta.blockId()))
                        .filter(meta -> meta.endTime().isBefore(recent))
                        .toList();
        if (old.isEmpty()) {
            return;
        }
        NavigableMap<Instant, List<BlockMeta>> byStart =
                old.stream()
                        .collect(Collectors.groupingBy(BlockMeta::startTime, TreeMap::new, Collectors.toList()));
        List<Integer> positions = new ArrayList<>();
        for (int i = 0; i < found.live.size(); i++) {
            BlockMeta meta = found.live.get(i);
            if (!justRead.contains(meta.blockId())
                    && !meta.startTime().isAfter(meta.endTime())
                    && byStart.subMap(meta.startTime(), true, meta.endTime(), true).values().stream()
                            .flatMap(List::stream)
                            .anyMatch(input -> mayReplace(meta, input))) {
                positions.add(i);
            }
        }
        Concurrently.forEach(
                positions,
                settings.concurrency(),
                i -> {
                    try {
                        found.live.set(i, store.meta(tenant, found.live.get(i).blockId()));
                    } catch (NoSuchObjectException | DamagedBlockException e) {
                        LOG.debug("keeping a known meta of tenant {}: {}", tenant, FileFailure.describe(e));
                    }
                });
    }

    private static boolean mayReplace(BlockMeta merged, BlockMeta input) {
        return merged.compactionLevel() > input.compactionLevel()
                && !merged.endTime().isBefore(input.endTime());
    }

    private void read(TenantId tenant, UUID id, BlockStore.BlockIds ids, Found found)
            throws IOException {
        waitJitter();
        try {
            if (ids.live().contains(id)) {
                try {
                    found.live.add(store.meta(tenant, id));
                } catch (NoSuchObjectException noMoreLive) {
                    BlockMeta meta = store.compactedMeta(tenant, id);
                    if (!ids.compacted().containsKey(id)) {
                        found.compacted.add(new CompactedBlock(meta, clock.instant()));
                    }
                }
            }
            Instant since = ids.compacted().get(id);
            if (since != null) {
                found.compacted.add(new CompactedBlock(compactedMeta(tenant, id), since));
            }
        } catch (NoSuchObjectException vanished) {
            LOG.debug("block {}/{} vanished while it was polled", tenant, id);
        } catch (ForbiddenObjectException e) {
            found.forbidden.add(e);
            leaveOut(tenant, id, e.getMessage(), found);
        } catch (DamagedBlockException e) {
            if (!store.hasForeignMeta(tenant, id)) {
                leaveOut(tenant, id, e.getMessage() + remedy(tenant, id), found);
            }
        }
    }

    /**
     * Returns advice on repairing damaged metadata; empty if the block has no valid copy of it, as
     * when Tempo wrote the block.
     */
    private String remedy(TenantId tenant, UUID id) {
        try {
            store.meta(tenant, id, BlockStore.META_COPY);
            return "; copy %s over that file, and the block returns with the next poll"
                    .formatted(BlockStore.META_COPY);
        } catch (IOException unusable) {
            return "";
        }
    }

    private BlockMeta compactedMeta(TenantId tenant, UUID id) throws IOException {
        try {
            return store.compactedMeta(tenant, id);
        } catch (NoSuchObjectException lost) {
            return store.meta(tenant, id, BlockStore.META_COPY);
        }
    }

    private void leaveOut(TenantId tenant, UUID id, String why, Found found) {
        metrics.pollError(tenant);
        found.damaged.add("block " + id + " is left out: " + why);
        LOG.error("block {}/{} is left out: {}", tenant, id, why);
    }

    private void waitJitter() throws IOException {
        long most = settings.jitter().toMillis();
        if (most > 0) {
            try {
                Thread.sleep(ThreadLocalRandom.current().nextLong(most));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted");
            }
        }
    }

    /** Deletes the {@link BlockFiles} of a tenant, if all are old and nobody has written an index. */
    private void deleteLeftovers(TenantId tenant, Instant now) throws IOException {
        Instant youngest = now.minus(settings.emptyTenantDeletionAge());
        List<String> indexKeys =
                List.of(tenant + "/" + BlockStore.TENANT_INDEX_PROTOBUF, tenant + "/" + BlockStore.TENANT_INDEX_JSON);
        Set<ObjectInfo> left = new HashSet<>();
        store.objects()
                .forEach(
                        tenant.value() + '/',
                        object -> {
                            if (BlockFiles.isKey(object.key()) || indexKeys.contains(object.key())) {
                                left.add(object);
                            }
                        });
        // To a clock that is ahead, a first block that is being uploaded looks old too.
        if (!left.equals(leftovers.put(tenant, left))) {
            return;
        }
        Set<UUID> folders = new HashSet<>();
        for (ObjectInfo object : left) {
            // A redaction needs its objects until it is done, and may still have pins to remove.
            if (object.modified().isAfter(youngest)
                    || indexKeys.contains(object.key())
                    || BlockFiles.name(object.key()).equals(BlockFiles.REDACTION)) {
                return;
            }
            folders.add(BlockStore.blockOf(object.key()).orElseThrow());
        }
        for (UUID folder : folders) {
            if (!store.hasForeignMeta(tenant, folder) && !store.hasForeignData(tenant, folder)) {
                store.delete(tenant, folder);
                LOG.info("deleted the remains of block {} of empty tenant {}", folder, tenant);
            }
        }
        leftovers.remove(tenant);
    }
}
