package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import org.apache.parquet.format.Encoding;

import java.util.Arrays;

/**
 * Decodes some rows of a single page, and no values but theirs: a trace has a few rows in a page of
 * each of some sixty columns.
 */
final class PartialPageDecoder {

    private PartialPageDecoder() {}

    /** Whether values of the page can be decoded without keeping those before them. */
    static boolean isPossible(Leaf leaf, Page page) {
        PhysicalType type = leaf.type();
        return switch (page.encoding()) {
            case RLE_DICTIONARY, PLAIN_DICTIONARY -> true;
            case PLAIN -> type != PhysicalType.BYTE_ARRAY;
            case DELTA_BINARY_PACKED -> type == PhysicalType.INT32 || type == PhysicalType.INT64;
            case DELTA_LENGTH_BYTE_ARRAY -> type == PhysicalType.BYTE_ARRAY;
            case RLE, BIT_PACKED, DELTA_BYTE_ARRAY, BYTE_STREAM_SPLIT -> false;
        };
    }

    static boolean isDictionary(Page page) {
        return page.encoding() == Encoding.RLE_DICTIONARY
                || page.encoding() == Encoding.PLAIN_DICTIONARY;
    }

    /**
     * Decodes the rows {@code [from, to)} of a page, for which it {@linkplain #isPossible is
     * possible}.
     *
     * @param rows how many rows the page must have
     * @param seen by pages of other columns for the same rows
     */
    static LeafData decode(
            ChunkMeta chunk,
            ChunkDecoder.Dictionary dictionary,
            Page page,
            int rows,
            int from,
            int to,
            LevelPositionCache seen)
            throws ParquetException {
        try {
            return decode(
                    chunk.leaf(),
                    seen.frames().body(chunk, page),
                    dictionary,
                    page,
                    rows,
                    from,
                    to,
                    seen);
        } catch (MalformedException e) {
            throw chunk.damaged(page.offset(), e);
        }
    }

    private static LeafData decode(
            Leaf leaf,
            ChunkDecoder.Body body,
            ChunkDecoder.Dictionary dictionary,
            Page page,
            int rows,
            int from,
            int to,
            LevelPositionCache seen)
            throws MalformedException {
        int first = from;
        int end = to;
        int found = page.entries();
        byte[] repetition = null;
        if (leaf.maxRepetition() > 0) {
            LevelPositionCache.Rows part =
                    seen.rows(body.repetition(), leaf.maxRepetition(), page.entries(), from, to);
            found = part.found();
            first = part.first();
            end = part.end();
            repetition = part.levels();
        }
        if (found != rows) {
            throw new MalformedException(
                    "%d rows, the offset index says %d".formatted(found, rows));
        }
        int firstValue = first;
        int endValue = end;
        byte[] definition = null;
        if (leaf.maxDefinition() > 0) {
            LevelPositionCache.Values part =
                    seen.values(body.definition(), leaf.maxDefinition(), first, end);
            firstValue = part.first();
            endValue = part.end();
            definition = part.levels();
        }
        int values = endValue - firstValue;
        if (values == 0) {
            return RowSlice.withoutValues(leaf, repetition, definition, end - first);
        }
        int[] ids = null;
        long[] numbers = null;
        ByteStrings strings = null;
        ByteSource in = body.values().decompressed();
        if (page.encoding() == Encoding.DELTA_LENGTH_BYTE_ARRAY) {
            strings = strings(in, firstValue, endValue);
            ids = new int[values];
            Arrays.setAll(ids, i -> i);
        } else if (leaf.type() == PhysicalType.BYTE_ARRAY) {
            ids = ids(in, firstValue, endValue, dictionary);
            strings = dictionary.strings() == null ? ByteStrings.EMPTY : dictionary.strings();
        } else if (isDictionary(page)) {
            int[] places = ids(in, firstValue, endValue, dictionary);
            numbers = new long[values];
            for (int i = 0; i < values; i++) {
                numbers[i] = dictionary.numbers()[places[i]];
            }
        } else {
            numbers = numbers(leaf.type(), page.encoding(), in, firstValue, endValue);
        }
        if (numbers != null) {
            ChunkDecoder.widenUnsigned(leaf, numbers, 0, values);
        }
        return new LeafData(end - first, repetition, definition, values, ids, strings, numbers);
    }

    private static int[] ids(ByteSource in, int from, int to, ChunkDecoder.Dictionary dictionary)
            throws MalformedException {
        int[] ids = new int[to - from];
        if (from < to) {
            RleDecoder.decode(in, ChunkDecoder.idWidth(in), from, to, ids, 0);
            ChunkDecoder.checkIds(ids, 0, ids.length, dictionary.size());
        }
        return ids;
    }

    private static long[] numbers(
            PhysicalType type, Encoding encoding, ByteSource in, int from, int to)
            throws MalformedException {
        long[] numbers = new long[to - from];
        if (encoding == Encoding.PLAIN) {
            ChunkDecoder.plain(type, in, from, numbers, 0, numbers.length);
        } else {
            DeltaDecoder deltas = new DeltaDecoder(in, ChunkDecoder.bits(type));
            deltas.skip(from);
            deltas.read(numbers, 0, numbers.length);
        }
        return numbers;
    }

    /**
     * Decodes some strings in DELTA_LENGTH_BYTE_ARRAY, which stores all lengths, then all bytes.
     */
    private static ByteStrings strings(ByteSource in, int from, int to) throws MalformedException {
        long[] lengths = new long[to - from];
        DeltaDecoder deltas = new DeltaDecoder(in, Integer.SIZE);
        long before = deltas.skip(from);
        deltas.read(lengths, 0, lengths.length);
        deltas.finish();
        in.require(before);
        in.at += (int) before;
        StringsBuilder strings = new StringsBuilder(ByteStrings.EMPTY, lengths.length);
        strings.joined(in, lengths, lengths.length);
        return strings.build();
    }
}
