package io.tempo.core.columns;

import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.model.ValueType;

/**
 * Sorts the in-memory attributes of spans, resources or other owners by key. Reading all keys then
 * costs time and memory in proportion to the attributes, not to keys times owners. Immutable.
 */
final class AttributeIndex {

    private final SpanColumns columns;
    private final AttributeColumns attributes;

    /**
     * For each key's string ID, its first position in the arrays below. It ends where the next key
     * begins.
     */
    private final int[] keyStart;

    /** Ascending within a key. */
    private final int[] owners;

    private final int[] entries;

    /**
     * Sorts the attributes by counting them.
     *
     * @param ordinals for each owner of a table, its ordinal in {@code attributes}
     */
    AttributeIndex(SpanColumns columns, AttributeColumns attributes, int[] ordinals) {
        this.columns = columns;
        this.attributes = attributes;
        int[] start = attributes.start();
        int[] keys = attributes.key();
        keyStart = new int[columns.strings.size() + 2];
        for (int ordinal : ordinals) {
            for (int entry = start[ordinal]; entry < start[ordinal + 1]; entry++) {
                keyStart[keys[entry] + 2]++;
            }
        }
        for (int i = 1; i < keyStart.length; i++) {
            keyStart[i] += keyStart[i - 1];
        }
        owners = new int[keyStart[keyStart.length - 1]];
        entries = new int[owners.length];
        for (int owner = 0; owner < ordinals.length; owner++) {
            int ordinal = ordinals[owner];
            for (int entry = start[ordinal]; entry < start[ordinal + 1]; entry++) {
                int place = keyStart[keys[entry] + 1]++;
                owners[place] = owner;
                entries[place] = entry;
            }
        }
    }

    /** The last value of a key for each owner that has one; in new arrays. */
    AttributeEntries entries(int key) {
        int most = keyStart[key + 1] - keyStart[key];
        int[] found = new int[most];
        byte[] types = new byte[most];
        long[] values = new long[most];
        int count = 0;
        for (int place = keyStart[key]; place < keyStart[key + 1]; place++) {
            byte type = attributes.type()[entries[place]];
            boolean last = place + 1 == keyStart[key + 1] || owners[place + 1] != owners[place];
            if (last && type != ValueType.NIL) {
                found[count] = owners[place];
                types[count] = type;
                values[count++] = attributes.value()[entries[place]];
            }
        }
        return new AttributeEntries(count, found, types, values, columns.strings, columns.elements);
    }
}
