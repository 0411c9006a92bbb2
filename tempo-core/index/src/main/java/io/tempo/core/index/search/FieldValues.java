package io.tempo.core.index.search;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The values of one field with the row groups that have them, and the bounds of its numbers in row
 * groups whose values are not listed. Not thread-safe while it is added to.
 */
final class FieldValues {
    private static final int VALUE_MEMORY_BYTES = 176;
    private static final int BOUNDS_MEMORY_BYTES = 96;

    /** The least and the greatest number, as floats; NaN is left out. */
    record Bounds(double min, double max) {
        Bounds with(Bounds other) {
            return new Bounds(Math.min(min, other.min), Math.max(max, other.max));
        }
    }

    private final Map<ScalarValue, BitSet> values = new HashMap<>();
    private final Map<Integer, Bounds> bounds = new TreeMap<>();
    private long valueBytes;

    /** Each listed value with the row groups that have it. Callers must not change the map. */
    Map<ScalarValue, BitSet> values() {
        return values;
    }

    /**
     * The bounds by row group. A row group has none if its values are listed, or if it has no
     * numbers. Callers must not change the map.
     */
    Map<Integer, Bounds> bounds() {
        return bounds;
    }

    void add(ScalarValue value, int rowGroup) {
        BitSet rowGroups = values.get(value);
        if (rowGroups == null) {
            rowGroups = new BitSet();
            values.put(value, rowGroups);
            valueBytes += value.encodedBytes();
        }
        rowGroups.set(rowGroup);
    }

    void add(Bounds more, int rowGroup) {
        bounds.merge(rowGroup, more, Bounds::with);
    }

    /**
     * Adds the values and bounds of another file, whose row groups are numbered from {@code
     * firstRowGroup} here.
     */
    void addAll(FieldValues other, int firstRowGroup) {
        other.values.forEach((value, rowGroups) ->
                rowGroups.stream().forEach(each -> add(value, firstRowGroup + each)));
        other.bounds.forEach((rowGroup, more) -> add(more, firstRowGroup + rowGroup));
    }

    /** Replaces the values by the bounds of the numbers among them. */
    void dropValues() {
        values.forEach((value, rowGroups) -> {
            if (value.isNumber() && !Double.isNaN(value.number())) {
                Bounds point = new Bounds(value.number(), value.number());
                rowGroups.stream().forEach(rowGroup -> add(point, rowGroup));
            }
        });
        values.clear();
        valueBytes = 0;
    }

    /** The approximate bytes of the values in a page, before compression. */
    long valueBytes() {
        return valueBytes;
    }

    long memoryBytes(int rowGroups) {
        return valueBytes
                + (long) values.size() * (VALUE_MEMORY_BYTES + rowGroups / Byte.SIZE)
                + (long) bounds.size() * BOUNDS_MEMORY_BYTES;
    }

    void write(PageOutput out) {
        // The values compress best if they are sorted and stored apart from their sets of row
        // groups.
        Map<ScalarValue, BitSet> sorted = new TreeMap<>(values);
        out.writeVarint(sorted.size());
        sorted.keySet().forEach(value -> value.write(out));
        sorted.values().forEach(out::writeBits);
        out.writeVarint(bounds.size());
        bounds.forEach((rowGroup, range) -> {
            out.writeVarint(rowGroup);
            out.writeDouble(range.min);
            out.writeDouble(range.max);
        });
    }

    static FieldValues read(PageInput in) throws IOException {
        FieldValues field = new FieldValues();
        ScalarValue[] sorted = new ScalarValue[in.readCount()];
        for (int i = 0; i < sorted.length; i++) {
            sorted[i] = ScalarValue.read(in);
            field.valueBytes += sorted[i].encodedBytes();
        }
        for (ScalarValue value : sorted) {
            field.values.put(value, in.readBits());
        }
        for (int count = in.readCount(); count > 0; count--) {
            field.bounds.put(
                    in.readVarint(IndexFile.MAX_ROW_GROUPS),
                    new Bounds(in.readDouble(), in.readDouble()));
        }
        return field;
    }
}
