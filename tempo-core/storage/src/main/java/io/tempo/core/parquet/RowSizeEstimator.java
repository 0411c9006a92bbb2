package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import java.io.IOException;
import java.util.Arrays;
import java.util.IntSummaryStatistics;

/**
 * The approximate decoded size of each row of a row group, with repeated strings counted each time.
 * Large strings are not decompressed for it. Immutable.
 */
public final class RowSizeEstimator {

    private final long[] bytes;

    /** For each row, the bytes of its pages that {@link #bytes} has under another row. */
    private final long[] shared;

    private RowSizeEstimator(int rows) {
        bytes = new long[rows];
        shared = new long[rows];
    }

    /**
     * Estimates a row group. Leaves of strings of which a row may have more than {@code
     * measuredBytes} are measured; the others are divided among the rows by their weights.
     *
     * @param weights one for each row
     * @throws ParquetException if the file is damaged
     */
    public static RowSizeEstimator of(
            ParquetFile file, int rowGroup, int[] weights, long measuredBytes) throws IOException {
        RowSizeEstimator rows = new RowSizeEstimator(file.rows(rowGroup));
        IntSummaryStatistics weight = Arrays.stream(weights).summaryStatistics();
        long divided = 0;
        for (Leaf leaf : file.schema().leaves()) {
            ChunkMeta chunk = file.chunk(rowGroup, leaf.ordinal());
            if (file.mayHaveValues(rowGroup, leaf.ordinal())
                    && !rows.measure(file, chunk, weight, measuredBytes)) {
                divided += file.decodedBytes(rowGroup, leaf.ordinal());
            }
        }
        double perWeight = (double) divided / Math.max(1, weight.getSum());
        for (int row = 0; row < weights.length; row++) {
            rows.bytes[row] += (long) (perWeight * weights[row]);
        }
        return rows;
    }

    /**
     * Returns a row's likely share of the row group's bytes. A page without a dictionary is
     * attributed to its last row, because writers end a page with the row that fills it.
     */
    public long likely(int row) {
        return bytes[row];
    }

    /** Returns the size of all pages that must be decompressed to read a row. */
    public long atMost(int row) {
        return bytes[row] + shared[row];
    }

    /** Adds the bytes of a chunk to its rows; false if it is not measured. */
    private boolean measure(
            ParquetFile file, ChunkMeta chunk, IntSummaryStatistics weight, long measuredBytes)
            throws IOException {
        if (chunk.leaf().type() != PhysicalType.BYTE_ARRAY) {
            return false;
        }
        int rowGroup = chunk.rowGroup();
        int leaf = chunk.leaf().ordinal();
        if (!file.hasDictionary(rowGroup, leaf)) {
            return chunk.uncompressed() > measuredBytes && addPages(file, chunk);
        }
        long values = mostValuesOfRow(file, chunk, weight);
        // The first bound needs only the footer, the second one the dictionary.
        if (values * chunk.uncompressed() > measuredBytes
                && values * longest(file.dictionary(rowGroup, leaf)) > measuredBytes) {
            addValues(file.read(rowGroup, leaf), chunk.leaf().maxDefinition());
            return true;
        }
        return false;
    }

    /** A leaf with about one entry for each unit of weight cannot have many of them in one row. */
    private static long mostValuesOfRow(
            ParquetFile file, ChunkMeta chunk, IntSummaryStatistics weight) {
        long further = chunk.entries() - weight.getSum();
        long values = file.values(chunk.rowGroup(), chunk.leaf().ordinal());
        return further < 0 ? values : Math.min(values, weight.getMax() + further);
    }

    private static int longest(ByteStrings strings) {
        int longest = 0;
        for (int id = 0; id < strings.size(); id++) {
            longest = Math.max(longest, strings.length(id));
        }
        return longest;
    }

    private void addValues(LeafData data, int maxDefinition) {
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
    private boolean addPages(ParquetFile file, ChunkMeta chunk) throws IOException {
        PageOffsets offsets = file.offsets(chunk);
        if (offsets == null) {
            return false;
        }
        int[] sizes = file.uncompressedPageBytes(chunk, offsets);
        for (int page = 0; page < sizes.length; page++) {
            int last = offsets.firstRow()[page + 1] - 1;
            bytes[last] += sizes[page];
            for (int row = offsets.firstRow()[page]; row < last; row++) {
                shared[row] += sizes[page];
            }
        }
        return true;
    }
}
