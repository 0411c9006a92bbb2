package io.tempo.core.index;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.SpooledBlockSource;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.DamagedIndexException;
import io.tempo.core.index.file.IndexCache;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexFile.Member;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexVersionException;
import io.tempo.core.index.rollup.RollupPart;
import io.tempo.core.model.SizeThresholds;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.RangeReader;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectKeys;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.tasks.RateLimitedLogger;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The index files of an object store. Thread-safe.
 *
 * <ul>
 *   <li>{@code <tenant>/<block>/spans.idx}: the index of a block, deleted with its folder
 *   <li>{@code @index/<tenant>/<day>-<uuid>.idx}: a day file
 *   <li>{@code @index/<tenant>/catalog}: which of these there are, apart from the indexes that came
 *       with new blocks
 * </ul>
 *
 * <p>Methods that take {@code cancelled} throw {@link CancellationException} once it says yes, and
 * then leave no file.
 */
public final class IndexStore {
    /** The name of a block's index in its folder. */
    public static final String BLOCK_INDEX = BlockStore.SPAN_INDEX;

    /** The top folder of day files and catalogs. No tenant can have its name. */
    public static final String FOLDER = "@index/";

    private static final Logger log = LoggerFactory.getLogger(IndexStore.class);
    private static final String CATALOG = "catalog";
    private static final String DAY_SUFFIX = ".idx";
    private static final Pattern DAY_KEY =
            Pattern.compile(
                    FOLDER + "[^/]+/[-+\\d]+-" + ObjectStore.UUID_REGEX + "\\" + DAY_SUFFIX);
    private static final int CONCURRENT_READS = 16;

    /**
     * The cache for the dictionaries and page indexes of the one row group that is being indexed.
     */
    private static final long ROW_GROUP_CACHE_BYTES = 16 << 20;

    /**
     * The smallest block that is indexed when it is written. A smaller one is scanned about as fast
     * as its index is read.
     */
    public static final long LEAST_EARLY_BYTES = SizeThresholds.get("indexedBlockBytes", 1 << 20);

    /** Blocks of this size have day files of their own, which are called groups. */
    public static final long LARGE_BYTES = SizeThresholds.get("largeBlockBytes", 512 << 20);

    /**
     * A group's size limit as a share of its blocks. A group adds at most 3% to the store,
     * including its header.
     */
    private static final double GROUP_SHARE = 0.0295;

    /**
     * The most bytes that one block adds to the header, the summary and the times of a day file.
     */
    private static final int MEMBER_TAIL_BYTES = 1500;

    /** The heap bytes of a day file's member, with the locations of its pages, in an open file. */
    private static final int MEMBER_BYTES = 2000;

    /**
     * How recently a block must end to count as recent. This covers the blocks of a query over the
     * last 15 minutes.
     */
    private static final Duration RECENT_END = Duration.ofMinutes(20);

    /**
     * How recently a block must start to count as recent. A block of imported traces also ends now,
     * but is soon in a day file.
     */
    private static final Duration RECENT_START = Duration.ofHours(2);

    private final BlockStore blocks;
    private final ObjectStore objects;
    private final IndexCache cache;
    private final CatalogCache catalogs;
    private final List<IndexPart> parts;
    private final RateLimitedLogger warnings = new RateLimitedLogger(IndexStore.class);

    private record Probe(Optional<IndexEntry> found) implements Cacheable {
        @Override
        public long memoryBytes() {
            return 0;
        }
    }

    /**
     * The indexes of some blocks.
     *
     * @param cacheBytes for catalogs, heads and decoded pages
     * @param extraParts the parts that other modules add to each file that this store writes
     */
    public IndexStore(BlockStore blocks, long cacheBytes, List<IndexPart> extraParts) {
        this(blocks, IndexParts.with(extraParts), cacheBytes);
    }

    private IndexStore(BlockStore blocks, List<IndexPart> parts, long cacheBytes) {
        this.blocks = blocks;
        this.parts = parts;
        this.objects = blocks.objects();
        this.cache = new IndexCache(cacheBytes);
        this.catalogs = new CatalogCache(objects, cache, System::nanoTime);
    }

    /**
     * The index of a local block, for one job or query. It has a small cache of its own: the file
     * is quick to read again, and may be deleted at any time.
     */
    public static IndexStore of(BlockPart local) {
        return new IndexStore(local.store(), 256 << 10, List.of());
    }

    /** Writes the indexes of blocks that get no index jobs, so without rollups. */
    public static IndexStore forJobs(BlockStore blocks, List<IndexPart> extraParts) {
        return new IndexStore(blocks, IndexParts.forScans(IndexParts.with(extraParts)), 0);
    }

    /** The blocks that are indexed. */
    public BlockStore blocks() {
        return blocks;
    }

    /** Sets the bytes that the cache may take now, and evicts what exceeds them. */
    public void resizeCache(long maxBytes) {
        cache.resize(maxBytes);
    }

    /** Measures the cache, with the role {@code index}. */
    public void bindMetrics(MeterRegistry registry) {
        cache.bindMetrics(registry);
    }

    /** The day whose file a block belongs in: the UTC day of its end. */
    public static LocalDate dayOf(BlockMeta meta) {
        return LocalDate.ofInstant(meta.endTime(), ZoneOffset.UTC);
    }

    static String blockKey(String tenant, UUID block) {
        return tenant + '/' + block + '/' + BLOCK_INDEX;
    }

    static String folder(String tenant) {
        return FOLDER + tenant + '/';
    }

    // ---- writing ----

    /**
     * Returns whether a block's writer also builds its index. That is so if the block is large
     * enough, or if a wrong clock has stretched its time range over days, so that queries of all
     * these days would scan it.
     */
    public static boolean isIndexedEarly(BlockMeta meta) {
        return meta.size() >= LEAST_EARLY_BYTES
                || (meta.compactionLevel() == 0
                        && Duration.between(meta.startTime(), meta.endTime()).toDays() > 0);
    }

    /**
     * Indexes a block before its meta is published, if it {@link #isIndexedEarly}. A failure is
     * only logged: the block is then scanned until it is merged, or a backend-worker indexes it.
     */
    public void indexNewBlock(BlockMeta meta, long memoryBytes) {
        indexNewBlock(meta, Optional::empty, memoryBytes, Thread.currentThread()::isInterrupted);
    }

    /** Indexes a new block if it is large enough, and only then asks for its trace copies. */
    public void indexNewBlock(
            BlockMeta meta,
            Supplier<Optional<TraceCopiesPart>> copyFiles,
            long memoryBytes,
            BooleanSupplier cancelled) {
        try {
            if (isIndexedEarly(meta)) {
                writeBlockIndex(meta, copyFiles.get(), memoryBytes, cancelled);
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            if (!Thread.currentThread().isInterrupted()) {
                warnings.warn(
                        "new block",
                        "Cannot index block {} of tenant {}, queries will scan it: {}",
                        meta.blockId(),
                        meta.tenantId(),
                        e.toString());
            }
        }
    }

    /**
     * Makes and stores the index of a finished block, whose meta need not be published yet.
     *
     * @param memoryBytes heap that this may take, beside the columns of one row group
     * @throws IOException if the block cannot be read or the index cannot be stored
     */
    public IndexEntry writeBlockIndex(BlockMeta meta, long memoryBytes, BooleanSupplier cancelled)
            throws IOException {
        return writeBlockIndex(meta, Optional.empty(), memoryBytes, cancelled);
    }

    /** Makes and stores the index of a finished block, possibly with trace copies. */
    public IndexEntry writeBlockIndex(
            BlockMeta meta,
            Optional<TraceCopiesPart> copyFiles,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        String key = blockKey(meta.tenantId(), meta.blockId());
        try (SpooledBlockSource source =
                        new SpooledBlockSource(blocks.source(meta), () -> check(cancelled));
                ObjectOutput out = objects.create(key)) {
            // A cache of its own, so that indexing does not evict what queries need.
            long cacheBytes = Math.min(memoryBytes / 4, ROW_GROUP_CACHE_BYTES);
            BlockReader block = BlockReader.open(meta, source, new ColumnCache(cacheBytes));
            long size =
                    IndexParts.writeBlock(
                            block, parts, copyFiles, out, memoryBytes * 3 / 4, cancelled);
            commit(out, cancelled);
            cache.forget(Set.of(key));
            return new IndexEntry(key, size, List.of(meta.blockId()));
        }
    }

    /**
     * Merges the indexes of blocks into a new day file. The result names the blocks that are in it.
     * Left out are those without a usable index, and the last ones if the memory does not suffice.
     * A block's index that proves to be damaged, stale or of an earlier version is deleted, so that
     * it is made again.
     *
     * @throws IOException if the store fails
     */
    public IndexEntry writeDayFile(
            TenantId tenant,
            LocalDate day,
            List<BlockMeta> members,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        OptionalDouble share =
                members.stream().anyMatch(meta -> meta.size() >= LARGE_BYTES)
                        ? OptionalDouble.of(GROUP_SHARE)
                        : OptionalDouble.empty();
        return writeDayFile(tenant, day, members, share, memoryBytes, cancelled);
    }

    /**
     * Writes a day file whose kind does not depend on the sizes of its blocks.
     *
     * @param groupShare for a group, the size to keep to, as a share of its blocks and their
     *     indexes
     */
    public IndexEntry writeDayFile(
            TenantId tenant,
            LocalDate day,
            List<BlockMeta> members,
            OptionalDouble groupShare,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        List<IndexFile> files = openForMerge(members, memoryBytes / 2);
        String key = folder(tenant.value()) + day + '-' + UUID.randomUUID() + DAY_SUFFIX;
        while (true) {
            try (ObjectOutput out = objects.create(key)) {
                long size =
                        IndexParts.writeDay(
                                files, parts, groupShare, out, memoryBytes / 2, cancelled);
                commit(out, cancelled);
                return new IndexEntry(
                        key,
                        size,
                        files.stream().map(file -> file.members().getFirst().block()).toList());
            } catch (DamagedIndexException e) {
                IndexFile failed =
                        files.stream()
                                .filter(file -> file.key().equals(e.key()))
                                .findFirst()
                                .orElseThrow(() -> e);
                files.remove(failed);
                if (!isReplaced(failed)) {
                    discard(e);
                }
            }
        }
    }

    /** The last check keeps a file from appearing after a redaction has revoked its job. */
    private static void commit(ObjectOutput out, BooleanSupplier cancelled) throws IOException {
        check(cancelled);
        out.commit();
    }

    private static void check(BooleanSupplier cancelled) {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("indexing was cancelled");
        }
    }

    private List<IndexFile> openForMerge(List<BlockMeta> members, long memoryBytes)
            throws IOException {
        List<IndexFile> files = new ArrayList<>();
        long bytes = 0;
        int rowGroups = 0;
        for (int from = 0; from < members.size(); from += CONCURRENT_READS) {
            List<BlockMeta> some =
                    members.subList(from, Math.min(members.size(), from + CONCURRENT_READS));
            Map<UUID, IndexFile> opened = new ConcurrentHashMap<>();
            Concurrently.forEach(some, CONCURRENT_READS, meta -> openForMerge(meta, opened));
            for (BlockMeta meta : some) {
                IndexFile file = opened.get(meta.blockId());
                if (file != null) {
                    bytes += file.memoryBytes();
                    rowGroups += file.rowGroups();
                    if (bytes > memoryBytes || rowGroups > IndexFile.MAX_ROW_GROUPS) {
                        return files;
                    }
                    files.add(file);
                }
            }
        }
        return files;
    }

    private void openForMerge(BlockMeta meta, Map<UUID, IndexFile> opened) throws IOException {
        String key = blockKey(meta.tenantId(), meta.blockId());
        try {
            IndexFile file = open(key, objects.open(key), IndexFile.TAIL_BYTES);
            if (file.members().size() != 1 || file.memberOf(meta) < 0) {
                throw new DamagedIndexException(key, "it does not match its block");
            }
            if (file.isOutdated()) {
                objects.purge(key);
                cache.forget(Set.of(key));
            } else {
                opened.put(meta.blockId(), file);
            }
        } catch (NoSuchObjectException | IndexVersionException e) {
            log.debug("block {} is left out of its day file: {}", meta.blockId(), e.getMessage());
            if (e instanceof IndexVersionException version && version.isEarlier()) {
                objects.purge(key);
            }
        } catch (DamagedIndexException e) {
            discard(e);
        }
    }

    private void discard(DamagedIndexException damage) throws IOException {
        log.warn("{}; deleting it so that it is rebuilt", damage.getMessage());
        objects.purge(damage.key());
        cache.forget(Set.of(damage.key()));
    }

    /** Deletes a file permanently; does nothing if it is already gone. */
    public void delete(IndexEntry entry) throws IOException {
        objects.purge(entry.key());
        cache.forget(Set.of(entry.key()));
    }

    // ---- which files there are ----

    /** Whether the data file beside the index of a block is stored, published or not. */
    public boolean hasData(IndexEntry index) throws IOException {
        return blocks.has(index.tenant(), index.blocks().getFirst(), BlockStore.DATA);
    }

    /** The tenants that have a catalog or day files. */
    public List<TenantId> tenants() throws IOException {
        List<TenantId> tenants = new ArrayList<>();
        for (String folder : objects.listFolders(FOLDER)) {
            try {
                tenants.add(new TenantId(ObjectKeys.check(folder)));
            } catch (IllegalArgumentException notATenant) {
                log.debug("skipping {}{}: not a valid tenant name", FOLDER, folder);
            }
        }
        return tenants;
    }

    /**
     * The files that a tenant has now, by two listings and the heads of day files and of the
     * indexes of blocks of 1 MiB or more that are in no group. A day file that is damaged, cut or
     * of another version is listed without blocks.
     */
    public IndexCatalog survey(TenantId tenant) throws IOException {
        Map<UUID, IndexEntry> ofBlocks = new ConcurrentHashMap<>();
        Set<UUID> large = new HashSet<>();
        objects.forEach(
                tenant.value() + '/',
                object -> {
                    if (object.key().endsWith('/' + BLOCK_INDEX)) {
                        BlockStore.blockOf(object.key())
                                .ifPresent(block ->
                                        ofBlocks.put(
                                                block,
                                                new IndexEntry(
                                                        object.key(),
                                                        object.size(),
                                                        List.of(block))));
                    } else if (object.size() >= LEAST_EARLY_BYTES) {
                        BlockStore.blockOf(object.key()).ifPresent(large::add);
                    }
                });
        Set<IndexEntry> entries = ConcurrentHashMap.newKeySet();
        Set<UUID> grouped = ConcurrentHashMap.newKeySet();
        Concurrently.forEach(
                objects.list(folder(tenant.value())).stream()
                        .filter(object -> DAY_KEY.matcher(object.key()).matches())
                        .toList(),
                CONCURRENT_READS,
                object -> survey(object, entries, grouped));
        large.retainAll(ofBlocks.keySet());
        // A group is made only from indexes that were checked, by a release that is current.
        large.removeAll(grouped);
        Concurrently.forEach(
                large,
                CONCURRENT_READS,
                block -> ofBlocks.put(block, checked(ofBlocks.get(block))));
        entries.addAll(ofBlocks.values());
        return IndexCatalog.of(entries);
    }

    private IndexEntry checked(IndexEntry index) {
        try {
            return new IndexEntry(
                    index.key(),
                    index.size(),
                    index.blocks(),
                    !IndexParts.areCurrentIn(open(index), parts));
        } catch (IndexVersionException e) {
            return new IndexEntry(index.key(), index.size(), index.blocks(), e.isEarlier());
        } catch (IOException e) {
            log.debug(
                    "cannot check index {}, will retry at the next catalog refresh: {}",
                    index.key(),
                    e.getMessage());
            return index;
        }
    }

    private void survey(ObjectInfo object, Set<IndexEntry> found, Set<UUID> grouped)
            throws IOException {
        IndexEntry unread = new IndexEntry(object.key(), object.size(), List.of());
        try {
            IndexFile file = open(unread);
            List<UUID> members = file.members().stream().map(Member::block).toList();
            found.add(
                    file.isOutdated()
                            ? unread
                            : new IndexEntry(object.key(), object.size(), members));
            if (RollupPart.isSummedIn(file) && !file.isOutdated()) {
                grouped.addAll(members);
            }
        } catch (NoSuchObjectException e) {
            log.debug("{} was deleted while it was listed", object.key());
        } catch (DamagedIndexException | IndexVersionException e) {
            warnings.warn(object.key(), "{}", e.getMessage());
            found.add(unread);
        }
    }

    /** Stores a tenant's catalog for all query-frontends; deletes it if it is empty. */
    public void publish(TenantId tenant, IndexCatalog catalog) throws IOException {
        String key = folder(tenant.value()) + CATALOG;
        if (catalog.entries().isEmpty()) {
            objects.delete(key);
        } else {
            objects.put(key, catalog.encode());
        }
        catalogs.invalidate(key);
    }

    /**
     * The published catalog of a tenant; empty if there is none. It is at most 15 seconds old,
     * unless the store hangs or fails. Only a call without a previous catalog waits for as long as
     * the store takes.
     */
    public IndexCatalog catalog(TenantId tenant) {
        return catalogs.get(tenant.value(), folder(tenant.value()) + CATALOG, true);
    }

    /**
     * Reads the published catalog of a tenant now; empty if there is none.
     *
     * @throws IOException if it cannot be read or is damaged
     */
    public IndexCatalog readCatalog(TenantId tenant) throws IOException {
        return catalogs.read(tenant.value(), folder(tenant.value()) + CATALOG);
    }

    /** Returns the {@link #catalog}, or an empty one instead of waiting for a hanging store. */
    public IndexCatalog catalogIfPrompt(TenantId tenant) {
        return catalogs.get(tenant.value(), folder(tenant.value()) + CATALOG, false);
    }

    /**
     * Drops what is cached of files that were made from other blocks than these. Catalogs stay,
     * since they hold no values of spans.
     */
    public void retainCached(BiPredicate<TenantId, UUID> live) {
        cache.retain(
                file -> {
                    TenantId tenant = new IndexEntry(file.key(), 0, List.of()).tenant();
                    return file.members().stream().allMatch(m -> live.test(tenant, m.block()));
                },
                key -> key.endsWith('/' + CATALOG));
    }

    // ---- reading ----

    /**
     * Whether a block's index is better found with {@link #earlyIndex} than in the catalog, whose
     * size grows with the tenant's history.
     */
    public static boolean isRecent(BlockMeta meta) {
        Instant now = Instant.now();
        return isIndexedEarly(meta)
                && meta.endTime().isAfter(now.minus(RECENT_END))
                && meta.startTime().isAfter(now.minus(RECENT_START));
    }

    /**
     * The index that came with a block, which the catalog may not name yet. The store is asked
     * once, since that index is stored before the block is published.
     */
    public Optional<IndexEntry> earlyIndex(BlockMeta meta) throws IOException {
        if (!isIndexedEarly(meta)) {
            return Optional.empty();
        }
        return cache.get(
                        blockKey(meta.tenantId(), meta.blockId()),
                        Probe.class,
                        Probe.class,
                        () -> new Probe(stat(meta)))
                .found;
    }

    private Optional<IndexEntry> stat(BlockMeta meta) throws IOException {
        String key = blockKey(meta.tenantId(), meta.blockId());
        try {
            return Optional.of(
                    new IndexEntry(key, objects.stat(key).size(), List.of(meta.blockId())));
        } catch (NoSuchObjectException e) {
            return Optional.empty();
        }
    }

    /** Like {@link #earlyIndex}, but checks in the store that it need not be made again. */
    public Optional<IndexEntry> verifiedEarlyIndex(BlockMeta meta) throws IOException {
        cache.forget(Set.of(blockKey(meta.tenantId(), meta.blockId())));
        Optional<IndexEntry> entry = earlyIndex(meta);
        if (entry.isEmpty()) {
            return entry;
        }
        try {
            IndexFile file = open(entry.get());
            return file.memberOf(meta) == 0 && IndexParts.areCurrentIn(file, parts)
                    ? entry
                    : Optional.empty();
        } catch (DamagedIndexException | IndexVersionException e) {
            return Optional.empty();
        }
    }

    /**
     * Opens a file. Its head is cached.
     *
     * @throws IOException if it is missing, damaged or of another version
     */
    public IndexFile open(IndexEntry entry) throws IOException {
        return cache.get(
                entry.key(),
                entry.size(),
                IndexFile.class,
                () -> open(entry.key(), objects.open(entry.key(), entry.size()), tailBytes(entry)));
    }

    /** About the heap that a file takes while it is open. */
    public static long openBytes(IndexEntry entry) {
        long tail = Math.min(entry.size(), tailBytes(entry));
        return entry.isDayFile()
                ? tail + tail / 2 + (long) MEMBER_BYTES * entry.blocks().size()
                : tail;
    }

    /**
     * Returns the length of a file's first read, which must include all that a lookup needs to
     * choose its page.
     */
    private static int tailBytes(IndexEntry entry) {
        return IndexFile.TAIL_BYTES
                + (entry.isDayFile() ? MEMBER_TAIL_BYTES * entry.blocks().size() : 0);
    }

    /**
     * Opens the file that has a key now. If it has been made again since the reader's size was
     * noted, its head is elsewhere, which is no damage.
     */
    private IndexFile open(String key, RangeReader reader, int tailBytes) throws IOException {
        try {
            IndexFile file = IndexFile.open(key, reader, cache, tailBytes);
            if (IndexParts.countLogRecordsIn(file)) {
                throw new IndexVersionException(key, "it counts log records as spans");
            }
            return NamingRulesVersion.withoutOutdatedParts(file);
        } catch (DamagedIndexException e) {
            RangeReader current = objects.open(key);
            if (current.size() == reader.size()) {
                throw e;
            }
            return open(key, current, tailBytes);
        }
    }

    /**
     * Drops what is cached of a file that could not be read: it may have been made again. A damaged
     * one is deleted, so that the scheduler misses it at its next listing.
     *
     * @return the failure to report. It is a {@link NoSuchObjectException} if the file only seemed
     *     damaged, because the pages of its successor were read
     */
    public IOException failed(IndexFile file, IOException failure) {
        cache.forget(Set.of(file.key()));
        if (failure instanceof DamagedIndexException damage) {
            try {
                if (isReplaced(file)) {
                    return new NoSuchObjectException(file.key(), damage);
                }
                discard(damage);
            } catch (IOException e) {
                warnings.warn(file.key(), "cannot delete {}: {}", file.key(), e.getMessage());
            }
        }
        return failure;
    }

    /** Whether an open file has been deleted since, or replaced by another intact one. */
    private boolean isReplaced(IndexFile file) throws IOException {
        try {
            return !open(file.key(), objects.open(file.key(), file.size()), IndexFile.TAIL_BYTES)
                    .hasHeadOf(file);
        } catch (NoSuchObjectException | IndexVersionException e) {
            return true;
        } catch (DamagedIndexException e) {
            return false;
        }
    }
}
