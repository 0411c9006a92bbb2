package io.tempo.querier;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.index.copies.TraceCopyFile;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.flat.ValueLists;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.tasks.RateLimitedLogger;
import io.tempo.core.traceql.FieldExpression;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Reads the index of one block for a job. If the index is missing or cannot be read, its methods
 * return nothing, and the job scans the block. Not thread-safe.
 */
public final class BlockIndexReader {

    private static final int CONCURRENT_READS = 8;
    private static final RateLimitedLogger WARNINGS = new RateLimitedLogger(BlockIndexReader.class);

    private final IndexStore indexes;
    private final BlockMeta block;
    private final Optional<BlockPart> local;
    private boolean isOpened;
    private Optional<IndexFile> file = Optional.empty();

    @FunctionalInterface
    public interface Read<T> {
        Optional<T> from(IndexFile file) throws IOException;
    }

    private BlockIndexReader(IndexStore indexes, BlockMeta block, Optional<BlockPart> local) {
        this.indexes = indexes;
        this.block = block;
        this.local = local;
    }

    static BlockIndexReader ofStored(IndexStore indexes, BlockMeta block) {
        return new BlockIndexReader(indexes, block, Optional.empty());
    }

    public static BlockIndexReader ofLocal(BlockPart block) {
        return new BlockIndexReader(IndexStore.of(block), block.meta(), Optional.of(block));
    }

    public BlockMeta block() {
        return block;
    }

    /** Empty if the block has no usable index. */
    public <T> Optional<T> read(Read<T> read) {
        try {
            if (!isOpened) {
                isOpened = true;
                file = open();
            }
            return file.isEmpty() ? Optional.empty() : read.from(file.get());
        } catch (IOException e) {
            IOException failure = file.map(open -> indexes.failed(open, e)).orElse(e);
            file = Optional.empty();
            // An index may be deleted or made again at any time, which needs no warning.
            if (!(failure instanceof NoSuchObjectException)
                    && !Thread.currentThread().isInterrupted()) {
                WARNINGS.warn(
                        e.getClass(),
                        "Reading an index failed, will scan its block: {}",
                        e.getMessage());
            }
            return Optional.empty();
        }
    }

    /**
     * Reads the index as {@link #read(Read)} does, and gives up the job's processor while it waits
     * for {@code bytes} bytes.
     */
    public <T> Optional<T> read(ReadThrottle throttle, long bytes, Read<T> read) {
        throttle.beforeRead(bytes);
        Optional<T> result = read(read);
        throttle.afterRead();
        return result;
    }

    /**
     * The traces of a row group that meet a condition, if it has a {@linkplain ValueLists list}.
     */
    Optional<BitSet> listed(
            FieldExpression condition, int rowGroup, TraceTable table, ReadThrottle throttle) {
        return read(index -> ValueLists.find(condition, index, rowGroup, table, throttle));
    }

    /** The copy files of the block's row groups. */
    List<TraceCopyFile> copyFiles(ReadThrottle throttle) {
        return read(throttle, 0, index -> Optional.of(TraceCopiesPart.list(index)))
                .orElse(List.of());
    }

    /** The traces of some copy files, by ascending row group; none if one cannot be read. */
    List<ParquetFile> fetch(List<TraceCopyFile> copyFiles, ReadThrottle throttle) {
        long bytes = copyFiles.stream().mapToLong(TraceCopyFile::bytes).sum();
        return read(throttle, bytes, index -> Optional.of(fetch(copyFiles, index)))
                .orElse(List.of());
    }

    private static List<ParquetFile> fetch(List<TraceCopyFile> copyFiles, IndexFile index)
            throws IOException {
        Map<Integer, ParquetFile> copies = new ConcurrentSkipListMap<>();
        Concurrently.forEach(
                copyFiles, CONCURRENT_READS, one -> copies.put(one.rowGroup(), one.fetch(index)));
        return List.copyOf(copies.values());
    }

    private Optional<IndexFile> open() throws IOException {
        Optional<IndexEntry> entry =
                IndexStore.isRecent(block) ? indexes.earlyIndex(block) : Optional.empty();
        if (entry.isEmpty() && local.isEmpty()) {
            entry = indexes.catalog(new TenantId(block.tenantId())).blockIndex(block.blockId());
        }
        if (entry.isEmpty()) {
            entry = indexes.earlyIndex(block);
        }
        return entry.isEmpty()
                ? Optional.empty()
                : Optional.of(indexes.open(entry.get())).filter(own -> own.memberOf(block) == 0);
    }

    /**
     * The rows of a row group in which a condition may hold in a window; empty if there are none.
     * For stored blocks an index job has asked this already.
     */
    Optional<Stripes> matching(int rowGroup, IndexSearch.Window window, IndexPredicate predicate) {
        return read(index ->
                        Optional.of(matching(new IndexSearch(index), rowGroup, window, predicate)))
                .orElse(Optional.of(Stripes.ALL));
    }

    private static Optional<Stripes> matching(
            IndexSearch search, int rowGroup, IndexSearch.Window window, IndexPredicate predicate)
            throws IOException {
        BitSet one = new BitSet();
        one.set(rowGroup);
        return search.matching(one, window, predicate).isEmpty()
                ? Optional.empty()
                : Optional.of(search.stripes(one, predicate).getOrDefault(rowGroup, Stripes.ALL));
    }
}
