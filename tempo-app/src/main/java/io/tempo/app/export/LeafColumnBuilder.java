package io.tempo.app.export;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import java.util.Arrays;

/** Collects the values and levels of one Parquet leaf column. Not thread-safe. */
final class LeafColumnBuilder {

    private final Leaf leaf;
    private byte[] repetition = new byte[1024];
    private byte[] definition = new byte[1024];
    private long[] values = new long[1024];
    private int entries;
    private int count;

    LeafColumnBuilder(Leaf leaf) {
        this.leaf = leaf;
    }

    /**
     * Adds a value.
     *
     * @param value a number, the bits of a double, or the id of a text
     */
    void add(int repetitionLevel, long value) {
        entry(repetitionLevel, leaf.maxDefinition());
        if (count == values.length) {
            values = Arrays.copyOf(values, 2 * count);
        }
        values[count++] = value;
    }

    /**
     * Adds an entry without a value.
     *
     * @param definitionLevel how many of the optional and repeated nodes above are defined
     */
    void addNone(int repetitionLevel, int definitionLevel) {
        entry(repetitionLevel, definitionLevel);
    }

    private void entry(int repetitionLevel, int definitionLevel) {
        if (entries == repetition.length) {
            repetition = Arrays.copyOf(repetition, 2 * entries);
            definition = Arrays.copyOf(definition, 2 * entries);
        }
        repetition[entries] = (byte) repetitionLevel;
        definition[entries++] = (byte) definitionLevel;
    }

    /** The entries added so far. */
    LeafData build(ByteStrings texts) {
        boolean isText = leaf.type() == PhysicalType.BYTE_ARRAY;
        int[] ids = null;
        if (isText) {
            ids = new int[count];
            for (int i = 0; i < count; i++) {
                ids[i] = (int) values[i];
            }
        }
        return new LeafData(
                entries,
                leaf.maxRepetition() == 0 ? null : repetition,
                leaf.maxDefinition() == 0 ? null : definition,
                count,
                ids,
                isText ? texts : null,
                isText ? null : values);
    }
}
