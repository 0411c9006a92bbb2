package io.tempo.core.parquet;

import io.tempo.core.columns.Bounds;
import io.tempo.core.model.LittleEndian;
import io.tempo.core.parquet.schema.Leaf;

import org.apache.parquet.format.Statistics;

/** Reads the range of a chunk's integers or booleans from the statistics in the footer. */
final class ChunkBounds {

    private ChunkBounds() {}

    /**
     * The range; null if the statistics give none. Unsigned numbers have one only if they are the
     * same when taken as signed. The deprecated {@code min} and {@code max} are ignored, since
     * their order is undefined.
     */
    static Bounds of(Leaf leaf, Statistics statistics) {
        int length =
                switch (leaf.type()) {
                    case BOOLEAN -> 1;
                    case INT32 -> Integer.BYTES;
                    case INT64 -> Long.BYTES;
                    case DOUBLE, BYTE_ARRAY -> 0;
                };
        if (length == 0
                || statistics == null
                || !statistics.isSetMin_value()
                || !statistics.isSetMax_value()) {
            return null;
        }
        byte[] least = statistics.getMin_value();
        byte[] greatest = statistics.getMax_value();
        if (least.length != length || greatest.length != length) {
            return null;
        }
        long min = number(least);
        long max = number(greatest);
        return min > max || (min < 0 && leaf.annotation().isUnsigned())
                ? null
                : new Bounds(min, max);
    }

    private static long number(byte[] plain) {
        return switch (plain.length) {
            case Long.BYTES -> LittleEndian.getLong(plain, 0);
            case Integer.BYTES -> LittleEndian.getInt(plain, 0);
            default -> plain[0] & 1;
        };
    }
}
