package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.DictionaryPageHeader;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;

import java.io.IOException;
import java.io.OutputStream;
import java.util.zip.CRC32;

/**
 * Writes the pages of one chunk after the other: data pages of version 2, or of version 1 where
 * levels are to be compressed. Holds the scratch space that pages share; not thread-safe.
 *
 * <p>In a page of version 1, zstd compresses the levels apart from the values, since leaves that
 * repeat together have the same levels. Its frames may follow each other (RFC 8878, 3.1).
 */
final class PageWriter implements AutoCloseable {

    /**
     * The approximate size of a page's values. Larger pages save hardly any disk, and slow down the
     * reading of single traces, which need a page of each column.
     */
    static final int PAGE_BYTES = 1 << 14;

    /** From this size on, strings and their lengths are compressed separately. */
    private static final int LEAST_STRINGS_APART = 1 << 12;

    /** Scratch space that a very large row has grown beyond this is freed after its chunk. */
    private static final int MAX_KEPT_BYTES = 1 << 23;

    private static final int TRIED_NUMBERS = 1 << 9;

    /**
     * PLAIN numbers take longer to read, so they have to be smaller than this fraction of the delta
     * encoding.
     */
    private static final double PLAIN_PART = 0.8;

    private final OutputStream out;
    private final Compressor compressor = new Compressor();
    private final ValueEncoder encoder = new ValueEncoder();
    private final LevelCache levels = new LevelCache();
    private final ByteSink plain = new ByteSink(PAGE_BYTES);
    private final ByteSink packed = new ByteSink(PAGE_BYTES);
    private final ByteSink header = new ByteSink(256);
    private final CRC32 crc = new CRC32();

    // State of the current chunk.
    private Leaf leaf;
    private ColumnOptions options;
    private LeafData data;
    private int[] ids;
    private CompressionTrials trials;
    private long position;
    private long uncompressed;

    PageWriter(OutputStream out) {
        this.out = out;
    }

    /**
     * Begins a chunk.
     *
     * @param chunkIds for strings, the ID to write for each value
     * @param start the file offset at which the chunk begins
     */
    void begin(
            Leaf chunkLeaf,
            ColumnOptions chunkOptions,
            LeafData chunkData,
            int[] chunkIds,
            long start) {
        leaf = chunkLeaf;
        options = chunkOptions;
        data = chunkData;
        ids = chunkIds;
        trials = new CompressionTrials();
        position = start;
        uncompressed = 0;
    }

    /**
     * Whether 64-bit integers compress clearly better as PLAIN than delta-encoded, as the start
     * times of spans do, since few are near those of the next trace. Tests the first values.
     */
    boolean arePlainSmaller(LeafData numbers) {
        int count = Math.min(numbers.valueCount(), TRIED_NUMBERS);
        plain.clear();
        encoder.delta(PhysicalType.INT64, numbers.numbers(), 0, count, Codec.ZSTD, plain);
        int delta = Math.min(plain.size, compressedSize());
        plain.clear();
        encoder.plain(PhysicalType.INT64, numbers.numbers(), 0, count, plain);
        return compressedSize() < delta * PLAIN_PART;
    }

    private int compressedSize() {
        packed.clear();
        compressor.compress(Codec.ZSTD, plain.bytes, 0, plain.size, packed);
        return packed.size;
    }

    /** Releases the chunk. */
    void end() {
        data = null;
        ids = null;
        plain.clearAndShrink(MAX_KEPT_BYTES);
        packed.clearAndShrink(MAX_KEPT_BYTES);
    }

    /** Returns the file offset at which the next page begins. */
    long position() {
        return position;
    }

    /** Bytes of the chunk's pages so far, decompressed. */
    long uncompressed() {
        return uncompressed;
    }

    /** The levels of the row group that is being written. */
    LevelCache levels() {
        return levels;
    }

    @Override
    public void close() {
        compressor.close();
    }

    /**
     * Writes a dictionary page.
     *
     * @param used the dictionary's strings, by their ids in {@code strings}
     */
    void writeDictionary(ByteStrings strings, int[] used, int size) throws IOException {
        plain.clear();
        encoder.plain(strings, used, 0, size, plain);
        packed.clear();
        compressor.compress(options.codec(), plain.bytes, 0, plain.size, packed);
        write(
                new PageHeader(PageType.DICTIONARY_PAGE, plain.size, packed.size)
                        .setDictionary_page_header(
                                new DictionaryPageHeader(
                                        size, org.apache.parquet.format.Encoding.PLAIN)));
    }

    /**
     * Writes a data page.
     *
     * @param from the page's first entry
     * @param to the entry after its last
     * @param rows the number of rows in the page
     * @param value the page's first value
     * @return the value after its last
     * @throws IllegalArgumentException if the levels have more values than there are
     */
    int writeData(int from, int to, int rows, int value) throws IOException {
        int entries = to - from;
        int end = value + entries;
        LevelCache.Page repetition = null;
        LevelCache.Page definition = null;
        if (leaf.maxRepetition() > 0) {
            repetition = levels.page(data.repetition(), from, to, leaf.maxRepetition());
        }
        if (leaf.maxDefinition() > 0) {
            definition = levels.page(data.definition(), from, to, leaf.maxDefinition());
            end = value + levels.count(data.definition(), from, to, leaf.maxDefinition());
        }
        if (end > data.valueCount()) {
            throw new IllegalArgumentException(
                    "column %s has %d values, fewer than its definition levels require"
                            .formatted(leaf.path(), data.valueCount()));
        }
        plain.clear();
        packed.clear();
        if (options.compressedLevels()) {
            writeVersion1(repetition, definition, entries, value, end);
        } else {
            writeVersion2(repetition, definition, entries, rows, value, end);
        }
        return end;
    }

    private void writeVersion1(
            LevelCache.Page repetition, LevelCache.Page definition, int entries, int value, int end)
            throws IOException {
        int apart = addLevels(repetition) + addLevels(definition);
        int stringBytes = encode(value, end);
        if (options.codec() == Codec.ZSTD && stringBytes >= LEAST_STRINGS_APART) {
            int lengths = plain.size - stringBytes;
            compressor.compress(Codec.ZSTD, plain.bytes, 0, lengths, packed);
            compress(lengths);
        } else if (plain.size > 0 || packed.size == 0) {
            compress(0);
        }
        write(
                new PageHeader(PageType.DATA_PAGE, apart + plain.size, packed.size)
                        .setData_page_header(
                                new DataPageHeader(
                                        entries,
                                        thrift(options.encoding()),
                                        org.apache.parquet.format.Encoding.RLE,
                                        org.apache.parquet.format.Encoding.RLE)));
    }

    /**
     * Appends levels to the uncompressed buffer, or compresses them separately if they are large
     * and the buffer is empty.
     *
     * @return how many bytes were compressed apart
     */
    private int addLevels(LevelCache.Page page) {
        if (page == null) {
            return 0;
        }
        if (options.codec() == Codec.ZSTD && page.isLarge() && plain.size == 0) {
            byte[] compressed = levels.compressed(page, compressor);
            packed.write(compressed, 0, compressed.length);
            return page.prefixedLength();
        }
        page.writePrefixed(plain);
        return 0;
    }

    /** Compresses {@link #plain} from a place on. */
    private void compress(int from) {
        int length = plain.size - from;
        if (options.codec() != Codec.ZSTD || trials.isWorthwhile()) {
            int before = packed.size;
            compressor.compress(options.codec(), plain.bytes, from, length, packed);
            trials.add(length, packed.size - before);
        } else {
            ZstdFrame.writeStored(plain.bytes, from, length, packed);
        }
    }

    private void writeVersion2(
            LevelCache.Page repetition,
            LevelCache.Page definition,
            int entries,
            int rows,
            int value,
            int end)
            throws IOException {
        int repetitionBytes = repetition == null ? 0 : repetition.bytes.length;
        if (repetition != null) {
            packed.write(repetition.bytes, 0, repetitionBytes);
        }
        if (definition != null) {
            packed.write(definition.bytes, 0, definition.bytes.length);
        }
        int levelBytes = packed.size;
        encode(value, end);
        boolean compressed = false;
        if (options.codec() != Codec.NONE && plain.size > 0) {
            compressor.compress(options.codec(), plain.bytes, 0, plain.size, packed);
            compressed = packed.size - levelBytes < plain.size;
        }
        if (!compressed) {
            packed.size = levelBytes;
            packed.write(plain.bytes, 0, plain.size);
        }
        write(
                new PageHeader(PageType.DATA_PAGE_V2, levelBytes + plain.size, packed.size)
                        .setData_page_header_v2(
                                new DataPageHeaderV2(
                                                entries,
                                                entries - (end - value),
                                                rows,
                                                thrift(options.encoding()),
                                                levelBytes - repetitionBytes,
                                                repetitionBytes)
                                        .setIs_compressed(compressed)));
    }

    /**
     * Appends the values {@code [from, to)} to {@link #plain}.
     *
     * @return how many bytes at the end are strings without their lengths
     */
    private int encode(int from, int to) {
        switch (options.encoding()) {
            case DICTIONARY -> encoder.ids(ids, from, to, options.codec(), plain);
            case DELTA_LENGTH_BYTE_ARRAY -> {
                return encoder.deltaLengths(data.strings(), ids, from, to, options.codec(), plain);
            }
            case DELTA_BINARY_PACKED ->
                    encoder.delta(leaf.type(), data.numbers(), from, to, options.codec(), plain);
            case PLAIN -> {
                if (leaf.type() == PhysicalType.BYTE_ARRAY) {
                    encoder.plain(data.strings(), ids, from, to, plain);
                } else {
                    encoder.plain(leaf.type(), data.numbers(), from, to, plain);
                }
            }
        }
        return 0;
    }

    /** Writes a header and the content of {@link #packed}. */
    private void write(PageHeader page) throws IOException {
        crc.reset();
        crc.update(packed.bytes, 0, packed.size);
        page.setCrc((int) crc.getValue());
        header.clear();
        Thrift.write(page, header);
        out.write(header.bytes, 0, header.size);
        out.write(packed.bytes, 0, packed.size);
        position += header.size + packed.size;
        uncompressed += header.size + page.getUncompressed_page_size();
    }

    /** An encoding of data pages, as the format names it. */
    static org.apache.parquet.format.Encoding thrift(Encoding encoding) {
        return switch (encoding) {
            case PLAIN -> org.apache.parquet.format.Encoding.PLAIN;
            case DICTIONARY -> org.apache.parquet.format.Encoding.RLE_DICTIONARY;
            case DELTA_BINARY_PACKED -> org.apache.parquet.format.Encoding.DELTA_BINARY_PACKED;
            case DELTA_LENGTH_BYTE_ARRAY ->
                    org.apache.parquet.format.Encoding.DELTA_LENGTH_BYTE_ARRAY;
        };
    }
}
