package io.tempo.core.block;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnBounds;
import io.tempo.core.parquet.ColumnCache.Kind;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.LevelPositionCache;
import io.tempo.core.parquet.ParquetException;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.RowSelection;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;

/**
 * Reads the leaf columns of some rows (traces) of one row group. It keeps only the {@link
 * #structure} and the trace IDs. Those of a whole row group, and some {@link #spanStarts}, stay in
 * the file's cache, as do the leaves of a query's {@linkplain RowSelection#areSparse sparse} rows.
 * Not thread-safe.
 */
public final class RowRange {

    public final BlockSchema schema;
    public final ParquetFile file;
    public final int rowGroup;

    private static final int SPAN_LEVEL = 3;

    /** Spans in a page of a typical column. */
    private static final double PAGE_SPANS = 4096;

    private final String name;
    private final RowSelection selected;
    private final boolean whole;
    private final LevelPositionCache levels = new LevelPositionCache();

    /**
     * The decoded leaves that are shared with the cache, which may evict them; null unless these
     * rows are cached.
     */
    private final Map<Integer, LeafData> cachedLeaves;

    private Structure structure;
    private long[] knownIds;

    /** Every span has a kind, and no other leaf with these levels is much smaller. */
    private int structureLeaf;

    /**
     * @param file a view for this range alone
     * @param name the file's name in errors: tenant, block and object
     */
    RowRange(
            BlockSchema schema,
            ParquetFile file,
            String name,
            int rowGroup,
            int fromRow,
            int toRow) {
        this(schema, file, name, rowGroup, RowSelection.range(fromRow, toRow));
    }

    private RowRange(
            BlockSchema schema, ParquetFile file, String name, int rowGroup, RowSelection rows) {
        this.schema = schema;
        this.file = file;
        this.name = name;
        this.rowGroup = rowGroup;
        this.selected = rows;
        this.whole = rows.count() == file.rows(rowGroup);
        this.structureLeaf = schema.spanKind;
        this.cachedLeaves = rows.areSparse() && file.keepsSelections() ? new HashMap<>() : null;
    }

    public int rows() {
        return selected.count();
    }

    /** The share of the row group's pages that hold these rows, about; reads nothing. */
    double pageShare() {
        double spanned = (double) (selected.to() - selected.from()) / file.rows(rowGroup);
        return Math.min(spanned, PAGE_SPANS * rows() / Math.max(1, entries(schema.spanStart)));
    }

    /** Returns the number of pages that these rows take in a typical column. */
    int pageCount() {
        return (int) (pageShare() * entries(schema.spanStart) / PAGE_SPANS);
    }

    /** Whether these are all rows of the row group. */
    boolean isWhole() {
        return whole;
    }

    /** The rows from one to before another, through the same view of the file. */
    RowRange part(int from, int to) {
        return new RowRange(schema, file, name, rowGroup, selected.slice(from, to));
    }

    /** Returns a view of individual rows, given in ascending order. */
    RowRange select(int... rows) {
        RowRange some = new RowRange(schema, file, name, rowGroup, selected.select(rows));
        if (knownIds != null) {
            // The cache may have lost them by the time they are needed.
            some.knownIds = some.pickIds(knownIds, row -> rows[row]);
        }
        return some;
    }

    /** Whether the version has the leaf and its chunk may hold a value; reads nothing. */
    public boolean mayHaveValues(int leaf) {
        return leaf >= 0 && file.mayHaveValues(rowGroup, leaf);
    }

    /** Whether a leaf has a value in the row group, as far as that is known without reading any. */
    boolean isKnownToHaveValues(int leaf) {
        return leaf >= 0 && file.hasValues(rowGroup, leaf);
    }

    /** The entries of a leaf in these rows. */
    public LeafData read(int leaf) throws IOException {
        return cachedLeaves == null ? decode(leaf) : cached(leaf).copy();
    }

    private LeafData decode(int leaf) throws IOException {
        try {
            return whole
                    ? file.read(rowGroup, leaf)
                    : file.readRows(rowGroup, leaf, selected, levels);
        } catch (IOException e) {
            throw failed(leaf, e);
        }
    }

    private LeafData cached(int leaf) throws IOException {
        LeafData data = cachedLeaves.get(leaf);
        if (data == null) {
            data =
                    file.cached(
                            Kind.SELECTED_ROWS,
                            keyOf(leaf),
                            LeafData.class,
                            () -> decode(leaf).withUsedStrings(),
                            decoded -> decoded.memoryBytes() + (long) Integer.BYTES * rows());
            use(leaf, data);
        }
        return data;
    }

    /** Returns a column that is computed from these rows. Only queries use the cache. */
    StringColumn cachedColumn(Object key, Supplier<StringColumn> compute) {
        if (!file.keepsSelections()) {
            return compute.get();
        }
        return file.cached(
                Kind.COMPUTED,
                List.of(rowGroup, key, selected),
                StringColumn.class,
                compute::get,
                column -> (long) Integer.BYTES * (column.ids().length + rows()) + column.strings().memoryBytes());
    }

    private Object keyOf(int leaf) {
        return List.of(rowGroup, leaf, selected);
    }

    private void use(int leaf, LeafData data) {
        file.gate().beforeDecode(data.memoryBytes());
        cachedLeaves.put(leaf, data);
    }

    /** Fetches the pages of some leaves. */
    private interface Fetch {
        void of(int[] leaves) throws IOException;
    }

    /**
     * Fetches the leaves that are not cached. Those of cached rows are decoded at once: concurrent
     * requests then fetch nothing, and later ones do not fetch leaves that turned out unneeded.
     */
    private void readAhead(int[] leaves, Fetch fetch) throws IOException {
        if (cachedLeaves == null || !file.isRemote()) {
            fetch(cachedLeaves == null ? leaves : uncached(leaves), fetch);
            return;
        }
        file.inTurn(
                List.of(rowGroup, selected),
                () -> {
                    int[] missing = uncached(leaves);
                    fetch(missing, fetch);
                    for (int i = 0; i < missing.length && !file.gate().isOnlyReading(); i++) {
                        cached(missing[i]);
                    }
                    return null;
                });
    }

    private int[] uncached(int[] leaves) {
        for (int leaf : leaves) {
            LeafData data =
                    cachedLeaves.containsKey(leaf)
                            ? null
                            : file.kept(Kind.SELECTED_ROWS, keyOf(leaf), LeafData.class);
            if (data != null) {
                use(leaf, data);
            }
        }
        return Arrays.stream(leaves).filter(leaf -> !cachedLeaves.containsKey(leaf)).toArray();
    }

    private void fetch(int[] leaves, Fetch fetch) throws IOException {
        try {
            fetch.of(leaves);
        } catch (IOException e) {
            throw new IOException(name + ": row group " + rowGroup + ": " + e.getMessage(), e);
        }
    }

    /** The definition levels of a leaf; of the whole row group, which this has to be. */
    byte[] readDefinitionLevels(int leaf) throws IOException {
        try {
            return file.readDefinitionLevels(rowGroup, leaf);
        } catch (IOException e) {
            throw failed(leaf, e);
        }
    }

    /**
     * The values of a leaf without levels; of the whole row group, which this has to be.
     *
     * @param definition what {@link #readDefinitionLevels} gave; null if every entry has a value
     */
    LeafData readValues(int leaf, byte[] definition) throws IOException {
        try {
            return file.readValues(rowGroup, leaf, definition);
        } catch (IOException e) {
            throw failed(leaf, e);
        }
    }

    /** Reads a leaf without its repetition levels. This range must be the whole row group. */
    LeafData readDefined(int leaf) throws IOException {
        try {
            return file.readDefined(rowGroup, leaf);
        } catch (IOException e) {
            throw failed(leaf, e);
        }
    }

    /** Entries of a leaf's chunk, null and empty ones included; reads nothing. */
    int entries(int leaf) {
        return file.entries(rowGroup, leaf);
    }

    /** The range of a leaf's integers in the whole row group, if the footer gives it. */
    Optional<Bounds> bounds(int leaf) {
        return leaf < 0 ? Optional.empty() : file.chunkBounds(rowGroup, leaf);
    }

    /** Whether the footer or the column index says that a leaf's booleans are all false. */
    boolean isAllFalse(int leaf) throws IOException {
        Optional<Bounds> ofChunk = bounds(leaf);
        if (ofChunk.isPresent()) {
            return ofChunk.get().max() == 0;
        }
        ColumnBounds bounds;
        try {
            bounds = file.bounds(rowGroup, leaf);
        } catch (IOException e) {
            throw failed(leaf, e);
        }
        if (bounds == null) {
            return false;
        }
        for (int page = 0; page < bounds.pages(); page++) {
            ByteStrings max = bounds.max();
            if (!bounds.allNull()[page]
                    && !(bounds.known()[page]
                            && max.length(page) == 1
                            && max.bytes()[max.offset(page)] == 0)) {
                return false;
            }
        }
        return true;
    }

    /** Whether the footer or the column index says that a leaf's 32-bit integers are above 0. */
    boolean isAllPositive(int leaf) throws IOException {
        Optional<Bounds> ofChunk = bounds(leaf);
        if (ofChunk.isPresent()) {
            return ofChunk.get().min() > 0;
        }
        try {
            ColumnBounds bounds = file.bounds(rowGroup, leaf);
            return bounds != null && bounds.allPositiveInts();
        } catch (IOException e) {
            throw failed(leaf, e);
        }
    }

    /**
     * The values of a leaf that has exactly one for each of its owners. Its levels may be left out:
     * every owner has an entry, so where there are no more entries than owners, each has a value.
     * Where all values are the same, nothing is read.
     */
    LeafData readRequired(int leaf, int owners) throws IOException {
        int values = file.values(rowGroup, leaf);
        if (file.isConstant(rowGroup, leaf) && (whole ? owners == values : owners <= values)) {
            return file.constant(rowGroup, leaf, owners);
        }
        LeafData data = hasOneEntryEach(leaf, owners) ? readValues(leaf, null) : read(leaf);
        if (data.valueCount() != owners) {
            throw damaged(leaf, "has " + data.valueCount() + " values for " + owners + " owners");
        }
        return data;
    }

    /**
     * Whether this is a whole row group in which a leaf has exactly one entry for each owner, so
     * that its repetition levels are not needed. Reads nothing.
     */
    boolean hasOneEntryEach(int leaf, int owners) {
        return whole && file.entries(rowGroup, leaf) == owners;
    }

    /** Reads what the leaves will need, with few reads. */
    void prefetch(int[] leaves) throws IOException {
        readAhead(
                leaves,
                whole
                        ? some -> file.prefetch(rowGroup, some)
                        : some -> file.prefetchRows(rowGroup, some, selected));
    }

    /** Calls {@link ParquetFile#hold} for these rows. */
    void hold(BitSet leaves, BitSet dictionaryLeaves) throws IOException {
        readAhead(
                leaves.stream().toArray(),
                some -> file.hold(rowGroup, selected, some, dictionaryLeaves));
    }

    /** The dictionary of a leaf's chunk; null if it has none, or there is no such leaf. */
    ByteStrings dictionary(int leaf) throws IOException {
        if (leaf < 0) {
            return null;
        }
        try {
            return file.dictionary(rowGroup, leaf);
        } catch (IOException e) {
            throw failed(leaf, e);
        }
    }

    /** Whether a leaf's chunk may contain a text, by its dictionary or bloom filter. */
    boolean mayContain(int leaf, byte[] value) throws IOException {
        if (!mayHaveValues(leaf)) {
            return false;
        }
        try {
            return file.mayContain(rowGroup, leaf, value);
        } catch (IOException e) {
            throw failed(leaf, e);
        }
    }

    /**
     * Where the values of each owner begin among all values of a leaf, and one more.
     *
     * @param ownerLevel the owner's level: an entry with at most this repetition and at least this
     *     definition is the first of an owner
     */
    public int[] starts(int leaf, LeafData data, int ownerLevel, int owners) throws IOException {
        int max = schema.parquet().leaves().get(leaf).maxDefinition();
        byte[] repetition = data.repetition();
        byte[] definition = data.definition();
        int entries = data.entries();
        int[] start = new int[owners + 1];
        int owner = 0;
        int values = 0;
        for (int i = 0; i < entries; i++) {
            int d = definition[i];
            if (repetition[i] <= ownerLevel && d >= ownerLevel) {
                if (owner == owners) {
                    throw damaged(leaf, "has values for more than " + owners + " owners");
                }
                start[owner++] = values;
            }
            values += d == max ? 1 : 0;
        }
        if (owner != owners) {
            throw damaged(leaf, "has values for " + owner + " of " + owners + " owners");
        }
        if (values != data.valueCount() || (owners == 0 ? values : start[0]) != 0) {
            throw damaged(leaf, "has levels that do not fit its values");
        }
        start[owners] = values;
        return start;
    }

    /**
     * Returns how the spans of these rows are grouped. The result is cached for a whole row group.
     */
    public Structure structure() throws IOException {
        return hasStructure() ? structure : structure(structureLeaf, read(structureLeaf));
    }

    /** Whether {@link #structure()} reads nothing. */
    boolean hasStructure() {
        if (structure == null && whole) {
            structure = file.kept(Kind.STRUCTURE, rowGroup, Structure.class);
        }
        return structure != null;
    }

    /** Derives the structure from the levels of a leaf that has one value for every span. */
    void readStructureFrom(int leaf) {
        structureLeaf = leaf;
    }

    /** Derives the structure from the decoded leaf of the spans' start times. */
    public Structure structure(LeafData spanStart) throws IOException {
        return structure(schema.spanStart, spanStart);
    }

    private Structure structure(int leaf, LeafData data) throws IOException {
        structure = fromLevels(leaf, data);
        if (whole) {
            file.keep(Kind.STRUCTURE, rowGroup, structure, structure.memoryBytes());
        }
        return structure;
    }

    /** Reads it from the levels of a leaf that every span has a value of. */
    private Structure fromLevels(int leaf, LeafData data) throws IOException {
        byte[] repetition = data.repetition();
        byte[] definition = data.definition();
        int entries = data.entries();
        int traces = 0;
        int resources = 0;
        int scopes = 0;
        int previous = 0;
        for (int i = 0; i < entries; i++) {
            int r = repetition[i];
            int d = definition[i];
            if (r > previous || i == 0 && r != 0) {
                throw damaged(
                        leaf,
                        "has an invalid repetition level at entry "
                                + i
                                + " (the previous entry is undefined)");
            }
            previous = d;
            traces += begins(0, r, d);
            resources += begins(1, r, d);
            scopes += begins(2, r, d);
        }
        if (traces > rows()) {
            throw damaged(leaf, "has more than " + rows() + " rows");
        }
        int[] traceSpanStart = new int[rows() + 1];
        int[] resourceSpanStart = new int[resources + 1];
        int[] scopeSpanStart = new int[scopes + 1];
        int trace = 0;
        int resource = 0;
        int scope = 0;
        int span = 0;
        for (int i = 0; i < entries; i++) {
            int r = repetition[i];
            int d = definition[i];
            // The next free place is overwritten until an owner begins: branches would mispredict.
            traceSpanStart[trace] = span;
            resourceSpanStart[resource] = span;
            scopeSpanStart[scope] = span;
            trace += begins(0, r, d);
            resource += begins(1, r, d);
            scope += begins(2, r, d);
            span += d == SPAN_LEVEL ? 1 : 0;
        }
        if (trace != rows() || span != data.valueCount()) {
            throw damaged(
                    leaf,
                    "has %d of %d rows and %d of %d values"
                            .formatted(trace, rows(), span, data.valueCount()));
        }
        traceSpanStart[trace] = span;
        resourceSpanStart[resource] = span;
        scopeSpanStart[scope] = span;
        return new Structure(traceSpanStart, resourceSpanStart, scopeSpanStart);
    }

    /** 1 if {@code repetition <= level <= definition}, so that an owner begins; else 0. */
    private static int begins(int level, int repetition, int definition) {
        return ((repetition - level - 1) & (level - 1 - definition)) >>> 31;
    }

    /**
     * Start times of the spans, which nobody may change. Every metrics query needs them, so those
     * of a whole row group are kept if they are stored as plain numbers, as in merged blocks: these
     * take three times as long to decode as differences.
     */
    long[] spanStarts() throws IOException {
        int spans = structure().spanCount();
        long bytes = (long) Long.BYTES * spans;
        boolean cached = whole && file.uncompressedBytes(rowGroup, schema.spanStart) >= bytes;
        long[] starts = cached ? file.kept(Kind.START_TIMES, rowGroup, long[].class) : null;
        if (starts == null) {
            starts = readRequired(schema.spanStart, spans).numbers();
            if (cached) {
                file.keep(Kind.START_TIMES, rowGroup, starts, bytes);
            }
        }
        return starts;
    }

    /**
     * Returns the {@link #traceIds} in an array that must not be modified. Those of a whole row
     * group are cached.
     */
    long[] cachedTraceIds() throws IOException {
        if (knownIds != null) {
            return knownIds;
        }
        long[] all = keptTraceIds();
        if (all != null) {
            knownIds = whole ? all : pickIds(all, selected::get);
        } else {
            knownIds = traceIds();
            if (whole) {
                file.keep(Kind.TRACE_IDS, ~rowGroup, knownIds, (long) Long.BYTES * knownIds.length);
            }
        }
        return knownIds;
    }

    private long[] pickIds(long[] from, IntUnaryOperator positionOfRow) {
        long[] picked = new long[2 * rows()];
        Arrays.setAll(picked, half -> from[2 * positionOfRow.applyAsInt(half / 2) + half % 2]);
        return picked;
    }

    /** Whether {@link #cachedTraceIds} would read nothing. */
    boolean hasTraceIds() {
        return knownIds != null || keptTraceIds() != null;
    }

    /** The cached ids of the row group, or null. Single pages have the keys from 0 on. */
    long[] keptTraceIds() {
        return file.kept(Kind.TRACE_IDS, ~rowGroup, long[].class);
    }

    /** Trace ids of the rows, two numbers each: high, low. */
    public long[] traceIds() throws IOException {
        LeafData data = readRequired(schema.traceId, rows());
        long[] ids = new long[2 * rows()];
        ByteStrings strings = data.strings();
        for (int row = 0; row < rows(); row++) {
            int id = data.ids()[row];
            if (strings.length(id) != TraceId.BYTES) {
                throw damaged(
                        schema.traceId,
                        "has an id of "
                                + strings.length(id)
                                + " bytes in row "
                                + selected.get(row));
            }
            TraceId traceId = TraceId.fromBytes(strings.bytes(), strings.offset(id));
            ids[2 * row] = traceId.high();
            ids[2 * row + 1] = traceId.low();
        }
        return ids;
    }

    /** Creates the exception for a leaf's invalid content. */
    public IOException damaged(int leaf, String what) {
        return new IOException(describe(leaf) + " " + what);
    }

    IOException failed(int leaf, IOException cause) {
        // The file says itself where it is damaged.
        String place = cause instanceof ParquetException ? name : describe(leaf);
        return new IOException(place + ": " + cause.getMessage(), cause);
    }

    private String describe(int leaf) {
        return name
                + ": row group "
                + rowGroup
                + ", column "
                + schema.parquet().leaves().get(leaf).path();
    }

    /** The leaves that exist and may hold values, for {@link #prefetch}. */
    int[] withValues(int... leaves) {
        int[] kept = new int[leaves.length];
        int n = 0;
        for (int leaf : leaves) {
            if (mayHaveValues(leaf)) {
                kept[n++] = leaf;
            }
        }
        return Arrays.copyOf(kept, n);
    }
}
