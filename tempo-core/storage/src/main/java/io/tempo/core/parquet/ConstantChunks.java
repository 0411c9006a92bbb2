package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.model.LittleEndian;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import org.apache.parquet.format.Statistics;

import java.util.Arrays;

/**
 * Recognizes column chunks whose values are all the same, as counts of dropped attributes mostly
 * are. The footer's minimum and maximum show that, so readers need none of their pages.
 */
final class ConstantChunks {

    /** The longest bounds that are kept in memory with the footer. */
    private static final int MAX_BYTES = 16;

    private ConstantChunks() {}

    /**
     * The single value of a chunk, encoded like its bounds; null if the statistics do not prove
     * one. Doubles never qualify, since their bounds omit NaN and the sign of zero.
     */
    static byte[] value(Leaf leaf, Statistics statistics) {
        if (statistics == null
                || !statistics.isIs_min_value_exact()
                || !statistics.isIs_max_value_exact()
                || !statistics.isSetMin_value()
                || !statistics.isSetMax_value()
                || !statistics.bufferForMin_value().equals(statistics.bufferForMax_value())) {
            return null;
        }
        byte[] value = statistics.getMin_value();
        boolean fits =
                switch (leaf.type()) {
                    case BOOLEAN -> value.length == 1;
                    case INT32 -> value.length == Integer.BYTES;
                    case INT64 -> value.length == Long.BYTES;
                    case BYTE_ARRAY -> value.length <= MAX_BYTES;
                    case DOUBLE -> false;
                };
        return fits ? value : null;
    }

    /** The result of {@link #value}, repeated, without levels. */
    static LeafData repeated(Leaf leaf, byte[] value, int count) {
        if (leaf.type() == PhysicalType.BYTE_ARRAY) {
            ByteStrings one = new ByteStrings(value, new int[] {0, value.length}, 1);
            return new LeafData(count, null, null, count, new int[count], one, null);
        }
        long[] numbers = new long[count];
        long number =
                switch (value.length) {
                    case Long.BYTES -> LittleEndian.getLong(value, 0);
                    case Integer.BYTES -> LittleEndian.getInt(value, 0);
                    default -> value[0] & 1;
                };
        if (number != 0) {
            Arrays.fill(numbers, number);
            ChunkDecoder.widenUnsigned(leaf, numbers, 0, count);
        }
        return new LeafData(count, null, null, count, null, null, numbers);
    }

    /** Whether the values to write are all one number, or all empty strings. */
    static boolean isConstant(LeafData data) {
        if (data.strings() != null) {
            for (int i = 0; i < data.valueCount(); i++) {
                if (data.strings().length(data.id(i)) > 0) {
                    return false;
                }
            }
            return true;
        }
        for (int i = 1; i < data.valueCount(); i++) {
            if (data.numbers()[i] != data.numbers()[0]) {
                return false;
            }
        }
        return true;
    }
}
