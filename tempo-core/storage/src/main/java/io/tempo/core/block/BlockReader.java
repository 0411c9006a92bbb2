package io.tempo.core.block;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.RangeReader;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.SchemaNode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reads one block. Thread-safe; the tables that it gives are not. It keeps the footer, and the last
 * trace id of each row group; page indexes, dictionaries and which spans belong to which trace are
 * kept in a {@link ColumnCache}. It has nothing to close.
 */
public final class BlockReader {

    /** The columns of Tempo's option {@code minhash}, which it computes from a trace's structure. */
    private static final String FINGERPRINTS = "Similarity";

    /** Of a block that is opened without a cache to share with others. */
    private static final long OWN_CACHE_BYTES = 1 << 26;

    private final BlockMeta meta;
    private final BlockSource source;
    private final String name;
    private final BlockSchema schema;
    private final ParquetFile file;
    private final TraceLocator locator;

    private BlockReader(
            BlockMeta meta, BlockSource source, String name, BlockSchema schema, ParquetFile file) {
        this.meta = meta;
        this.source = source;
        this.name = name;
        this.schema = schema;
        this.file = file;
        this.locator = new TraceLocator(schema, file, source, name);
    }

    /**
     * Opens a block: reads the footer of its file and checks that the file's columns are those that
     * the meta promises.
     *
     * @throws IOException naming the block, if it cannot be read, is damaged, or does not agree
     *     with its meta
     */
    public static BlockReader open(BlockMeta meta, BlockSource source) throws IOException {
        return open(meta, source, new ColumnCache(OWN_CACHE_BYTES));
    }

    /** Likewise; keeps what it decodes in a cache that other blocks may share. */
    public static BlockReader open(BlockMeta meta, BlockSource source, ColumnCache cache)
            throws IOException {
        String name = meta.tenantId() + "/" + meta.blockId();
        String dataName = name + "/" + BlockSource.DATA_OBJECT_NAME;
        BlockVersion version = meta.version();
        if (version == null) {
            throw new IOException(
                    name
                            + ": blocks of format "
                            + meta.format()
                            + " cannot be read; expected one of "
                            + List.of(BlockVersion.values()));
        }
        RangeReader data = source.data();
        if (meta.size() > 0 && data.size() != meta.size()) {
            throw new IOException(
                    dataName
                            + ": has "
                            + data.size()
                            + " bytes, the block's meta says "
                            + meta.size());
        }
        try {
            ParquetFile file = ParquetFile.open(data, meta.footerSize(), cache, source);
            return new BlockReader(meta, source, name, schema(meta, file, cache), file);
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(dataName + ": " + e.getMessage(), e);
        }
    }

    /** What the schema of a block follows from. */
    private record SchemaKey(
            BlockVersion version, List<DedicatedColumn> dedicated, ParquetSchema file) {}

    private static BlockSchema schema(BlockMeta meta, ParquetFile file, ColumnCache cache)
            throws IOException {
        SchemaKey key = new SchemaKey(meta.version(), meta.dedicatedColumns(), file.schema());
        BlockSchema schema = cache.shared(key, BlockSchema.class);
        if (schema == null) {
            schema = BlockSchema.ofFile(key.version, key.dedicated, key.file);
            checkLeaves(meta, key.version, schema);
            cache.share(key, schema);
        }
        return schema;
    }

    /**
     * Refuses a file whose leaves are not exactly those of its version and of the meta's dedicated
     * columns: it would be read wrongly without notice. vParquet3 files differ among themselves, so
     * there only what is needed is looked for. Further top-level fields may follow the known ones.
     */
    private static void checkLeaves(BlockMeta meta, BlockVersion version, BlockSchema schema)
            throws IOException {
        List<Leaf> expected = BlockSchema.of(version, meta.dedicatedColumns()).parquet().leaves();
        for (Leaf leaf : expected) {
            if (schema.parquet().leaf(leaf.path()) == null) {
                throw new IOException(
                        "the file lacks the column "
                                + leaf.path()
                                + " that its format and dedicated columns require");
            }
        }
        int found = schema.parquet().leaves().size();
        if (version != BlockVersion.VPARQUET3 && found != expected.size()) {
            List<String> appended = appendedFields(version, schema.parquet());
            for (Leaf leaf : schema.parquet().leaves()) {
                if (!appended.contains(leaf.path().split("\\.", 2)[0]) && expected.stream().noneMatch(e -> e.path().equals(leaf.path()))) {
                    throw new IOException(
                            "the file has the column "
                                    + leaf.path()
                                    + " that the block's meta does not list");
                }
            }
        }
    }

    /** The top-level fields of a file after the last one that its version has. */
    private static List<String> appendedFields(BlockVersion version, ParquetSchema file) {
        List<String> known = fields(BlockSchema.of(version, List.of()).parquet());
        return fields(file).reversed().stream().takeWhile(name -> !known.contains(name)).toList().reversed();
    }

    private static List<String> fields(ParquetSchema schema) {
        return schema.root().children().stream().map(SchemaNode::name).toList();
    }

    /**
     * Why the block must not be rewritten; empty if it may be. A rewrite drops the columns that this
     * version does not know, which loses nothing only if they are derived from the spans.
     */
    public Optional<String> rewriteObstacle() {
        return Stream.concat(appendedFields(meta.version(), file.schema()).stream(), file.skippedFields().stream())
                .filter(field -> !field.equals(FINGERPRINTS))
                .findFirst()
                .map(field -> "block %s has the column %s, which this version does not know and would lose; rewrite the block with the program that wrote it"
                        .formatted(name, field));
    }

    public BlockMeta meta() {
        return meta;
    }

    /** Heap bytes that an open block takes, about; what is in the cache is counted there. */
    public long memoryBytes() {
        return file.memoryBytes() + locator.memoryBytes();
    }

    /** Row groups in the file, whatever the meta says. */
    public int rowGroupCount() {
        return file.rowGroupCount();
    }

    /** Traces of a row group. */
    public int rows(int rowGroup) {
        return file.rows(rowGroup);
    }

    /** A row group as columns, none of which is read yet; for one thread. */
    public TraceTable table(int rowGroup) {
        return table(rowGroup, ReadThrottle.OPEN);
    }

    /** Likewise; its requests to object storage pass a gate. */
    public TraceTable table(int rowGroup, ReadThrottle gate) {
        return table(rowGroup, 0, file.rows(rowGroup), gate);
    }

    /** Likewise of the rows from one to before another; only their pages are read. */
    public TraceTable table(int rowGroup, int fromRow, int toRow, ReadThrottle gate) {
        Objects.checkFromToIndex(fromRow, toRow, file.rows(rowGroup));
        return new BlockTraceTable(range(file.share(gate), rowGroup, fromRow, toRow));
    }

    /** The traces of a {@link RowCopier} of some of its rows; for one thread. */
    public TraceTable table(ParquetFile copy, ReadThrottle gate) {
        return new BlockTraceTable(range(copy.share(gate), 0, 0, copy.rows(0)));
    }

    /**
     * A trace with everything that is stored of it; null if the block does not have it.
     *
     * @throws IOException naming the block and the object or column that is damaged
     */
    public SpanColumns findTrace(TraceId id) throws IOException {
        return findTrace(id, ReadThrottle.OPEN);
    }

    /** Likewise; the trace's columns pass a gate. */
    public SpanColumns findTrace(TraceId id, ReadThrottle gate) throws IOException {
        TraceLocator.Row row = rowOf(id);
        return row == null ? null : SpanAssembler.read(range(row, gate));
    }

    /**
     * A trace without attributes but for services' names, and with nothing in its events and links;
     * null if the block does not have it. Of a large trace this is a small part.
     *
     * @throws IOException as {@link #findTrace}
     */
    public SpanColumns findBareTrace(TraceId id, ReadThrottle gate) throws IOException {
        TraceLocator.Row row = rowOf(id);
        return row == null ? null : OutlineSpanAssembler.read(range(row, gate));
    }

    private RowRange range(TraceLocator.Row row, ReadThrottle gate) {
        return range(file.share(gate), row.rowGroup(), row.row(), row.row() + 1);
    }

    private TraceLocator.Row rowOf(TraceId id) throws IOException {
        return mayContain(id) ? locator.find(id) : null;
    }

    /**
     * Whether the block has a trace; cheaper than {@link #findTrace}, since none of its columns but
     * the ids are read.
     *
     * @throws IOException naming the block and the object or column that is damaged
     */
    public boolean contains(TraceId id) throws IOException {
        return rowOf(id) != null;
    }

    /** The ids of a row group, which stay in the cache. */
    public TraceIds traceIds(int rowGroup) throws IOException {
        return locator.ids(rowGroup);
    }

    /** The given traces that the block has, as a table for each row group. Reads only ids. */
    public List<TraceTable> tables(TraceIds ids, ReadThrottle gate) throws IOException {
        return locator.rows(ids, gate).stream().<TraceTable>map(BlockTraceTable::new).toList();
    }

    /** Everything that is stored of those of some traces that the block has, by row group. */
    public List<SpanColumns> findTraces(TraceIds ids, ReadThrottle gate) throws IOException {
        List<SpanColumns> found = new ArrayList<>();
        for (RowRange rows : locator.rows(ids, gate)) {
            found.add(SpanAssembler.read(rows));
        }
        return found;
    }

    private boolean mayContain(TraceId id) throws IOException {
        int shard = BloomFilter.shardFor(id, meta.bloomShards());
        return source.bloom(shard, name + "/" + BloomFilter.objectName(shard)).mayContain(id);
    }

    /**
     * Everything that is stored of some traces, in the order of the file.
     *
     * @param fromRow first trace, counted from 0 within the row group
     * @param toRow the trace after the last
     * @throws IOException naming the block and the column that is damaged
     */
    public SpanColumns readRows(int rowGroup, int fromRow, int toRow) throws IOException {
        Objects.checkFromToIndex(fromRow, toRow, file.rows(rowGroup));
        return SpanAssembler.read(range(rowGroup, fromRow, toRow));
    }

    /** A view of its file, for one thread. */
    public ParquetFile file() {
        return file.share();
    }

    /** The columns of its file. */
    public BlockSchema schema() {
        return schema;
    }

    /** Some rows of a row group, for one thread. */
    public RowRange range(int rowGroup, int fromRow, int toRow) {
        return range(file.share(), rowGroup, fromRow, toRow);
    }

    private RowRange range(ParquetFile view, int rowGroup, int fromRow, int toRow) {
        String object = name + "/" + BlockSource.DATA_OBJECT_NAME;
        return new RowRange(schema, view, object, rowGroup, fromRow, toRow);
    }

    /** Whether any row group may have log records; also true if that cannot be read. */
    public boolean mayHaveLogRecords() {
        try {
            return IntStream.range(0, rowGroupCount()).anyMatch(g -> table(g).mayHaveLogRecords());
        } catch (UncheckedIOException e) {
            return true;
        }
    }
}
