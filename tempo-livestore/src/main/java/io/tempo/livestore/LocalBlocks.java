package io.tempo.livestore;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumnChooser;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.files.FileFailure;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.DurableFiles;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The files of finished blocks: {@code blocks/<tenant>/<block>/} below the log, laid out as in
 * object storage, and beside a block's objects {@code flushed}, with the time at which it was
 * copied. A block that was let go has {@code meta.deleted.json} in place of its {@code meta.json}.
 */
final class LocalBlocks implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LocalBlocks.class);

    static final String FOLDER = "blocks";
    private final LiveStoreSettings settings;
    private final TenantPolicy policy;
    private final Path directory;
    private final Path damagedDirectory;
    private final BlockStore store;
    private final IndexStore indexes;

    /** Makes the store of the files below a directory. */
    interface ObjectStores {
        ObjectStore open(Path directory) throws IOException;
    }

    /**
     * @param columns for what is decoded of the blocks' files
     * @param indexes gives what writes the indexes of these blocks
     */
    LocalBlocks(
            LiveStoreSettings settings,
            TenantPolicy policy,
            ObjectStores stores,
            ColumnCache columns,
            Function<BlockStore, IndexStore> indexes)
            throws IOException {
        this.settings = settings;
        this.policy = policy;
        this.directory = settings.walPath().resolve(FOLDER);
        this.damagedDirectory = settings.walPath().resolve("damaged");
        long cacheBytes = settings.localCacheBytes();
        this.store = new BlockStore(stores.open(directory), cacheBytes, cacheBytes, columns);
        this.indexes = indexes.apply(store);
    }

    /** What a folder below a tenant's is. */
    enum State {
        FINISHED,
        UNFINISHED,
        LET_GO
    }

    /**
     * A folder that looks like a block.
     *
     * @param sizes of its files in bytes, by name
     */
    record Found(UUID blockId, State state, Instant finishedAt, Instant flushedAt, Map<String, Long> sizes) {}

    // ---- writing ----

    /**
     * Writes a block, durably.
     *
     * @param choice which attributes get columns of their own, if that is not configured
     * @throws IOException if it cannot be written; nothing of it is left then, as far as possible
     */
    LocalBlock write(
            TenantId tenant,
            Segment segment,
            DedicatedColumnChooser choice,
            boolean indexed,
            Instant now)
            throws IOException {
        Content content =
                block -> {
                    block.add(SortedTraces.of(segment.columns()));
                    if (segment.hasPossibleDuplicates) {
                        block.notePossibleDuplicates();
                    }
                };
        return write(tenant, spec(settings, policy, tenant, segment, choice), segment.log, content, indexed, now);
    }

    /** Adds the traces of a block. */
    interface Content {
        void addTo(BlockWriter block) throws IOException;
    }

    /** Likewise, for traces that need not be in memory all at once. */
    LocalBlock write(TenantId tenant, BlockSpec spec, SegmentLog log, Content content, boolean indexed, Instant now)
            throws IOException {
        try (BlockWriter block = store.create(spec)) {
            content.addTo(block);
            BlockMeta meta = block.finish();
            if (indexed) {
                index(meta);
            }
            block.publish();
            LocalBlock written = new LocalBlock(store, meta, now, log);
            written.lacksIndex = !indexed && IndexStore.isIndexedEarly(meta);
            return written;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            try {
                delete(tenant, spec.blockId());
            } catch (IOException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
    }

    /** Writes the index of a block; a failure is only logged. */
    void index(BlockMeta meta) {
        indexes.indexNewBlock(meta, settings.maxHeadMemoryBytes() / 2);
    }

    /** Describes the block of a segment. */
    static BlockSpec spec(
            LiveStoreSettings settings,
            TenantPolicy policy,
            TenantId tenant,
            Segment segment,
            DedicatedColumnChooser choice) {
        List<DedicatedColumn> configured = policy.dedicatedColumns(tenant);
        List<DedicatedColumn> dedicated =
                configured.isEmpty()
                        ? choice.of(settings.blockVersion(), segment.columns())
                        : configured;
        return new BlockSpec(
                        segment.blockId,
                        tenant.value(),
                        settings.blockVersion(),
                        dedicated,
                        settings.bloomFalsePositive(),
                        settings.bloomShardBytes(),
                        settings.rowGroupBytes(),
                        0,
                        null,
                        null)
                .withArrivals(
                        Instant.ofEpochMilli(segment.firstArrivalMillis()),
                        Instant.ofEpochMilli(segment.lastArrivalMillis()),
                        settings.timeRangeSlack());
    }

    /** Where a block's files are. */
    Path folder(TenantId tenant, UUID block) {
        return directory.resolve(tenant.value()).resolve(block.toString());
    }

    /** Notes that a block was copied. */
    void markFlushed(TenantId tenant, UUID block, Instant when) throws IOException {
        store.objects()
                .put(
                        BlockStore.key(tenant, block, BlockFiles.FLUSHED),
                        when.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Notes that a block was let go, so that it is not found again after a restart. */
    void markLetGo(TenantId tenant, UUID block) throws IOException {
        try {
            store.objects()
                    .rename(
                            BlockStore.key(tenant, block, BlockStore.META),
                            BlockStore.key(tenant, block, BlockFiles.DELETED_META));
        } catch (NoSuchObjectException alreadyDone) {
            return;
        }
    }

    /** Whether a block's files are certainly missing. */
    boolean isGone(LocalBlock block) {
        try {
            return !store.has(new TenantId(block.meta().tenantId()), block.blockId(), BlockStore.DATA);
        } catch (IOException e) {
            return false;
        }
    }

    /** Releases the blocks whose files were deleted, which could be neither read nor copied. */
    void releaseGone(LiveTenant tenant, Instant now) {
        for (LocalBlock block : tenant.blocks().all()) {
            if (isGone(block)) {
                tenant.blocks().letGo(block, now);
                if (!tenant.blocks().isCopied(block)) {
                    LOG.error(
                            "{} was deleted before it was stored: {} traces are lost",
                            folder(tenant.id(), block.blockId()),
                            block.meta().totalObjects());
                }
            }
        }
    }

    /** Deletes a block's files. */
    void delete(TenantId tenant, UUID block) throws IOException {
        store.delete(tenant, block);
    }

    /** Deletes the files of a tenant's blocks that were let go until a time, and that nobody looks at. */
    void reclaim(LiveTenant tenant, Instant releasedUntil, Instant now) {
        try {
            deleteUnused(tenant, releasedUntil, now);
        } catch (IOException e) {
            LOG.warn("Cannot delete a local block, will retry: {}", FileFailure.describe(e));
        }
    }

    /** As {@link #reclaim}, but throws the last failure. */
    void deleteUnused(LiveTenant tenant, Instant releasedUntil, Instant now) throws IOException {
        IOException failure = null;
        for (LocalBlock block : tenant.blocks().takeReclaimable(releasedUntil)) {
            try {
                delete(tenant.id(), block.blockId());
            } catch (IOException e) {
                tenant.blocks().addUnwanted(block, now);
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** The folder of a tenant's block that was released or set aside, and still exists. */
    Optional<Path> leftover(TenantId tenant) throws IOException {
        for (Found block : find(tenant)) {
            if (block.state() == State.LET_GO) {
                return Optional.of(folder(tenant, block.blockId()));
            }
        }
        Path damaged = damagedDirectory.resolve(tenant.value());
        if (!Files.isDirectory(damaged)) {
            return Optional.empty();
        }
        try (Stream<Path> folders = Files.list(damaged)) {
            return folders.sorted().findFirst();
        }
    }

    /** Puts a damaged block out of the way; gives where. */
    Path setAside(TenantId tenant, UUID block) throws IOException {
        store.forget(tenant, block);
        Path target = damagedDirectory.resolve(tenant.value()).resolve(block.toString());
        DurableFiles.createDirectories(target.getParent());
        Files.move(folder(tenant, block), target);
        return target;
    }

    // ---- at start ----

    List<TenantId> tenants() throws IOException {
        return store.tenants();
    }

    /** Whatever there is of a tenant's blocks. */
    List<Found> find(TenantId tenant) throws IOException {
        List<Found> found = new ArrayList<>();
        String prefix = tenant.value() + '/';
        for (String folder : store.objects().listFolders(prefix)) {
            UUID id;
            try {
                id = UUID.fromString(folder);
            } catch (IllegalArgumentException notABlock) {
                continue;
            }
            found.add(found(id, store.files(tenant, id)));
        }
        return found;
    }

    private static Found found(UUID id, List<ObjectInfo> objects) {
        Map<String, Long> sizes = new HashMap<>();
        Instant finished = null;
        Instant flushed = null;
        for (ObjectInfo object : objects) {
            String name = BlockFiles.name(object.key());
            sizes.put(name, object.size());
            if (name.equals(BlockStore.META)) {
                finished = object.modified();
            } else if (name.equals(BlockFiles.FLUSHED)) {
                flushed = object.modified();
            }
        }
        State state = finished == null ? State.UNFINISHED : State.FINISHED;
        if (sizes.containsKey(BlockFiles.DELETED_META)) {
            state = State.LET_GO;
        }
        return new Found(id, state, finished, flushed, sizes);
    }

    /**
     * Opens a block that was found, and checks that all its objects are there. Parsing a footer is
     * expensive, so that is left to the first query if the block was copied, has no log to be
     * rebuilt from, and its file has the right size.
     *
     * @throws IOException saying what is wrong with it
     */
    LocalBlock open(TenantId tenant, Found found, boolean hasLog) throws IOException {
        BlockMeta meta = store.meta(tenant, found.blockId());
        long size = found.sizes().getOrDefault(BlockStore.DATA, -1L);
        if (hasLog || found.flushedAt() == null || size != meta.size()) {
            store.open(meta); // checks the footer
        }
        for (int shard = 0; shard < meta.bloomShardCount(); shard++) {
            String name = BlockStore.BLOOM_PREFIX + shard;
            if (found.sizes().getOrDefault(name, 0L) == 0) {
                throw new IOException("block " + meta.blockId() + ": " + name + " is missing or empty");
            }
        }
        LocalBlock block = new LocalBlock(store, meta, found.finishedAt());
        block.copiedAt = found.flushedAt();
        return block;
    }

    @Override
    public void close() {
        store.close();
    }
}
