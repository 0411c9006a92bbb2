package io.tempo.core.parquet;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.ColumnCache.Kind;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.PhysicalType;
import io.tempo.core.tasks.SingleFlight;

import org.apache.parquet.format.PageType;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/**
 * A Parquet file opened for reading. The footer is read once and kept; page indexes and
 * dictionaries are kept in a {@link ColumnCache}; everything else is read when asked for, and
 * decoded into arrays of the whole chunk.
 *
 * <p>Thread-safe. One instance may be kept for a file; whoever wants to read ahead and to know what
 * that cost does so on its own {@link #share view}.
 *
 * <p>Every method that reads throws {@link ParquetException}, saying where, if the file is damaged
 * or not supported, and passes on what the {@link RangeReader} throws. Numbers of row groups and
 * leaves that do not exist are programming errors ({@link IndexOutOfBoundsException}).
 */
public final class ParquetFile {

    /** Of a file that is opened without a cache to share with others. */
    private static final long OWN_CACHE_BYTES = 1 << 24;

    private final Footer footer;
    private final KeptParts kept;
    private final PageIndexes indexes;
    private final Fetcher fetcher;
    private final DecodedMemoryTracker decoded;
    private final ReadThrottle gate;
    /** Dictionaries that were asked for and whose chunk has not been decoded since. */
    private final ConcurrentHashMap<ChunkMeta, ChunkDecoder.Dictionary> dictionaries =
            new ConcurrentHashMap<>();

    private ParquetFile(Footer footer, KeptParts kept, RangeReader reader, ReadThrottle gate) {
        this.footer = footer;
        this.kept = kept;
        this.indexes = new PageIndexes(footer, kept);
        this.fetcher = new Fetcher(reader, gate);
        this.decoded = new DecodedMemoryTracker(gate);
        this.gate = gate;
    }

    /**
     * Reads the footer.
     *
     * @param footerSizeHint what the length of the footer is thought to be, without the eight bytes
     *     after it; 0 if unknown. A hint that is too small costs one more read
     */
    public static ParquetFile open(RangeReader reader, int footerSizeHint) throws IOException {
        return open(reader, footerSizeHint, new ColumnCache(OWN_CACHE_BYTES), reader);
    }

    /** Likewise; keeps what it decodes in a cache that other files may share, under an owner. */
    public static ParquetFile open(
            RangeReader source, int footerSizeHint, ColumnCache cache, Object owner)
            throws IOException {
        KeptParts kept = new KeptParts(cache, owner);
        RangeReader reader = WholeFileReader.of(source, kept);
        Footer footer = Footer.read(reader, footerSizeHint, cache::schema);
        ParquetFile file = new ParquetFile(footer, kept, reader, ReadThrottle.OPEN);
        file.fetcher.count(footer.size());
        return file;
    }

    /** The top-level fields that {@link #schema} lacks: the first with an unsupported type, and all later ones. */
    public List<String> skippedFields() {
        return footer.skippedFields();
    }

    /**
     * Another view of the same file: it shares the footer and what is kept in the cache, and has
     * bytes read ahead and a count of bytes read of its own. Costs nothing.
     */
    public ParquetFile share() {
        return share(ReadThrottle.OPEN);
    }

    /** Likewise, for one thread, whose requests to object storage pass a gate. */
    public ParquetFile share(ReadThrottle gate) {
        return new ParquetFile(footer, kept, fetcher.reader(), gate);
    }

    /** Whether each read is a request to object storage. */
    public boolean isRemote() {
        return reader().readsSideBySide();
    }

    /**
     * Something that was {@link #keep kept} of this file; null if it is not there any more.
     *
     * @param part as it was kept
     */
    public <T> T kept(Kind kind, Object part, Class<T> type) {
        return kept.get(kind, part, type);
    }

    /**
     * Keeps something that was derived from this file, as long as there is room for it.
     *
     * @param part tells it from others of the kind, by {@code equals}
     * @param content immutable
     * @param bytes heap bytes that it takes
     */
    public void keep(Kind kind, Object part, Object content, long bytes) {
        kept.put(kind, part, content, bytes);
    }

    /**
     * Returns what is {@linkplain #keep kept}, or else computes and keeps it, once for concurrent
     * callers. A result of null is not kept.
     */
    public <T, E extends Exception> T cached(
            Kind kind,
            Object part,
            Class<T> type,
            SingleFlight.Work<T, E> compute,
            ToLongFunction<T> bytes)
            throws E {
        return inTurn(
                List.of(kind, part),
                () -> {
                    T value = kept(kind, part, type);
                    if (value == null && (value = compute.run()) != null) {
                        keep(kind, part, value, bytes.applyAsLong(value));
                    }
                    return value;
                });
    }

    /** As {@link SingleFlight#inTurn}, among the views of this file. */
    public <T, E extends Exception> T inTurn(Object key, SingleFlight.Work<T, E> work) throws E {
        return SingleFlight.inTurn(List.of(kept, key), gate::await, work);
    }

    /**
     * Whether {@link Kind#SELECTED_ROWS} and {@link Kind#COMPUTED} should be kept: this is a query's view of a block, whose
     * parts are dropped with it. Compaction and indexing read rows only once.
     */
    public boolean keepsSelections() {
        return !gate.equals(ReadThrottle.OPEN) && kept.file() instanceof ColumnCache.Owner;
    }

    /** The gate of this view. */
    public ReadThrottle gate() {
        return gate;
    }

    /** Heap bytes that the footer takes, about; what is in the cache is counted there. */
    public long memoryBytes() {
        return footer.memoryBytes();
    }

    public ParquetSchema schema() {
        return footer.schema();
    }

    public int rowGroupCount() {
        return footer.rows().length;
    }

    /** Number of rows of a row group. */
    public int rows(int rowGroup) {
        return footer.rows()[rowGroup];
    }

    /** Number of entries of a chunk, nulls and empty lists included. */
    public int entries(int rowGroup, int leaf) {
        return chunk(rowGroup, leaf).entries();
    }

    /**
     * Whether a chunk holds any value, nulls aside; true too if the footer does not say. Reads
     * nothing.
     */
    public boolean mayHaveValues(int rowGroup, int leaf) {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        return chunk.entries() == 0 || chunk.nulls() != chunk.entries();
    }

    /** Whether the footer says that a chunk holds a value. Reads nothing. */
    public boolean hasValues(int rowGroup, int leaf) {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        return chunk.nulls() >= 0 && chunk.nulls() < chunk.entries();
    }

    /** Whether a chunk has a dictionary of its distinct values. */
    public boolean hasDictionary(int rowGroup, int leaf) {
        return dictionaryBytes(rowGroup, leaf) > 0;
    }

    /** The stored size of a chunk's dictionary; 0 if it has none. */
    public long dictionaryBytes(int rowGroup, int leaf) {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        return Math.max(0, chunk.dataStart() - chunk.start());
    }

    /** Number of values of a chunk; with the nulls among them, if the footer does not say. */
    public int values(int rowGroup, int leaf) {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        return chunk.entries() - Math.max(0, chunk.nulls());
    }

    /** Whether the footer says that all values of a chunk are the same. Reads nothing. */
    public boolean isConstant(int rowGroup, int leaf) {
        return chunk(rowGroup, leaf).constant() != null;
    }

    /** So many values of a chunk that {@link #isConstant}, without levels. Reads nothing. */
    public LeafData constant(int rowGroup, int leaf, int count) {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        return ConstantChunks.repeated(chunk.leaf(), chunk.constant(), count);
    }

    /** The range of a chunk's integers or booleans, if the footer gives it. Reads nothing. */
    public Optional<Bounds> chunkBounds(int rowGroup, int leaf) {
        return Optional.ofNullable(chunk(rowGroup, leaf).bounds());
    }

    /** Heap bytes that a decoded chunk takes, about; reads nothing. */
    public long decodedBytes(int rowGroup, int leaf) {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        long levels = 2L * chunk.entries();
        return chunk.leaf().type() == PhysicalType.BYTE_ARRAY
                ? levels + 4L * values(rowGroup, leaf) + chunk.uncompressed()
                : levels + 8L * values(rowGroup, leaf);
    }

    /** Bytes of a chunk's pages once they are decompressed; reads nothing. */
    public long uncompressedBytes(int rowGroup, int leaf) {
        return chunk(rowGroup, leaf).uncompressed();
    }

    /** Bytes that a chunk takes in the file. */
    public long storedBytes(int rowGroup, int leaf) {
        return chunk(rowGroup, leaf).length();
    }

    /** The program that wrote the file; "" if the footer does not say. */
    public String createdBy() {
        return footer.createdBy();
    }

    /** The keys of the footer's key-value metadata. */
    public List<String> footerKeys() {
        return footer.keys();
    }

    /** Length of the footer in bytes, without the eight bytes after it. */
    public int footerSize() {
        return footer.size();
    }

    /** Bytes that were read through this view; the footer counts where it was opened. */
    public long bytesRead() {
        return fetcher.bytesRead();
    }

    RangeReader reader() {
        return fetcher.reader();
    }

    ChunkMeta chunk(int rowGroup, int leaf) {
        return footer.chunks()[rowGroup][leaf];
    }

    /**
     * Decodes a whole chunk. Where all its pages are dictionary-encoded, {@link LeafData#strings}
     * is the dictionary; where only some are, the strings of the others follow it; else there is
     * one string per value, in order. Numbers of INT32 are sign-extended, of unsigned INT32 not.
     */
    public LeafData read(int rowGroup, int leaf) throws IOException {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        Fetcher.Slice slice = fetcher.fetch(chunk, chunk.start(), chunk.length());
        Pages pages = walk(chunk, slice, chunk.start());
        LeafData data = ChunkDecoder.decode(chunk, pages.dictionary(), pages.data());
        checkWhole(chunk, data);
        release(chunk);
        return data;
    }

    /**
     * Decodes only the definition levels of a whole chunk; null where the leaf's maximum is 0. What
     * was read ahead for the chunk is kept, for {@link #readValues}.
     */
    public byte[] readDefinitionLevels(int rowGroup, int leaf) throws IOException {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        if (chunk.leaf().maxDefinition() == 0) {
            return null;
        }
        return ChunkDecoder.definitionLevels(chunk, dataPages(chunk).data());
    }

    /**
     * Decodes a whole chunk as {@link #read} does, but leaves out the levels, which are null.
     *
     * @param definition what {@link #readDefinitionLevels} gave; null if every entry has a value
     */
    public LeafData readValues(int rowGroup, int leaf, byte[] definition) throws IOException {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        Pages pages = dataPages(chunk);
        ChunkDecoder.Dictionary dictionary =
                chunk.dataStart() > chunk.start()
                        ? dictionary(chunk, chunk.dataStart())
                        : pages.dictionary();
        LeafData data = ChunkDecoder.decodeValues(chunk, dictionary, pages.data(), definition);
        release(chunk);
        return data;
    }

    /**
     * Decodes a whole chunk as {@link #read} does, but leaves out the repetition levels, which are
     * null. Cheaper than {@link #readDefinitionLevels} and {@link #readValues}, where pages may
     * have to be decompressed for each, if both are needed.
     */
    public LeafData readDefined(int rowGroup, int leaf) throws IOException {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        Fetcher.Slice slice = fetcher.fetch(chunk, chunk.start(), chunk.length());
        Pages pages = walk(chunk, slice, chunk.start());
        LeafData data = ChunkDecoder.decodeDefined(chunk, pages.dictionary(), pages.data());
        release(chunk);
        return data;
    }

    /** The data pages of a chunk; its dictionary only where nothing says where that ends. */
    private Pages dataPages(ChunkMeta chunk) throws IOException {
        long start = Math.max(chunk.start(), chunk.dataStart());
        long length = chunk.start() + chunk.length() - start;
        return walk(chunk, fetcher.fetch(chunk, start, length), start);
    }

    private void release(ChunkMeta chunk) {
        fetcher.release(chunk);
        dictionaries.remove(chunk);
    }

    private static int rows(LeafData data) {
        return data.repetition() == null
                ? data.entries()
                : LevelArrays.count(data.repetition(), 0, data.entries(), 0);
    }

    private static void checkWhole(ChunkMeta chunk, LeafData data) throws ParquetException {
        int rows = rows(data);
        if (data.entries() != chunk.entries() || rows != chunk.rows()) {
            throw chunk.damaged(
                    "its pages have %d entries in %d rows, expected %d in %d"
                            .formatted(data.entries(), rows, chunk.entries(), chunk.rows()));
        }
    }

    /**
     * Decodes rows {@code [fromRow, toRow)} of a chunk, otherwise like {@link #read}. Reads only
     * the pages that hold them, and the dictionary, if the chunk has an offset index.
     */
    public LeafData readRows(int rowGroup, int leaf, long fromRow, long toRow) throws IOException {
        return readRows(rowGroup, leaf, fromRow, toRow, new LevelPositionCache());
    }

    /**
     * The same for one column after another: many have the same levels, which are decoded once.
     *
     * @param seen by this method for the same rows of other columns
     */
    public LeafData readRows(int rowGroup, int leaf, long fromRow, long toRow, LevelPositionCache seen)
            throws IOException {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        Objects.checkFromToIndex(fromRow, toRow, chunk.rows());
        int from = (int) fromRow;
        int to = (int) toRow;
        if (from == to) {
            return RowSlice.none(chunk.leaf());
        }
        PageOffsets offsets = indexes.offsets(chunk, fetcher);
        if (offsets == null) {
            return readRowsWithoutIndex(chunk, from, to);
        }
        LeafData data = decodeRows(chunk, offsets, from, to, seen);
        release(chunk);
        return data;
    }

    /** Likewise for rows that need not be neighbours; each page is read and decoded once. */
    public LeafData readRows(int rowGroup, int leaf, RowSelection rows, LevelPositionCache seen)
            throws IOException {
        if (rows.isRange()) {
            return readRows(rowGroup, leaf, rows.from(), rows.to(), seen);
        }
        prefetchRows(rowGroup, new int[] {leaf}, rows);
        ChunkMeta chunk = chunk(rowGroup, leaf);
        PageOffsets offsets = indexes.offsets(chunk, fetcher);
        RowGatherer gathered = new RowGatherer(chunk.leaf(), pinnedDictionary(chunk));
        for (int from = 0, to = 0; from < rows.count(); from = to) {
            int first = rows.get(from);
            int end = offsets == null ? rows.to() : offsets.firstRow()[offsets.pageOf(first) + 1];
            while (to < rows.count() && rows.get(to) < end) {
                to++;
            }
            LeafData data =
                    offsets == null
                            ? readRowsWithoutIndex(chunk, first, end)
                            : decodeRows(chunk, offsets, first, rows.get(to - 1) + 1, seen);
            try {
                gathered.add(data, rows.single, from, to);
                decoded.gathered(chunk, gathered);
            } catch (MalformedException e) {
                throw chunk.damaged(chunk.start(), e);
            }
        }
        release(chunk);
        return gathered.build();
    }

    /** The dictionary that all pages use until the chunk is released, whatever the cache evicts. */
    private ChunkDecoder.Dictionary pinnedDictionary(ChunkMeta chunk) throws IOException {
        if (chunk.dataStart() <= chunk.start()) {
            return ChunkDecoder.Dictionary.NONE;
        }
        ChunkDecoder.Dictionary dictionary = dictionary(chunk, chunk.dataStart());
        dictionaries.put(chunk, dictionary);
        return dictionary;
    }

    private LeafData decodeRows(
            ChunkMeta chunk, PageOffsets offsets, int from, int to, LevelPositionCache seen)
            throws IOException {
        Pages pages = indexedPages(chunk, offsets, from, to);
        int first = offsets.pageOf(from);
        int end = offsets.pageOf(to - 1) + 1;
        int firstRow = offsets.firstRow()[first];
        int rows = offsets.firstRow()[end] - firstRow;
        Page page = pages.data().getFirst();
        if (end - first == 1 && PartialPageDecoder.isPossible(chunk.leaf(), page)) {
            return PartialPageDecoder.decode(
                    chunk, pages.dictionary(), page, rows, from - firstRow, to - firstRow, seen);
        }
        LeafData data = ChunkDecoder.decode(chunk, pages.dictionary(), pages.data());
        int found = rows(data);
        if (found != rows) {
            throw chunk.damaged(
                    "pages %d to %d have %d rows, the offset index says %d"
                            .formatted(first, end - 1, found, rows));
        }
        return RowSlice.of(
                chunk.leaf(),
                data,
                from - firstRow,
                to - firstRow,
                rows,
                pages.dictionary().strings() != null);
    }

    /**
     * Decodes rows as {@link #readRows} does, but leaves out repetition levels, which are null, and
     * definition levels where every entry has a value. The arrays may be longer than needed.
     *
     * @param from the first row
     * @param to the row behind the last one
     */
    LeafData readEntries(int rowGroup, int leaf, int from, int to) throws IOException {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        if (from == to) {
            return RowSlice.none(chunk.leaf());
        }
        if (from == 0 && to == chunk.rows()) {
            return chunk.nulls() == 0
                    ? readValues(rowGroup, leaf, null)
                    : readDefined(rowGroup, leaf);
        }
        PageOffsets offsets = indexes.offsets(chunk, fetcher);
        if (offsets == null) {
            return readRowsWithoutIndex(chunk, from, to);
        }
        Pages pages = indexedPages(chunk, offsets, from, to);
        int before = from - offsets.firstRow()[offsets.pageOf(from)];
        int last = offsets.pageOf(to - 1);
        int ofLast =
                to == offsets.firstRow()[last + 1]
                        ? Integer.MAX_VALUE
                        : to - offsets.firstRow()[last];
        LeafData data =
                ChunkDecoder.decodeRows(chunk, pages.dictionary(), pages.data(), before, ofLast);
        release(chunk);
        return data;
    }

    /** The pages that hold some rows. */
    private Pages indexedPages(ChunkMeta chunk, PageOffsets offsets, int from, int to)
            throws IOException {
        int first = offsets.pageOf(from);
        int end = offsets.pageOf(to - 1) + 1;
        ChunkDecoder.Dictionary dictionary = ChunkDecoder.Dictionary.NONE;
        if (offsets.offset()[0] > chunk.start()) {
            dictionary = dictionary(chunk, offsets.offset()[0]);
        }
        List<Page> pages = new ArrayList<>(end - first);
        long start = offsets.offset()[first];
        long stop = offsets.offset()[end - 1] + offsets.length()[end - 1];
        Fetcher.Slice slice = fetcher.fetch(chunk, start, stop - start);
        for (int i = first; i < end; i++) {
            pages.add(indexedPage(chunk, offsets, i, slice));
        }
        int rows = offsets.firstRow()[end] - offsets.firstRow()[first];
        decoded.data(chunk, pages, (double) (to - from) / Math.max(1, rows));
        return new Pages(dictionary, pages);
    }

    /** The data pages of a chunk, none of which is decoded. */
    List<Page> indexedPages(ChunkMeta chunk, PageOffsets offsets) throws IOException {
        Fetcher.Slice slice = fetcher.fetch(chunk, chunk.start(), chunk.length());
        List<Page> pages = new ArrayList<>();
        for (int page = 0; page < offsets.pages(); page++) {
            pages.add(indexedPage(chunk, offsets, page, slice));
        }
        return pages;
    }

    /** The offset index of a chunk; null if it has none. */
    PageOffsets offsets(ChunkMeta chunk) throws IOException {
        return indexes.offsets(chunk, fetcher);
    }

    /** The decompressed size of each data page, from its header. */
    int[] uncompressedPageBytes(ChunkMeta chunk, PageOffsets offsets) throws IOException {
        List<Page> pages = indexedPages(chunk, offsets);
        fetcher.release(chunk);
        return pages.stream().mapToInt(Page::uncompressed).toArray();
    }

    private static Page indexedPage(
            ChunkMeta chunk, PageOffsets offsets, int page, Fetcher.Slice slice)
            throws ParquetException {
        long offset = offsets.offset()[page];
        try {
            Page read = Page.read(chunk, slice.source(offset, offsets.length()[page]), offset);
            if (read == null || read.type() == PageType.DICTIONARY_PAGE) {
                throw new MalformedException("the offset index points to a page without data");
            }
            return read;
        } catch (MalformedException e) {
            throw chunk.damaged(offset, e);
        }
    }

    private LeafData readRowsWithoutIndex(ChunkMeta chunk, int from, int to) throws IOException {
        Fetcher.Slice slice = fetcher.fetch(chunk, chunk.start(), chunk.length());
        Pages pages = walk(chunk, slice, chunk.start());
        List<Page> wanted = new ArrayList<>();
        int skipped = 0;
        int row = 0;
        for (Page page : pages.data()) {
            if (page.rows() < 0) {
                // rows may even go on from page to page
                wanted = pages.data();
                skipped = 0;
                row = chunk.rows();
                break;
            }
            if (row + page.rows() <= from) {
                skipped = row + page.rows();
            } else if (row < to) {
                wanted.add(page);
            }
            row += page.rows();
        }
        if (row != chunk.rows()) {
            throw chunk.damaged("its pages have %d rows, expected %d".formatted(row, chunk.rows()));
        }
        LeafData data = ChunkDecoder.decode(chunk, pages.dictionary(), wanted);
        release(chunk);
        int rows = rows(data);
        if (rows < to - skipped) {
            throw chunk.damaged("%d rows in the pages of %d".formatted(rows, to - skipped));
        }
        return RowSlice.of(
                chunk.leaf(),
                data,
                from - skipped,
                to - skipped,
                rows,
                pages.dictionary().strings() != null);
    }

    /** All pages of a chunk as they are stored; their headers and checksums are right. */
    ByteSource checkedPages(ChunkMeta chunk) throws IOException {
        Fetcher.Slice slice = fetcher.fetch(chunk, chunk.start(), chunk.length());
        fetcher.release(chunk);
        ByteSource in = slice.source(chunk.start(), (int) chunk.length());
        while (in.remaining() > 0) {
            long offset = slice.offset(in);
            try {
                Page.read(chunk, in, offset);
            } catch (MalformedException e) {
                throw chunk.damaged(offset, e);
            }
        }
        return slice.source(chunk.start(), (int) chunk.length());
    }

    /** The pages of a chunk. */
    private record Pages(ChunkDecoder.Dictionary dictionary, List<Page> data) {}

    private Pages walk(ChunkMeta chunk, Fetcher.Slice slice, long start) throws ParquetException {
        ByteSource in = slice.source(start, (int) (chunk.start() + chunk.length() - start));
        ChunkDecoder.Dictionary dictionary = known(chunk);
        List<Page> data = new ArrayList<>();
        boolean first = true;
        while (in.remaining() > 0) {
            long offset = slice.offset(in);
            try {
                Page page = Page.read(chunk, in, offset);
                if (page != null && page.type() == PageType.DICTIONARY_PAGE) {
                    if (!first) {
                        throw new MalformedException("a dictionary that is not the first page");
                    }
                    if (dictionary == null) {
                        decoded.dictionary(chunk, page);
                        dictionary = ChunkDecoder.dictionary(chunk, page);
                        keep(chunk, dictionary);
                    }
                } else if (page != null) {
                    data.add(page);
                }
            } catch (MalformedException e) {
                throw chunk.damaged(offset, e);
            }
            first = false;
        }
        decoded.data(chunk, data, 1);
        return new Pages(dictionary == null ? ChunkDecoder.Dictionary.NONE : dictionary, data);
    }

    /**
     * The dictionary of a chunk of strings, without decoding its data pages; null if it has none.
     * That all values are in it is certain only of files that keep chunks of one encoding.
     */
    public ByteStrings dictionary(int rowGroup, int leaf) throws IOException {
        ChunkMeta chunk = chunk(rowGroup, leaf);
        if (chunk.leaf().type() != PhysicalType.BYTE_ARRAY || chunk.dataStart() <= chunk.start()) {
            return null;
        }
        return dictionary(chunk, chunk.dataStart()).strings();
    }

    /**
     * Whether a chunk of strings may contain a value, by its dictionary or by its bloom filter;
     * true where there is neither. Data pages are not read.
     */
    public boolean mayContain(int rowGroup, int leaf, byte[] value) throws IOException {
        ByteStrings dictionary = dictionary(rowGroup, leaf);
        if (dictionary != null) {
            return dictionary.find(value) >= 0;
        }
        ChunkMeta chunk = chunk(rowGroup, leaf);
        if (chunk.bloom() < 0 || chunk.leaf().type() != PhysicalType.BYTE_ARRAY) {
            return true;
        }
        try {
            long hash = SplitBlockBloom.hash(value, 0, value.length);
            holdBloomBlock(chunk, hash);
            SplitBlockBloom.Place place = bloom(chunk);
            if (place.blocks() == 0) {
                return true;
            }
            long offset = place.offsetOf(hash);
            Fetcher.Slice block = fetcher.fetch(chunk, offset, SplitBlockBloom.BLOCK_BYTES);
            return SplitBlockBloom.mayContain(
                    block.source(offset, SplitBlockBloom.BLOCK_BYTES), hash);
        } catch (MalformedException e) {
            throw chunk.damaged(
                    "bloom filter at offset %d: %s".formatted(chunk.bloom(), e.getMessage()));
        }
    }

    /**
     * Reads a bloom filter's block for a hash in the same round as its header. The usual header is
     * shorter than a block, so the filter's length tells where the block is; else it is read again.
     */
    private void holdBloomBlock(ChunkMeta chunk, long hash) throws IOException {
        int length = chunk.bloomLength();
        int blockBytes = SplitBlockBloom.BLOCK_BYTES;
        int headerBytes = SplitBlockBloom.Place.MAX_HEADER_BYTES;
        if (!isRemote() || length < headerBytes || length > reader().size() - chunk.bloom()) {
            return;
        }
        SplitBlockBloom.Place likely =
                new SplitBlockBloom.Place(chunk.bloom() + length % blockBytes, length / blockBytes);
        List<Fetcher.Range> ranges = new ArrayList<>();
        ranges.add(new Fetcher.Range(chunk, likely.offsetOf(hash), blockBytes));
        if (kept.get(Kind.BLOOM_HEADER, chunk.bloom(), SplitBlockBloom.Place.class) == null) {
            ranges.add(new Fetcher.Range(chunk, chunk.bloom(), headerBytes));
        }
        fetcher.hold(ranges);
    }

    /** The whole bloom filter of a chunk; null if it has none that can be read. */
    SplitBlockBloom bloomFilter(ChunkMeta chunk) throws IOException, MalformedException {
        if (chunk.bloom() < 0) {
            return null;
        }
        SplitBlockBloom.Place place = bloom(chunk);
        if (place.blocks() == 0) {
            return null;
        }
        int length = place.blocks() * SplitBlockBloom.BLOCK_BYTES;
        Fetcher.Slice blocks = fetcher.fetch(chunk, place.offset(), length);
        return SplitBlockBloom.read(blocks.source(place.offset(), length));
    }

    private SplitBlockBloom.Place bloom(ChunkMeta chunk) throws IOException, MalformedException {
        SplitBlockBloom.Place known =
                kept.get(Kind.BLOOM_HEADER, chunk.bloom(), SplitBlockBloom.Place.class);
        if (known == null) {
            long fileSize = fetcher.reader().size();
            int length =
                    (int)
                            Math.min(
                                    SplitBlockBloom.Place.MAX_HEADER_BYTES,
                                    fileSize - chunk.bloom());
            Fetcher.Slice header = fetcher.fetch(chunk, chunk.bloom(), length);
            known =
                    SplitBlockBloom.Place.read(
                            header.source(chunk.bloom(), length), chunk.bloom(), fileSize);
            kept.put(Kind.BLOOM_HEADER, chunk.bloom(), known, SplitBlockBloom.Place.MEMORY_BYTES);
        }
        return known;
    }

    private ChunkDecoder.Dictionary dictionary(ChunkMeta chunk, long dataStart) throws IOException {
        ChunkDecoder.Dictionary known = known(chunk);
        if (known != null) {
            return known;
        }
        long start = chunk.start();
        Fetcher.Slice slice = fetcher.fetch(chunk, start, dataStart - start);
        try {
            Page page = Page.read(chunk, slice.source(start, (int) (dataStart - start)), start);
            if (page == null || page.type() != PageType.DICTIONARY_PAGE) {
                throw new MalformedException("no dictionary page before the data pages");
            }
            decoded.dictionary(chunk, page);
            known = ChunkDecoder.dictionary(chunk, page);
        } catch (MalformedException e) {
            throw chunk.damaged(start, e);
        }
        dictionaries.put(chunk, known);
        keep(chunk, known);
        return known;
    }

    private void keep(ChunkMeta chunk, ChunkDecoder.Dictionary dictionary) {
        kept.put(Kind.DICTIONARY, chunk.start(), dictionary, dictionary.memoryBytes());
    }

    /** A dictionary that was decoded before; null if it is not there any more. */
    private ChunkDecoder.Dictionary known(ChunkMeta chunk) {
        ChunkDecoder.Dictionary here = dictionaries.get(chunk);
        return here != null
                ? here
                : kept.get(Kind.DICTIONARY, chunk.start(), ChunkDecoder.Dictionary.class);
    }

    /**
     * What the column index says of the pages of a chunk; null if it has none, or no offset index.
     */
    public ColumnBounds bounds(int rowGroup, int leaf) throws IOException {
        return indexes.bounds(chunk(rowGroup, leaf), fetcher);
    }

    /**
     * Reads the chunks of these leaves in few reads, and keeps their bytes until the chunk has been
     * decoded.
     */
    public void prefetch(int rowGroup, int... leaves) throws IOException {
        List<Fetcher.Range> ranges = new ArrayList<>(leaves.length);
        for (int leaf : leaves) {
            ChunkMeta chunk = chunk(rowGroup, leaf);
            addWhole(chunk, ranges);
        }
        fetcher.readAhead(ranges);
    }

    /**
     * Reads in one round what a scan will decode, and keeps the bytes as long as this view lives.
     *
     * @param leaves whose pages are needed
     * @param dictionaryLeaves of which only the dictionary is needed
     */
    public void hold(int rowGroup, RowSelection rows, int[] leaves, BitSet dictionaryLeaves)
            throws IOException {
        List<Fetcher.Range> ranges = new ArrayList<>();
        for (int leaf : leaves) {
            if (rows.count() == rows(rowGroup)) {
                addWhole(chunk(rowGroup, leaf), ranges);
            } else {
                addRows(chunk(rowGroup, leaf), rows, ranges);
            }
        }
        for (int leaf : dictionaryLeaves.stream().toArray()) {
            ChunkMeta chunk = chunk(rowGroup, leaf);
            long length = chunk.dataStart() - chunk.start();
            if (length > 0 && length <= Limits.PAGE_BYTES && known(chunk) == null) {
                ranges.add(new Fetcher.Range(chunk, chunk.start(), (int) length));
            }
        }
        fetcher.hold(ranges);
    }

    private static void addWhole(ChunkMeta chunk, List<Fetcher.Range> ranges) {
        // what does not fit one array is read, or refused, when it is decoded
        if (chunk.length() <= Integer.MAX_VALUE - 16) {
            ranges.add(new Fetcher.Range(chunk, chunk.start(), (int) chunk.length()));
        }
    }

    /** Reads ahead what {@link #readRows} of these leaves and rows needs. */
    public void prefetchRows(int rowGroup, int[] leaves, long fromRow, long toRow)
            throws IOException {
        Objects.checkFromToIndex(fromRow, toRow, rows(rowGroup));
        prefetchRows(rowGroup, leaves, RowSelection.range((int) fromRow, (int) toRow));
    }

    /** Likewise for rows that need not be neighbours. */
    public void prefetchRows(int rowGroup, int[] leaves, RowSelection rows) throws IOException {
        if (rows.count() == 0) {
            return;
        }
        List<Fetcher.Range> ranges = new ArrayList<>(2 * leaves.length);
        for (int leaf : leaves) {
            addRows(chunk(rowGroup, leaf), rows, ranges);
        }
        fetcher.readAhead(ranges);
    }

    /** Adds the pages that hold some rows, at least one, and the dictionary. */
    private void addRows(ChunkMeta chunk, RowSelection rows, List<Fetcher.Range> ranges)
            throws IOException {
        PageOffsets offsets = indexes.offsets(chunk, fetcher);
        if (offsets == null) {
            addWhole(chunk, ranges);
            return;
        }
        long dictionary = offsets.offset()[0] - chunk.start();
        if (dictionary > 0 && dictionary <= Integer.MAX_VALUE - 16 && known(chunk) == null) {
            ranges.add(new Fetcher.Range(chunk, chunk.start(), (int) dictionary));
        }
        BitSet pages = rows.pages(offsets);
        for (int first = pages.nextSetBit(0); first >= 0; ) {
            int last = pages.nextClearBit(first) - 1;
            long start = offsets.offset()[first];
            long length = offsets.offset()[last] + offsets.length()[last] - start;
            if (length <= Integer.MAX_VALUE - 16) {
                ranges.add(new Fetcher.Range(chunk, start, (int) length));
            }
            first = pages.nextSetBit(last + 1);
        }
    }
}
