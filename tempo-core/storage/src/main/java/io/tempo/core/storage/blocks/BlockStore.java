package io.tempo.core.storage.blocks;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSink;
import io.tempo.core.block.BlockSource;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.BloomFilter;
import io.tempo.core.block.BloomShard;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ParquetException;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.RangeReader;
import io.tempo.core.storage.ForbiddenObjectException;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectKeys;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.pins.PinStore;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Reads and writes the blocks in an object store, in Tempo's layout {@code
 * <tenant>/<block>/<object>}. A block exists once its {@code meta.json} does, which is written
 * last. After other blocks have replaced it, that object is called {@code meta.compacted.json}.
 *
 * <p>Block readers, Bloom filters and decoded data are cached, each within a size limit.
 * Thread-safe.
 */
public final class BlockStore implements AutoCloseable {

    public static final String META = BlockSink.META_OBJECT_NAME;
    public static final String COMPACTED_META = "meta.compacted.json";

    /**
     * A copy of the metadata, written after {@link #META} and never renamed, since a program that
     * copies the store can miss a file that is renamed meanwhile. It is not part of Tempo's format.
     */
    public static final String META_COPY = "meta.copy.json";

    /**
     * The file in a compacted block with the ID of the block that has its spans. It is not part of
     * Tempo's format.
     */
    public static final String SUCCESSOR = "successor";

    /**
     * An empty file in a block that the scheduler has restored. It is not part of Tempo's format.
     */
    public static final String RESTORED = "restored";

    public static final String DATA = BlockSource.DATA_OBJECT_NAME;
    public static final String INDEX = "index";
    public static final String BLOOM_PREFIX = "bloom-";

    /** The first shard of the Bloom filter, which every finished block has. */
    static final String FIRST_BLOOM = BLOOM_PREFIX + 0;
    public static final String NO_COMPACT_FLAG = "nocompact.flg";

    /**
     * The index that lets queries skip a block, or be answered without scanning it. It is not part
     * of Tempo's format.
     */
    public static final String SPAN_INDEX = "spans.idx";

    static final String TENANT_INDEX_PROTOBUF = "index.pb.zst";
    static final String TENANT_INDEX_JSON = "index.json.gz";
    static final String TENANT_INDEX_V2 = "index.v2.zst";

    private static final int READER_OVERHEAD_BYTES = 1024;

    private static final int SHARD_OVERHEAD_BYTES = 256;

    private final ObjectStore objects;
    private final PinStore pins;
    private final ColumnCache columns;
    private final SharedReads<BlockKey, BlockReader> readers;
    private final SharedReads<ShardKey, BloomShard> blooms;
    private final List<Consumer<BiPredicate<TenantId, UUID>>> otherCaches =
            new CopyOnWriteArrayList<>();

    /** Identifies a block by its tenant and ID. */
    private record BlockKey(String tenant, UUID block) {}

    private record ShardKey(BlockKey block, int shard) {}

    /**
     * The ids of a tenant's blocks.
     *
     * @param live the blocks that have a {@code meta.json}
     * @param compacted the blocks with a {@code meta.compacted.json}, and when it was written; a
     *     block that is being marked may be in both sets
     */
    public record BlockIds(Set<UUID> live, Map<UUID, Instant> compacted) {}

    /**
     * @param objects the store that holds the blocks; it is closed with this object
     * @param readerCacheBytes the size of the cache for Parquet footers
     * @param bloomCacheBytes the size of the cache for Bloom filters
     * @param columns the cache for decoded data; other stores may share it
     */
    public BlockStore(
            ObjectStore objects, long readerCacheBytes, long bloomCacheBytes, ColumnCache columns) {
        this.objects = objects;
        this.pins = new PinStore(objects);
        this.columns = columns;
        this.readers =
                new SharedReads<>(
                        readerCacheBytes,
                        reader -> weight(reader.memoryBytes() + READER_OVERHEAD_BYTES));
        this.blooms =
                new SharedReads<>(
                        bloomCacheBytes,
                        shard -> weight(shard.memoryBytes() + SHARD_OVERHEAD_BYTES));
    }

    /** The pinned traces in the same store, which a {@link BlockListPoller} polls as well. */
    public PinStore pins() {
        return pins;
    }

    private static int weight(long bytes) {
        return (int) Math.min(Integer.MAX_VALUE, bytes);
    }

    /** Returns the cache for decoded data of the blocks' files. */
    public ColumnCache columns() {
        return columns;
    }

    /** Sets the size of the footer cache, and evicts what exceeds it. */
    public void resizeReaderCache(long maxBytes) {
        readers.resize(maxBytes);
    }

    /** Resizes the cache of Bloom filters, like {@link #resizeReaderCache}. */
    public void resizeBloomCache(long maxBytes) {
        blooms.resize(maxBytes);
    }

    /** Registers the metrics of the store's caches, including the column cache. */
    public void bindMetrics(MeterRegistry registry) {
        CacheMetrics metrics = new CacheMetrics(registry);
        readers.bind(metrics, "parquet-footer");
        blooms.bind(metrics, "bloom");
        metrics.bind(columns);
    }

    /** Returns the object store that holds the blocks. */
    public ObjectStore objects() {
        return objects;
    }

    // ---- listing ----

    /** The top-level folders with a valid tenant name, which may include those of other programs. */
    public List<TenantId> tenants() throws IOException {
        return tenantsAmong(objects.listFolders(""));
    }

    static List<TenantId> tenantsAmong(List<String> folders) {
        List<TenantId> tenants = new ArrayList<>();
        for (String folder : folders) {
            try {
                tenants.add(new TenantId(ObjectKeys.check(folder)));
            } catch (IllegalArgumentException notATenant) {
                continue;
            }
        }
        return tenants;
    }

    /** The blocks of a tenant, by one listing, without the folders of other programs. */
    public BlockIds list(TenantId tenant) throws IOException {
        TenantListing listing = TenantListing.of(objects, tenant);
        BlockIds ids = listing.ids();
        for (UUID id : listing.havingWithout(META, FIRST_BLOOM)) {
            if (hasForeignMeta(tenant, id)) {
                ids.live().remove(id);
            }
        }
        return ids;
    }

    /** Whether a folder has another program's {@code meta.json}, which is a common name. */
    boolean hasForeignMeta(TenantId tenant, UUID folder) throws IOException {
        try {
            return BlockMetaJson.isOtherDocument(objects.get(key(tenant, folder, META)))
                    && !has(tenant, folder, FIRST_BLOOM);
        } catch (NoSuchObjectException | ForbiddenObjectException unknown) {
            return false;
        }
    }

    /**
     * Returns the remains of unfinished or partly deleted blocks: folders without valid metadata,
     * in which nothing was written since a given time. Without metadata, a folder counts only if it
     * has nothing but {@link BlockFiles}.
     */
    public Set<UUID> remains(TenantId tenant, Instant since) throws IOException {
        TenantListing listing = TenantListing.of(objects, tenant);
        StrandedBlocks stranded = new StrandedBlocks(listing);
        Set<UUID> emptied = stranded.emptied(this, tenant);
        Set<UUID> folders = listing.unchangedSince(since);
        folders.removeIf(
                id ->
                        (listing.has(id, META) ? !emptied.contains(id) : listing.hasForeignFiles(id))
                                || listing.has(id, COMPACTED_META)
                                || stranded.withoutMeta().contains(id));
        return folders;
    }

    /**
     * Whether a folder has another program's {@code data.parquet}, which is a common name. A file
     * that is cut off counts as a block's, since Tempo writes local files in place.
     */
    public boolean hasForeignData(TenantId tenant, UUID folder) throws IOException {
        try {
            RangeReader file = objects.open(key(tenant, folder, DATA));
            // A complete file ends with PAR1, or with PARE if it is encrypted.
            return file.size() > 8
                    && file.read(file.size() - 4, 3).equals(StandardCharsets.US_ASCII.encode("PAR"))
                    && ParquetFile.open(file, 0).schema().leaves().stream()
                            .noneMatch(leaf -> leaf.path().equals("RootServiceName"));
        } catch (NoSuchObjectException none) {
            return false;
        } catch (ParquetException unsupported) {
            return true;
        }
    }

    /** The {@link BlockFiles} in the folder of a block, without any other objects. */
    public List<ObjectInfo> files(TenantId tenant, UUID block) throws IOException {
        return objects.list(key(tenant, block, "")).stream()
                .filter(object -> BlockFiles.isKey(object.key()))
                .toList();
    }
    /** Parses a folder's name as a block ID; null if it is not one. */
    static UUID uuid(String folder) {
        if (folder.length() != 36) {
            return null;
        }
        try {
            UUID id = UUID.fromString(folder);
            return id.toString().equals(folder) ? id : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * The meta of a live block.
     *
     * @throws NoSuchObjectException if the block is not live
     * @throws DamagedBlockException if the object is not valid metadata, or is that of another
     *     block
     */
    public BlockMeta meta(TenantId tenant, UUID block) throws IOException {
        return meta(tenant, block, META);
    }

    /**
     * The meta of a block that was marked as compacted.
     *
     * @throws IOException as {@link #meta(TenantId, UUID)}
     */
    public BlockMeta compactedMeta(TenantId tenant, UUID block) throws IOException {
        return meta(tenant, block, COMPACTED_META);
    }

    /**
     * The block that a compacted one was merged into; empty if it names none.
     *
     * @throws DamagedBlockException if the object has no block id
     */
    public Optional<UUID> successor(TenantId tenant, UUID block) throws IOException {
        String key = key(tenant, block, SUCCESSOR);
        try {
            return Optional.of(
                    UUID.fromString(new String(objects.get(key), StandardCharsets.US_ASCII)));
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            throw new DamagedBlockException(key + " is damaged: expected a block id; delete it", e);
        }
    }

    /** Whether a block is live or compacted. */
    public boolean hasMeta(TenantId tenant, UUID block) throws IOException {
        return has(tenant, block, META) || has(tenant, block, COMPACTED_META);
    }

    BlockMeta meta(TenantId tenant, UUID block, String name) throws IOException {
        String key = key(tenant, block, name);
        byte[] json = objects.get(key);
        BlockMeta meta;
        try {
            meta = BlockMetaJson.read(json, key);
        } catch (IOException e) {
            throw new DamagedBlockException(e.getMessage(), e);
        }
        if (!meta.blockId().equals(block) || !meta.tenantId().equals(tenant.value())) {
            throw new DamagedBlockException(
                    key + " belongs to block " + meta.tenantId() + "/" + meta.blockId());
        }
        return meta;
    }

    // ---- reading ----

    /**
     * Returns a block's reader, which is cached so that the next query need not read the footer
     * again.
     *
     * @throws IOException naming the block, if it cannot be read or is damaged
     */
    public BlockReader open(BlockMeta meta) throws IOException {
        BlockKey key = new BlockKey(meta.tenantId(), meta.blockId());
        BlockReader known = readers.find(key);
        if (known != null && !known.meta().identity().equals(meta.identity())) {
            forget(new TenantId(meta.tenantId()), meta.blockId()); // another process rewrote it
        }
        return readers.get(key, () -> BlockReader.open(meta, source(meta), columns));
    }

    /**
     * Checks a block's cached Bloom filter for a trace, without reading the block's data file.
     *
     * @throws IOException naming the block and the object, if it cannot be read or is damaged
     */
    public boolean mayContain(BlockMeta meta, TraceId id) throws IOException {
        int shard = BloomFilter.shardFor(id, meta.bloomShards());
        BlockKey block = new BlockKey(meta.tenantId(), meta.blockId());
        return bloom(new ShardKey(block, shard), meta.bloomChecksums()).mayContain(id);
    }

    private BloomShard bloom(ShardKey key, List<Integer> checksums) throws IOException {
        return blooms.get(key, () -> readBloom(key, checksums));
    }

    private BloomShard readBloom(ShardKey key, List<Integer> checksums) throws IOException {
        String object =
                key.block.tenant + '/' + key.block.block + '/' + BloomFilter.objectName(key.shard);
        byte[] bytes = objects.get(object);
        BloomShard shard = BloomShard.read(bytes, object);
        if (key.shard < checksums.size()
                && checksums.get(key.shard) != BloomShard.checksum(bytes)) {
            throw new DamagedBlockException(
                    object + " is damaged: its checksum differs from the meta's");
        }
        return shard;
    }

    /** The objects of a block; its bloom filter is kept in memory. */
    public BlockSource source(BlockMeta meta) {
        return new Source(meta);
    }

    /** Evicts a block from the caches, because it was deleted or written again. */
    public void forget(TenantId tenant, UUID block) {
        BlockKey key = new BlockKey(tenant.value(), block);
        readers.forget(key);
        blooms.forget(shard -> shard.block.equals(key));
    }

    /**
     * Evicts the cached data of all blocks that are not {@code live}, since it may contain deleted
     * spans.
     */
    public void retainCached(BiPredicate<TenantId, UUID> live) {
        readers.forget(key -> !live.test(new TenantId(key.tenant), key.block));
        blooms.forget(key -> !live.test(new TenantId(key.block.tenant), key.block.block));
        columns.dropClosed();
        otherCaches.forEach(cache -> cache.accept(live));
    }

    /**
     * Evicts cached blocks like {@link #retainCached(BiPredicate)}, in a process without a block
     * list. It reads the tenant index of each tenant with cached data; if that fails, all of the
     * tenant's data is evicted.
     */
    public void retainCached() {
        Map<TenantId, TenantBlocks> lists = new HashMap<>();
        retainCached((tenant, block) -> lists.computeIfAbsent(tenant, this::listed).isLive(block));
    }

    private TenantBlocks listed(TenantId tenant) {
        try {
            return readIndex(tenant).blocks();
        } catch (IOException e) {
            return TenantBlocks.NONE;
        }
    }

    /** Registers another cache that {@link #retainCached(BiPredicate)} evicts from. */
    public void onRetain(Consumer<BiPredicate<TenantId, UUID>> cache) {
        otherCaches.add(cache);
    }

    private final class Source implements BlockSource, ColumnCache.Owner {
        private final BlockKey block;
        private final String folder;
        private final RangeReader data;
        private final List<Integer> bloomChecksums;

        Source(BlockMeta meta) {
            bloomChecksums = meta.bloomChecksums();
            block = new BlockKey(meta.tenantId(), meta.blockId());
            folder = meta.tenantId() + '/' + meta.blockId() + '/';
            data = objects.open(folder + DATA, meta.size());
        }

        @Override
        public boolean isOpen() {
            return readers.find(block) != null;
        }

        @Override
        public RangeReader data() {
            return data;
        }

        @Override
        public byte[] object(String name) throws IOException {
            return objects.get(folder + name);
        }

        @Override
        public BloomShard bloom(int shard, String name) throws IOException {
            return BlockStore.this.bloom(new ShardKey(block, shard), bloomChecksums);
        }
    }

    // ---- writing ----

    /** The key of an object of a block. */
    public static String key(TenantId tenant, UUID block, String name) {
        return tenant.value() + '/' + block + '/' + name;
    }

    /** Returns the block that an object's key belongs to; empty if it belongs to none. */
    public static Optional<UUID> blockOf(String key) {
        String[] path = key.split("/", -1);
        return path.length == 3 ? Optional.ofNullable(uuid(path[1])) : Optional.empty();
    }

    /** Begins a block, which exists here once it is {@linkplain BlockWriter#publish published}. */
    public BlockWriter create(BlockSpec spec) throws IOException {
        TenantId tenant = new TenantId(spec.tenantId());
        UUID block = spec.blockId();
        return new BlockWriter(
                spec, new StoredBlockSink(objects, tenant, block, () -> forget(tenant, block)));
    }

    /**
     * Publishes a block by writing its {@code meta.json}. Its other objects must have been
     * {@linkplain BlockWriter#finish finished}, possibly by another process.
     */
    public void publish(BlockMeta meta) throws IOException {
        TenantId tenant = new TenantId(meta.tenantId());
        StoredBlockSink.publish(objects, tenant, meta.blockId(), BlockMetaJson.write(meta));
        forget(tenant, meta.blockId());
    }

    /** Whether there is an object of a block. */
    public boolean has(TenantId tenant, UUID block, String name) throws IOException {
        try {
            objects.stat(key(tenant, block, name));
            return true;
        } catch (NoSuchObjectException none) {
            return false;
        }
    }

    /**
     * Whether a block's data file exists and has the size that its meta states. If the meta has no
     * size, which readers accept, any file that is not empty counts.
     *
     * @throws IOException if the store cannot tell
     */
    public boolean hasAllData(BlockMeta meta) throws IOException {
        try {
            long size =
                    objects.stat(key(new TenantId(meta.tenantId()), meta.blockId(), DATA)).size();
            return meta.size() > 0 ? size == meta.size() : size > 0;
        } catch (NoSuchObjectException none) {
            return false;
        }
    }

    /**
     * A callback that runs after a block's files are copied, and before its {@code meta.json} is.
     */
    @FunctionalInterface
    public interface BeforePublishing {
        void run() throws IOException;
    }

    /**
     * Copies a finished block from a local folder, with {@code meta.json} last. It can be repeated
     * after a failure. The block is not published if {@code step} fails.
     *
     * @param folder the folder with {@code data.parquet}, {@code meta.json} and the other files,
     *     which no longer change
     */
    public void copyFrom(Path folder, TenantId tenant, UUID block, BeforePublishing step)
            throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                String name = file.getFileName().toString();
                if (name.startsWith(BLOOM_PREFIX)
                        || name.equals(INDEX)
                        || name.equals(SPAN_INDEX)
                        || name.equals(NO_COMPACT_FLAG)) {
                    names.add(name);
                }
            }
        }
        names.addFirst(DATA);
        for (String name : names) {
            objects.put(key(tenant, block, name), folder.resolve(name));
        }
        step.run();
        StoredBlockSink.publish(objects, tenant, block, Files.readAllBytes(folder.resolve(META)));
        forget(tenant, block);
    }

    /**
     * Marks a block as compacted. It is then no longer live, but stays readable until it is
     * deleted.
     */
    public void markCompacted(TenantId tenant, UUID block) throws IOException {
        objects.rename(key(tenant, block, META), key(tenant, block, COMPACTED_META));
    }

    /**
     * Deletes the {@link #files} of a block, the metadata first, so that it is never listed while
     * partly deleted.
     */
    public void delete(TenantId tenant, UUID block) throws IOException {
        objects.delete(key(tenant, block, META_COPY));
        objects.delete(key(tenant, block, META));
        objects.delete(key(tenant, block, COMPACTED_META));
        for (ObjectInfo object : files(tenant, block)) {
            objects.delete(object.key());
        }
        forget(tenant, block);
        columns.dropClosed();
    }

    // ---- tenant indexes ----

    /**
     * A tenant's index, in protobuf if there is one, else in JSON.
     *
     * @throws NoSuchObjectException if the tenant has neither form of index
     */
    public TenantIndex readIndex(TenantId tenant) throws IOException {
        String protobuf = tenant.value() + '/' + TENANT_INDEX_PROTOBUF;
        byte[] bytes;
        try {
            bytes = objects.get(protobuf);
        } catch (NoSuchObjectException none) {
            String json = tenant.value() + '/' + TENANT_INDEX_JSON;
            return TenantIndexCodec.readJson(objects.get(json), json);
        }
        return TenantIndexCodec.readProtobuf(bytes, protobuf);
    }

    /**
     * Writes an empty tenant index into our own folders, such as {@code @index/}, where they exist.
     * Tempo takes every top folder for a tenant, and one without a recent index for a broken one.
     */
    public void writeIndexesOfOwnFolders(Instant now) throws IOException {
        for (String folder : objects.listFolders("")) {
            if (List.of("@index", "@peers", DeletedBlocks.FOLDER, PinStore.FOLDER).contains(folder)) {
                TenantIndex empty = new TenantIndex(now, TenantBlocks.NONE);
                write(folder + '/' + TENANT_INDEX_JSON, empty, TenantIndexCodec::writeJson);
            }
        }
    }

    /** Writes both forms of a tenant's index, or deletes both if it has no blocks. */
    public void writeIndex(TenantId tenant, TenantIndex index) throws IOException {
        String protobuf = tenant.value() + '/' + TENANT_INDEX_PROTOBUF;
        String json = tenant.value() + '/' + TENANT_INDEX_JSON;
        if (index.blocks().isEmpty()) {
            deleteIndex(protobuf, TenantIndexCodec::readProtobuf);
            deleteIndex(json, TenantIndexCodec::readJson);
        } else {
            write(protobuf, index, TenantIndexCodec::writeProtobuf);
            write(json, index, TenantIndexCodec::writeJson);
        }
    }

    /**
     * Deletes the third index of Tempo 3.2, which it prefers to the other two, however old it is.
     * Call it before {@link #writeIndex}.
     */
    void deleteV2Index(TenantId tenant, TenantIndex next) throws IOException {
        try {
            if (next.blocks().isEmpty() && readIndex(tenant).blocks().isEmpty()) {
                return;
            }
        } catch (NoSuchObjectException | DamagedBlockException notATenant) {
            return;
        }
        objects.delete(tenant.value() + '/' + TENANT_INDEX_V2);
    }

    /**
     * Deletes a tenant index, unless it is empty or invalid. The folder may be another program's,
     * with a file of the same name.
     */
    private void deleteIndex(String key, TenantIndexCodec.Reader form) throws IOException {
        try {
            if (form.read(objects.get(key), key).blocks().isEmpty()) {
                return;
            }
        } catch (NoSuchObjectException | DamagedBlockException notAnIndex) {
            return;
        }
        objects.delete(key);
    }

    private void write(String key, TenantIndex index, TenantIndexCodec.Writer form)
            throws IOException {
        try (ObjectOutput out = objects.create(key)) {
            form.write(index, out);
            out.commit();
        }
    }

    @Override
    public void close() {
        readers.forgetAll();
        blooms.forgetAll();
        objects.close();
    }
}
