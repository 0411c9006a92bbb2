package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import java.io.IOException;

/** Estimates the decoded size of single rows without decompressing large strings. */
public final class RowBytes {

    private RowBytes() {}

    /**
     * The approximate bytes of each row of a row group, with repeated strings counted each time.
     *
     * <p>A leaf of strings above {@code measuredBytes} is measured. Where it has no dictionary,
     * each row counts as its whole page, which has to be decompressed to read the row. All other
     * leaves are divided among the rows by their weights.
     *
     * @param weights one for each row
     * @throws ParquetException if the file is damaged
     */
    public static long[] of(ParquetFile file, int rowGroup, int[] weights, long measuredBytes)
            throws IOException {
        long[] bytes = new long[file.rows(rowGroup)];
        long divided = 0;
        for (Leaf leaf : file.schema().leaves()) {
            ChunkMeta chunk = file.chunk(rowGroup, leaf.ordinal());
            if (file.mayHaveValues(rowGroup, leaf.ordinal())
                    && !measure(file, chunk, measuredBytes, bytes)) {
                divided += file.decodedBytes(rowGroup, leaf.ordinal());
            }
        }
        long total = 0;
        for (int weight : weights) {
            total += weight;
        }
        double perWeight = (double) divided / Math.max(1, total);
        for (int row = 0; row < bytes.length; row++) {
            bytes[row] += (long) (perWeight * weights[row]);
        }
        return bytes;
    }

    /** Adds the bytes of a chunk to its rows; false if it is not measured. */
    private static boolean measure(
            ParquetFile file, ChunkMeta chunk, long measuredBytes, long[] bytes)
            throws IOException {
        if (chunk.leaf().type() != PhysicalType.BYTE_ARRAY) {
            return false;
        }
        int rowGroup = chunk.rowGroup();
        int leaf = chunk.leaf().ordinal();
        boolean isLarge = chunk.uncompressed() > measuredBytes;
        if (!file.hasDictionary(rowGroup, leaf)) {
            return isLarge && addPages(file, chunk, bytes);
        }
        long values = file.values(rowGroup, leaf);
        // The first bound needs only the footer, the second one the dictionary.
        if (isLarge
                || (values * chunk.uncompressed() > measuredBytes
                        && values * longest(file.dictionary(rowGroup, leaf)) > measuredBytes)) {
            addValues(file.read(rowGroup, leaf), chunk.leaf().maxDefinition(), bytes);
            return true;
        }
        return false;
    }

    private static int longest(ByteStrings strings) {
        int longest = 0;
        for (int id = 0; id < strings.size(); id++) {
            longest = Math.max(longest, strings.length(id));
        }
        return longest;
    }

    private static void addValues(LeafData data, int maxDefinition, long[] bytes) {
        int row = -1;
        int value = 0;
        for (int i = 0; i < data.entries(); i++) {
            if (data.repetition() == null || data.repetition()[i] == 0) {
                row++;
            }
            if (data.definition() == null || data.definition()[i] == maxDefinition) {
                bytes[row] += Integer.BYTES + data.strings().length(data.id(value++));
            }
        }
    }

    /** False if the chunk has no offset index. */
    private static boolean addPages(ParquetFile file, ChunkMeta chunk, long[] bytes)
            throws IOException {
        PageOffsets offsets = file.offsets(chunk);
        if (offsets == null) {
            return false;
        }
        int[] sizes = file.uncompressedPageBytes(chunk, offsets);
        for (int page = 0; page < sizes.length; page++) {
            for (int row = offsets.firstRow()[page]; row < offsets.firstRow()[page + 1]; row++) {
                bytes[row] += sizes[page];
            }
        }
        return true;
    }
}
