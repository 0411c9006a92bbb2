package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.model.LittleEndian;
import io.tempo.core.parquet.schema.Annotation;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.PageType;

import java.util.Arrays;
import java.util.List;

/**
 * Decodes pages of one chunk, one after another, into arrays for all of them. Ids of a dictionary
 * stay ids; strings of pages without one are appended to the dictionary's. For one use by one
 * thread.
 */
final class ChunkDecoder {

    private final ChunkMeta chunk;
    private final PhysicalType type;
    private final byte[] repetition;
    private final byte[] definition;
    private final ByteStrings dictionary;
    private final long[] numberDictionary;
    private int[] ids;
    private long[] numbers;
    private StringsBuilder strings;
    private byte[] scratch = new byte[0];
    private int entries;
    private int values;

    /** A dictionary page, decoded: one of the two, or neither where there is no such page. */
    record Dictionary(ByteStrings strings, long[] numbers) {
        static final Dictionary NONE = new Dictionary(null, null);

        /** How many values it has. */
        int size() {
            return strings != null ? strings.size() : numbers != null ? numbers.length : 0;
        }

        /** Heap bytes held. */
        long memoryBytes() {
            return (strings == null ? 0 : strings.memoryBytes())
                    + (numbers == null ? 0 : 8L * numbers.length);
        }
    }

    private ChunkDecoder(
            ChunkMeta chunk,
            Dictionary dictionary,
            int entryCount,
            int valueCount,
            boolean repeats,
            boolean defines) {
        this.chunk = chunk;
        this.type = chunk.leaf().type();
        this.dictionary = dictionary.strings();
        this.numberDictionary = dictionary.numbers();
        this.repetition = repeats && chunk.leaf().maxRepetition() > 0 ? new byte[entryCount] : null;
        this.definition = defines && chunk.leaf().maxDefinition() > 0 ? new byte[entryCount] : null;
        this.ids = type == PhysicalType.BYTE_ARRAY ? new int[valueCount] : null;
        this.numbers = type == PhysicalType.BYTE_ARRAY ? null : new long[valueCount];
    }

    /** Decodes data pages, which together have no more entries than the chunk. */
    static LeafData decode(ChunkMeta chunk, Dictionary dictionary, List<Page> pages)
            throws ParquetException {
        return decode(chunk, dictionary, pages, true);
    }

    /** Decodes all data pages of a chunk, without repetition levels. */
    static LeafData decodeDefined(ChunkMeta chunk, Dictionary dictionary, List<Page> pages)
            throws ParquetException {
        checkEntries(chunk, pages);
        return decode(chunk, dictionary, pages, false);
    }

    private static LeafData decode(
            ChunkMeta chunk, Dictionary dictionary, List<Page> pages, boolean repeats)
            throws ParquetException {
        long entryCount = 0;
        long valueCount = 0;
        for (Page page : pages) {
            entryCount += page.entries();
            valueCount += page.entries() - Math.max(page.nulls(), 0);
        }
        if (entryCount == chunk.entries() && chunk.nulls() > 0) {
            // pages of version 1 do not say; a wrong number costs a copy
            valueCount = Math.min(valueCount, entryCount - chunk.nulls());
        }
        if (entryCount > chunk.entries()) {
            throw chunk.damaged(
                    "its pages have %d entries, expected %d"
                            .formatted(entryCount, chunk.entries()));
        }
        ChunkDecoder decoder =
                new ChunkDecoder(
                        chunk, dictionary, (int) entryCount, (int) valueCount, repeats, true);
        for (Page page : pages) {
            try {
                decoder.decode(page);
            } catch (MalformedException e) {
                throw chunk.damaged(page.offset(), e);
            }
        }
        return decoder.result();
    }

    /**
     * Decodes the values of all data pages of a chunk, without levels.
     *
     * @param known the definition levels of the chunk, decoded before; null if every entry has a
     *     value
     */
    static LeafData decodeValues(
            ChunkMeta chunk, Dictionary dictionary, List<Page> pages, byte[] known)
            throws ParquetException {
        checkEntries(chunk, pages);
        int max = chunk.leaf().maxDefinition();
        int valueCount =
                known == null ? chunk.entries() : LevelArrays.count(known, 0, known.length, max);
        ChunkDecoder decoder = new ChunkDecoder(chunk, dictionary, 0, valueCount, false, false);
        for (Page page : pages) {
            try {
                decoder.decodeValues(page, known);
            } catch (MalformedException e) {
                throw chunk.damaged(page.offset(), e);
            }
        }
        return decoder.result();
    }

    /**
     * Decodes the entries of some rows, without their repetition levels, and without definition
     * levels where the footer says that every entry has a value.
     *
     * @param pages the pages that the rows lie in
     * @param before rows of the first page that come before them
     * @param last rows of the last page up to their end; {@link Integer#MAX_VALUE} for all
     */
    static LeafData decodeRows(
            ChunkMeta chunk, Dictionary dictionary, List<Page> pages, int before, int last)
            throws ParquetException {
        long entryCount = 0;
        for (Page page : pages) {
            entryCount += page.entries();
        }
        if (entryCount > chunk.entries()) {
            throw chunk.damaged(
                    "its pages have %d entries, expected %d"
                            .formatted(entryCount, chunk.entries()));
        }
        boolean defines = chunk.nulls() != 0;
        int valueCount = (int) entryCount;
        if (chunk.nulls() > 0) {
            // about as many as elsewhere in the chunk; a wrong number costs a copy
            long present = chunk.entries() - chunk.nulls();
            valueCount = (int) (entryCount * present / chunk.entries());
        }
        ChunkDecoder decoder =
                new ChunkDecoder(
                        chunk, dictionary, (int) entryCount, valueCount, false, defines);
        for (int i = 0; i < pages.size(); i++) {
            Page page = pages.get(i);
            try {
                decoder.decodeRows(
                        page, i == 0 ? before : 0, i == pages.size() - 1 ? last : Integer.MAX_VALUE);
            } catch (MalformedException e) {
                throw chunk.damaged(page.offset(), e);
            }
        }
        return decoder.untrimmed();
    }

    /** Decodes a page, and keeps only what belongs to its rows {@code [fromRow, toRow)}. */
    private void decodeRows(Page page, int fromRow, int toRow) throws MalformedException {
        Body body = body(page);
        int count = page.entries();
        int from = fromRow;
        int to = Math.min(count, toRow);
        if (chunk.leaf().maxRepetition() > 0) {
            to = count;
            if (fromRow > 0 || toRow < Integer.MAX_VALUE) {
                byte[] levels = new byte[count];
                int max = chunk.leaf().maxRepetition();
                RleDecoder.decode(body.repetition, LevelArrays.width(max), max, levels, 0, count);
                from = LevelArrays.position(levels, 0, fromRow);
                to = LevelArrays.position(levels, 0, toRow);
            }
        }
        int fromValue = from;
        int toValue = to;
        int present = count;
        if (definition != null) {
            int max = chunk.leaf().maxDefinition();
            levels(body.definition, max, definition, count);
            fromValue = LevelArrays.count(definition, entries, entries + from, max);
            toValue = fromValue + LevelArrays.count(definition, entries + from, entries + to, max);
            present = toValue + LevelArrays.count(definition, entries + to, entries + count, max);
            System.arraycopy(definition, entries + from, definition, entries, to - from);
        }
        int first = values;
        decodeValues(page, body.values.decompressed(), present);
        if (ids != null) {
            System.arraycopy(ids, first + fromValue, ids, first, toValue - fromValue);
        } else {
            System.arraycopy(numbers, first + fromValue, numbers, first, toValue - fromValue);
        }
        values = first + toValue - fromValue;
        entries += to - from;
    }

    /** Refuses pages that together are not the whole chunk. */
    private static void checkEntries(ChunkMeta chunk, List<Page> pages) throws ParquetException {
        long entryCount = 0;
        for (Page page : pages) {
            entryCount += page.entries();
        }
        if (entryCount != chunk.entries()) {
            throw chunk.damaged(
                    "its pages have %d entries, expected %d"
                            .formatted(entryCount, chunk.entries()));
        }
    }

    private void decodeValues(Page page, byte[] known) throws MalformedException {
        int count = page.entries();
        int present = count;
        if (known != null) {
            int max = chunk.leaf().maxDefinition();
            present = LevelArrays.count(known, entries, entries + count, max);
        }
        ByteSource in;
        if (page.type() == PageType.DATA_PAGE_V2) {
            in = decompressed(page, page.repetitionBytes() + page.definitionBytes());
        } else {
            in = decompressed(page, 0);
            prefixed(in, chunk.leaf().maxRepetition());
            prefixed(in, chunk.leaf().maxDefinition());
        }
        decodeValues(page, in, present);
        entries += count;
    }

    private void decodeValues(Page page, ByteSource in, int present) throws MalformedException {
        int count = page.entries();
        if (page.nulls() >= 0 && present != count - page.nulls()) {
            throw new MalformedException(
                    "%d values among %d entries, expected %d"
                            .formatted(present, count, count - page.nulls()));
        }
        reserve(present);
        if (type == PhysicalType.BYTE_ARRAY) {
            decodeStrings(page.encoding(), in, present);
        } else {
            decodeNumbers(page.encoding(), in, present);
        }
        values += present;
    }

    /** The definition levels of all data pages of a chunk. */
    static byte[] definitionLevels(ChunkMeta chunk, List<Page> pages) throws ParquetException {
        checkEntries(chunk, pages);
        ChunkDecoder decoder = new ChunkDecoder(chunk, Dictionary.NONE, 0, 0, false, false);
        byte[] levels = new byte[chunk.entries()];
        int at = 0;
        for (Page page : pages) {
            try {
                ByteSource in = decoder.definitionLevels(page);
                int max = chunk.leaf().maxDefinition();
                RleDecoder.decode(in, LevelArrays.width(max), max, levels, at, page.entries());
            } catch (MalformedException e) {
                throw chunk.damaged(page.offset(), e);
            }
            at += page.entries();
        }
        return levels;
    }

    private ByteSource definitionLevels(Page page) throws MalformedException {
        if (page.type() == PageType.DATA_PAGE_V2) {
            int from = page.body() + page.repetitionBytes();
            return new ByteSource(page.bytes(), from, from + page.definitionBytes());
        }
        ByteSource in = decompressed(page, 0);
        prefixed(in, chunk.leaf().maxRepetition());
        return prefixed(in, chunk.leaf().maxDefinition());
    }

    /** As {@link #result}, but the arrays may be longer than what is in them. */
    private LeafData untrimmed() {
        return new LeafData(entries, null, definition, values, ids, allStrings(), numbers);
    }

    /** The dictionary and the strings of pages without one; null if the leaf has none. */
    private ByteStrings allStrings() {
        if (type != PhysicalType.BYTE_ARRAY) {
            return null;
        }
        return strings != null
                ? strings.build()
                : dictionary != null ? dictionary : ByteStrings.EMPTY;
    }

    private LeafData result() {
        if (type == PhysicalType.BYTE_ARRAY) {
            return new LeafData(
                    entries,
                    repetition,
                    definition,
                    values,
                    values == ids.length ? ids : Arrays.copyOf(ids, values),
                    allStrings(),
                    null);
        }
        return new LeafData(
                entries,
                repetition,
                definition,
                values,
                null,
                null,
                values == numbers.length ? numbers : Arrays.copyOf(numbers, values));
    }

    /**
     * A page's parts.
     *
     * @param repetition null where the leaf has no such levels
     * @param definition likewise
     * @param values to be asked for once, and only if there are any
     */
    record Body(ByteSource repetition, ByteSource definition, Values values) {}

    /** Values that may still have to be decompressed. */
    @FunctionalInterface
    interface Values {
        ByteSource decompressed() throws MalformedException;
    }

    /** A decoder for {@link #body(Page)} alone; a page's bytes are valid until the next one. */
    static ChunkDecoder ofBodies(ChunkMeta chunk) {
        return new ChunkDecoder(chunk, Dictionary.NONE, 0, 0, false, false);
    }

    /** Finds the parts of a page. */
    static Body body(ChunkMeta chunk, Page page) throws MalformedException {
        return ofBodies(chunk).body(page);
    }

    Body body(Page page) throws MalformedException {
        if (page.type() == PageType.DATA_PAGE_V2) {
            int levels = page.repetitionBytes() + page.definitionBytes();
            int afterRepetition = page.body() + page.repetitionBytes();
            return new Body(
                    new ByteSource(page.bytes(), page.body(), afterRepetition),
                    new ByteSource(page.bytes(), afterRepetition, page.body() + levels),
                    () -> decompressed(page, levels));
        }
        ByteSource in = decompressed(page, 0);
        ByteSource repetitionLevels = prefixed(in, chunk.leaf().maxRepetition());
        ByteSource definitionLevels = prefixed(in, chunk.leaf().maxDefinition());
        return new Body(repetitionLevels, definitionLevels, () -> in);
    }

    private void decode(Page page) throws MalformedException {
        Body body = body(page);
        int count = page.entries();
        if (repetition != null) {
            levels(body.repetition, chunk.leaf().maxRepetition(), repetition, count);
            checkRows(page);
        }
        int present = count;
        if (definition != null) {
            int max = chunk.leaf().maxDefinition();
            levels(body.definition, max, definition, count);
            present = LevelArrays.count(definition, entries, entries + count, max);
        }
        decodeValues(page, body.values.decompressed(), present);
        entries += count;
    }

    private void reserve(int more) {
        int needed = values + more;
        if (ids != null && ids.length < needed) {
            ids = Arrays.copyOf(ids, Math.max(needed, 2 * ids.length));
        }
        if (numbers != null && numbers.length < needed) {
            numbers = Arrays.copyOf(numbers, Math.max(needed, 2 * numbers.length));
        }
    }

    private void levels(ByteSource in, int max, byte[] out, int count) throws MalformedException {
        RleDecoder.decode(in, LevelArrays.width(max), max, out, entries, count);
    }

    private void checkRows(Page page) throws MalformedException {
        int count = page.entries();
        if (entries == 0 && count > 0 && repetition[0] != 0) {
            throw new MalformedException("the page does not begin with a row");
        }
        if (page.rows() >= 0) {
            int rows = LevelArrays.count(repetition, entries, entries + count, 0);
            if (rows != page.rows()) {
                throw new MalformedException("%d rows, expected %d".formatted(rows, page.rows()));
            }
        }
    }

    /** Levels of a page of version 1: behind their length, at the start of the body. */
    static ByteSource prefixed(ByteSource in, int max) throws MalformedException {
        if (max == 0) {
            return null;
        }
        int length = in.nextInt();
        in.require(length);
        ByteSource levels = new ByteSource(in.bytes, in.at, in.at + length);
        in.at += length;
        return levels;
    }

    /** What comes behind {@code skip} bytes of the body, which are not compressed. */
    private ByteSource decompressed(Page page, int skip) throws MalformedException {
        int from = page.body() + skip;
        int length = page.length() - skip;
        int size = page.uncompressed() - skip;
        if (!page.compressed() || chunk.codec() == CompressionCodec.UNCOMPRESSED) {
            if (length != size) {
                throw new MalformedException(
                        "%d bytes that are not compressed, expected %d".formatted(length, size));
            }
            return new ByteSource(page.bytes(), from, from + length);
        }
        if (scratch.length < size) {
            scratch = new byte[size];
        }
        Decompressor.decompress(chunk.codec(), page.bytes(), from, length, scratch, size);
        return new ByteSource(scratch, 0, size);
    }

    private void decodeStrings(Encoding encoding, ByteSource in, int count)
            throws MalformedException {
        switch (encoding) {
            case RLE_DICTIONARY, PLAIN_DICTIONARY -> {
                int size = dictionary == null ? 0 : dictionary.size();
                decodeIds(in, ids, values, count, size);
            }
            case PLAIN, DELTA_LENGTH_BYTE_ARRAY, DELTA_BYTE_ARRAY -> {
                if (strings == null) {
                    strings =
                            new StringsBuilder(
                                    dictionary == null ? ByteStrings.EMPTY : dictionary,
                                    ids.length - values);
                }
                for (int i = 0; i < count; i++) {
                    ids[values + i] = strings.size() + i;
                }
                if (encoding == Encoding.PLAIN) {
                    strings.plain(in, count);
                } else if (encoding == Encoding.DELTA_LENGTH_BYTE_ARRAY) {
                    if (count > 0) {
                        strings.deltaLengths(in, count);
                    }
                } else if (count > 0) {
                    strings.deltaStrings(in, count);
                }
            }
            case RLE, BIT_PACKED, DELTA_BINARY_PACKED, BYTE_STREAM_SPLIT ->
                    throw unsupported(encoding);
        }
    }

    private void decodeNumbers(Encoding encoding, ByteSource in, int count)
            throws MalformedException {
        switch (encoding) {
            case PLAIN -> plain(type, in, 0, numbers, values, count);
            case DELTA_BINARY_PACKED -> {
                if (count == 0) {
                    return;
                }
                if (type == PhysicalType.INT32) {
                    DeltaDecoder.decodeInts(in, numbers, values, count);
                } else if (type == PhysicalType.INT64) {
                    DeltaDecoder.decodeLongs(in, numbers, values, count);
                } else {
                    throw unsupported(encoding);
                }
            }
            case RLE -> {
                if (type != PhysicalType.BOOLEAN) {
                    throw unsupported(encoding);
                }
                if (count > 0) {
                    int[] bits = new int[count];
                    RleDecoder.decode(prefixed(in, 1), 1, bits, 0, count);
                    for (int i = 0; i < count; i++) {
                        numbers[values + i] = bits[i];
                    }
                }
            }
            case RLE_DICTIONARY, PLAIN_DICTIONARY -> {
                int size = numberDictionary == null ? 0 : numberDictionary.length;
                int[] numberIds = new int[count];
                decodeIds(in, numberIds, 0, count, size);
                for (int i = 0; i < count; i++) {
                    numbers[values + i] = numberDictionary[numberIds[i]];
                }
            }
            case BIT_PACKED, DELTA_LENGTH_BYTE_ARRAY, DELTA_BYTE_ARRAY, BYTE_STREAM_SPLIT ->
                    throw unsupported(encoding);
        }
        widenUnsigned(chunk.leaf(), numbers, values, count);
    }

    /** Undoes the sign extension of numbers, if their leaf is of unsigned INT32. */
    static void widenUnsigned(Leaf leaf, long[] numbers, int at, int count) {
        if (leaf.annotation() == Annotation.UINT32 && leaf.type() == PhysicalType.INT32) {
            for (int i = at; i < at + count; i++) {
                numbers[i] &= 0xFFFFFFFFL;
            }
        }
    }

    private MalformedException unsupported(Encoding encoding) {
        return new MalformedException(
                "values of type %s encoded as %s, which is not supported"
                        .formatted(type, encoding));
    }

    private static void decodeIds(ByteSource in, int[] out, int at, int count, int size)
            throws MalformedException {
        if (count == 0) {
            return;
        }
        RleDecoder.decode(in, idWidth(in), out, at, count);
        checkIds(out, at, count, size);
    }

    /** Reads how many bits each id takes. */
    static int idWidth(ByteSource in) throws MalformedException {
        int width = in.nextByte();
        if (width > 32) {
            throw new MalformedException("dictionary ids of " + width + " bits");
        }
        return width;
    }

    /** Refuses ids that a dictionary of a size does not have. */
    static void checkIds(int[] ids, int at, int count, int size) throws MalformedException {
        int least = 0;
        int most = 0;
        for (int i = at; i < at + count; i++) {
            least = Math.min(least, ids[i]);
            most = Math.max(most, ids[i]);
        }
        if (least < 0 || most >= size) {
            throw new MalformedException(
                    "dictionary id %s, the dictionary has %d values"
                            .formatted(Integer.toUnsignedString(least < 0 ? least : most), size));
        }
    }

    /** Decodes {@code count} PLAIN numbers that follow {@code skipped} others. */
    static void plain(PhysicalType type, ByteSource in, int skipped, long[] out, int at, int count)
            throws MalformedException {
        in.require(BitPacking.bytes((long) skipped + count, bits(type)));
        switch (type) {
            case BOOLEAN -> {
                for (int i = 0, bit = skipped; i < count; i++, bit++) {
                    out[at + i] = in.bytes[in.at + (bit >>> 3)] >>> (bit & 7) & 1;
                }
            }
            case INT32 -> {
                for (int i = 0, p = in.at + 4 * skipped; i < count; i++, p += 4) {
                    out[at + i] = LittleEndian.getInt(in.bytes, p);
                }
            }
            case INT64, DOUBLE -> {
                for (int i = 0, p = in.at + 8 * skipped; i < count; i++, p += 8) {
                    out[at + i] = LittleEndian.getLong(in.bytes, p);
                }
            }
            case BYTE_ARRAY -> throw new IllegalArgumentException("expected a numeric column, found strings");
        }
    }

    /** Decodes a dictionary page. */
    static Dictionary dictionary(ChunkMeta chunk, Page page) throws ParquetException {
        try {
            if (page.encoding() != Encoding.PLAIN && page.encoding() != Encoding.PLAIN_DICTIONARY) {
                throw new MalformedException("a dictionary encoded as " + page.encoding());
            }
            ByteSource in =
                    new ChunkDecoder(chunk, Dictionary.NONE, 0, 0, false, false).decompressed(page, 0);
            int count = page.entries();
            switch (chunk.leaf().type()) {
                case BYTE_ARRAY -> {
                    in.require(4L * count);
                    StringsBuilder strings = new StringsBuilder(ByteStrings.EMPTY, count);
                    strings.plain(in, count);
                    return new Dictionary(strings.build(), null);
                }
                case INT32, INT64, DOUBLE, BOOLEAN -> {
                    in.require(BitPacking.bytes(count, bits(chunk.leaf().type())));
                    long[] numbers = new long[count];
                    plain(chunk.leaf().type(), in, 0, numbers, 0, count);
                    return new Dictionary(null, numbers);
                }
            }
        } catch (MalformedException e) {
            throw chunk.damaged(page.offset(), e);
        }
        throw new AssertionError(chunk.leaf().type());
    }

    /** Bits of a number. */
    static int bits(PhysicalType type) {
        return switch (type) {
            case BOOLEAN -> 1;
            case INT32 -> 32;
            case INT64, DOUBLE -> 64;
            case BYTE_ARRAY -> throw new IllegalArgumentException("strings have no fixed width");
        };
    }
}
