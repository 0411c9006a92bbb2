package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Annotation;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import org.apache.parquet.format.BoundaryOrder;
import org.apache.parquet.format.ColumnIndex;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.OffsetIndex;
import org.apache.parquet.format.PageEncodingStats;
import org.apache.parquet.format.PageLocation;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.Statistics;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes column chunks: a dictionary page where the leaf has one, then data pages. Holds the
 * scratch space that chunks share; not thread-safe.
 *
 * <p>Pages are sized by what their entries are thought to take, so that a look-up of one row
 * decodes little, and in powers of two, so that leaves with the same levels are cut at the same
 * rows and share the encoded levels.
 */
final class ChunkWriter implements AutoCloseable {

    private static final int MIN_PAGE_ENTRIES = 1 << 10;
    private static final int MAX_PAGE_ENTRIES = 1 << 13;

    /**
     * The entries per page of a chunk without values. Lookups skip such chunks, and levels pack
     * better in large pages.
     */
    private static final int EMPTY_PAGE_ENTRIES = 1 << 17;

    /**
     * The entries per page of a chunk with one constant value, which most lookups take from the
     * footer.
     */
    private static final int CONSTANT_PAGE_ENTRIES = 1 << 15;

    /** If a chunk's strings take this many bytes, its pages are also limited by size. */
    private static final int LARGE_STRINGS = 1 << 22;

    /** A dictionary above this size is written only if its values repeat often enough on average. */
    static final int LARGE_DICTIONARY = 1 << 19;

    private static final int LEAST_REPETITIONS = 4;

    /**
     * Strings without a dictionary are checked, hashed, compared and encoded. Up to so many bytes
     * of them are first copied into their order, so that only one pass misses the caches.
     */
    private static final int MAX_GATHERED = 1 << 24;

    /**
     * The metadata and page indexes of a written chunk.
     *
     * @param metadata the chunk's part of the footer
     * @param columnIndex bounds of its pages; null if it has none
     * @param offsetIndex places of its pages
     * @param bloom its values, to be written behind the row group; null if it has a dictionary
     */
    record Chunk(
            ColumnMetaData metadata,
            ColumnIndex columnIndex,
            OffsetIndex offsetIndex,
            SplitBlockBloom bloom) {}

    private final PageWriter pages;
    private final LocalDictionary dictionary = new LocalDictionary();

    ChunkWriter(OutputStream out) {
        this.pages = new PageWriter(out);
    }

    /** Forgets the levels of a row group. */
    void endRowGroup() {
        pages.levels().clear();
    }

    @Override
    public void close() {
        pages.close();
    }

    /**
     * Writes a chunk.
     *
     * @param distinct whether equal strings have one id; without, there is no dictionary
     * @param position the file offset at which the chunk begins
     * @param rows rows of the row group
     */
    Chunk write(
            Leaf leaf,
            ColumnOptions wanted,
            LeafData given,
            boolean distinct,
            int rows,
            long position)
            throws IOException {
        ColumnOptions options = wanted;
        LeafData data = given;
        int mostDistinct = data.valueCount();
        boolean mapped = wanted.encoding() == Encoding.DICTIONARY && distinct;
        if (mapped) {
            dictionary.map(data.ids(), data.valueCount(), data.strings().size());
            if (isTooLarge(dictionary, data)) {
                mostDistinct = dictionary.size();
                dictionary.clear();
                mapped = false;
                if (data.stringBytes(0, data.valueCount()) <= MAX_GATHERED) {
                    data = data.gathered();
                }
            }
        }
        if (leaf.annotation() == Annotation.STRING && !isValid(data, mapped)) {
            dictionary.clear();
            return write(leaf, wanted, Utf8Validator.repaired(data), distinct, rows, position);
        }
        SplitBlockBloom bloom = null;
        if (wanted.encoding() == Encoding.DICTIONARY && !mapped) {
            bloom = bloom(data, mostDistinct);
            options = wanted.withEncoding(Encoding.DELTA_LENGTH_BYTE_ARRAY);
        }
        if (leaf.type() == PhysicalType.INT64
                && wanted.codec() == Codec.ZSTD
                && wanted.compressedLevels()) {
            options =
                    wanted.withEncoding(
                            pages.arePlainSmaller(data)
                                    ? Encoding.PLAIN
                                    : Encoding.DELTA_BINARY_PACKED);
        }
        boolean withDictionary = options.encoding() == Encoding.DICTIONARY;
        PageCuts cuts = cuts(leaf, options, data);
        if (cuts.row()[cuts.pages()] != rows) {
            throw new IllegalArgumentException(
                    "column %s has %d rows, its row group %d"
                            .formatted(leaf.path(), cuts.row()[cuts.pages()], rows));
        }
        ColumnMetaData metadata = metadata(leaf, options, data, position);
        int[] ids = withDictionary ? dictionary.ids() : data.ids();
        pages.begin(leaf, options, data, ids, position);
        if (withDictionary) {
            metadata.setDictionary_page_offset(position);
            pages.writeDictionary(data.strings(), dictionary.used(), dictionary.size());
            metadata.addToEncoding_stats(
                    new PageEncodingStats(
                            PageType.DICTIONARY_PAGE, org.apache.parquet.format.Encoding.PLAIN, 1));
        }
        metadata.setData_page_offset(pages.position());
        metadata.addToEncoding_stats(
                new PageEncodingStats(
                        options.compressedLevels() ? PageType.DATA_PAGE : PageType.DATA_PAGE_V2,
                        PageWriter.thrift(options.encoding()),
                        cuts.pages()));

        List<PageLocation> locations = new ArrayList<>(cuts.pages());
        PageBounds bounds =
                options.bounds()
                        ? new PageBounds(leaf, data, withDictionary ? dictionary : null)
                        : null;
        ColumnIndexBuilder index = bounds == null ? null : new ColumnIndexBuilder(cuts.pages());
        int value = 0;
        for (int page = 0; page < cuts.pages(); page++) {
            long start = pages.position();
            int from = cuts.entry()[page];
            int to = cuts.entry()[page + 1];
            int end = pages.writeData(from, to, cuts.row()[page + 1] - cuts.row()[page], value);
            locations.add(
                    new PageLocation(
                            start, Math.toIntExact(pages.position() - start), cuts.row()[page]));
            if (index != null) {
                index.page(bounds, value, end, to - from - (end - value));
            }
            value = end;
        }
        if (value != data.valueCount()) {
            throw new IllegalArgumentException(
                    "column %s has %d values, its levels make it %d"
                            .formatted(leaf.path(), data.valueCount(), value));
        }
        pages.end();
        if (withDictionary) {
            dictionary.clear();
        }
        metadata.setTotal_compressed_size(pages.position() - position);
        metadata.setTotal_uncompressed_size(pages.uncompressed());
        metadata.setStatistics(statistics(data, bounds));
        return new Chunk(
                metadata, index == null ? null : index.build(), new OffsetIndex(locations), bloom);
    }

    private boolean isValid(LeafData data, boolean mapped) {
        return mapped
                ? Utf8Validator.isValid(data.strings(), dictionary.used(), dictionary.size())
                : Utf8Validator.isValid(data);
    }

    /**
     * Whether reading one row would mean to read a large dictionary that saves little, because
     * values hardly repeat: one of a hundred thousand request ids, for instance.
     */
    private static boolean isTooLarge(LocalDictionary dictionary, LeafData data) {
        if (dictionary.size() <= data.valueCount() / LEAST_REPETITIONS) {
            return false;
        }
        long bytes = 0;
        for (int i = 0; i < dictionary.size() && bytes <= LARGE_DICTIONARY; i++) {
            bytes += data.strings().length(dictionary.used()[i]);
        }
        return bytes > LARGE_DICTIONARY;
    }

    private static SplitBlockBloom bloom(LeafData data, int mostDistinct) {
        SplitBlockBloom bloom = new SplitBlockBloom(mostDistinct);
        ByteStrings strings = data.strings();
        for (int i = 0; i < data.valueCount(); i++) {
            int id = data.id(i);
            bloom.add(strings.bytes(), strings.offset(id), strings.length(id));
        }
        bloom.fold();
        return bloom;
    }

    private PageCuts cuts(Leaf leaf, ColumnOptions options, LeafData data) {
        if (data.valueCount() == 0) {
            return pages.levels().cuts(data.repetition(), data.entries(), EMPTY_PAGE_ENTRIES);
        }
        if (options.bounds() && ConstantChunks.isConstant(data)) {
            return pages.levels().cuts(data.repetition(), data.entries(), CONSTANT_PAGE_ENTRIES);
        }
        double present = (double) data.valueCount() / data.entries();
        int strings = 0;
        double valueBytes =
                switch (options.encoding()) {
                    case DICTIONARY -> BitPacking.width(dictionary.size()) / 8.0;
                    case DELTA_BINARY_PACKED -> leaf.type() == PhysicalType.INT32 ? 2 : 4;
                    case PLAIN, DELTA_LENGTH_BYTE_ARRAY ->
                            switch (leaf.type()) {
                                case BOOLEAN -> 1 / 8.0;
                                case INT32 -> 4;
                                case INT64, DOUBLE -> 8;
                                case BYTE_ARRAY -> {
                                    long bytes = data.stringBytes(0, data.valueCount());
                                    strings = (int) Math.min(bytes, Integer.MAX_VALUE);
                                    yield Math.max(1, (double) bytes / data.valueCount());
                                }
                            };
                };
        double entries = PageWriter.PAGE_BYTES / Math.max(present * valueBytes, 1e-3);
        int pageEntries =
                Integer.highestOneBit(
                        (int) Math.clamp(entries, MIN_PAGE_ENTRIES, MAX_PAGE_ENTRIES));
        return strings >= LARGE_STRINGS
                ? PageCuts.byEntriesAndBytes(data, leaf.maxDefinition(), pageEntries)
                : pages.levels().cuts(data.repetition(), data.entries(), pageEntries);
    }

    private static ColumnMetaData metadata(
            Leaf leaf, ColumnOptions options, LeafData data, long position) {
        List<org.apache.parquet.format.Encoding> encodings = new ArrayList<>(3);
        encodings.add(PageWriter.thrift(options.encoding()));
        encodings.add(org.apache.parquet.format.Encoding.RLE);
        if (options.encoding() == Encoding.DICTIONARY) {
            encodings.add(org.apache.parquet.format.Encoding.PLAIN);
        }
        return new ColumnMetaData(
                SchemaElements.type(leaf.type()),
                encodings,
                List.of(leaf.path().split("\\.")),
                switch (options.codec()) {
                    case NONE -> CompressionCodec.UNCOMPRESSED;
                    case SNAPPY -> CompressionCodec.SNAPPY;
                    case ZSTD -> CompressionCodec.ZSTD;
                },
                data.entries(),
                0,
                0,
                position);
    }

    private static Statistics statistics(LeafData data, PageBounds bounds) {
        Statistics statistics = new Statistics().setNull_count(data.entries() - data.valueCount());
        if (bounds != null && bounds.hasChunk()) {
            PageBounds.Bound min = bounds.chunkMin();
            PageBounds.Bound max = bounds.chunkMax();
            statistics
                    .setMin_value(min.bytes())
                    .setIs_min_value_exact(min.exact())
                    .setMax_value(max.bytes())
                    .setIs_max_value_exact(max.exact());
        }
        return statistics;
    }

    /** Collects the bounds of pages; gives up where a page has values but no bounds (only NaN). */
    private static final class ColumnIndexBuilder {
        private final List<Boolean> nullPages;
        private final List<ByteBuffer> mins;
        private final List<ByteBuffer> maxs;
        private final List<Long> nullCounts;
        private byte[] lastMin;
        private byte[] lastMax;
        private boolean ascending = true;
        private boolean descending = true;
        private boolean usable = true;

        ColumnIndexBuilder(int pages) {
            nullPages = new ArrayList<>(pages);
            mins = new ArrayList<>(pages);
            maxs = new ArrayList<>(pages);
            nullCounts = new ArrayList<>(pages);
        }

        void page(PageBounds bounds, int from, int to, int nulls) {
            nullCounts.add((long) nulls);
            nullPages.add(from == to);
            if (bounds.page(from, to)) {
                byte[] min = bounds.pageMin().bytes();
                byte[] max = bounds.pageMax().bytes();
                if (lastMin != null) {
                    int minOrder = bounds.compareWritten(lastMin, min);
                    int maxOrder = bounds.compareWritten(lastMax, max);
                    ascending &= minOrder <= 0 && maxOrder <= 0;
                    descending &= minOrder >= 0 && maxOrder >= 0;
                }
                lastMin = min;
                lastMax = max;
                mins.add(ByteBuffer.wrap(min));
                maxs.add(ByteBuffer.wrap(max));
            } else {
                usable &= from == to;
                mins.add(ByteBuffer.allocate(0));
                maxs.add(ByteBuffer.allocate(0));
            }
        }

        /** The index; null if there can be none. */
        ColumnIndex build() {
            if (!usable) {
                return null;
            }
            BoundaryOrder order =
                    ascending
                            ? BoundaryOrder.ASCENDING
                            : descending ? BoundaryOrder.DESCENDING : BoundaryOrder.UNORDERED;
            return new ColumnIndex(nullPages, mins, maxs, order).setNull_counts(nullCounts);
        }
    }
}
