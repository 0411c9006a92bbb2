package io.tempo.core.traceql.engine;

import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.model.ValueType;

import java.util.Arrays;

/**
 * Remembers the keys of an attribute's values in an array, where these lie close together: ids of
 * texts, status codes, sizes, booleans. Each is then hashed once instead of once for each row. Only
 * rows of the first row's type are remembered. Not thread-safe.
 */
final class DenseKeyCache {

    /**
     * The most array slots per row, so that clearing the array costs less than the hashing that it
     * saves.
     */
    private static final int SLOTS_A_ROW = 8;

    private static final int MAX_SLOTS = 1 << 20;

    private byte[] types;
    private long[] values;

    /** NIL, which no row has, if nothing is remembered. */
    private byte type = ValueType.NIL;

    private long least;

    /** The key of each value, indexed by the value minus {@link #least}; 0 where unknown. */
    private int[] keys = new int[0];

    /** Forgets all keys, and remembers none. */
    void end() {
        type = ValueType.NIL;
    }

    /** Whether keys are remembered. */
    boolean isOn() {
        return type != ValueType.NIL;
    }

    /** Forgets all keys, and begins with an attribute if its values are suitable. */
    void begin(AttributeEntries entries) {
        end();
        int count = entries.count();
        types = entries.types();
        values = entries.values();
        byte first = count == 0 ? ValueType.NIL : types[0];
        int texts = entries.strings().size();
        if (first == ValueType.STRING && texts < count) {
            begin(first, 0, texts);
        } else if (first == ValueType.INT
                || first == ValueType.BOOL
                || (first == ValueType.STRING && texts > count)) {
            beginIfClose(first, count);
        }
    }

    private void beginIfClose(byte wanted, int count) {
        long min = values[0];
        long max = min;
        for (int row = 1; row < count; row++) {
            if (types[row] == wanted) {
                min = Math.min(min, values[row]);
                max = Math.max(max, values[row]);
            }
        }
        if (Long.compareUnsigned(max - min, Math.min(MAX_SLOTS, (long) SLOTS_A_ROW * count)) < 0) {
            begin(wanted, min, (int) (max - min) + 1);
        }
    }

    private void begin(byte wanted, long first, int slots) {
        type = wanted;
        least = first;
        if (keys.length < slots) {
            keys = new int[slots];
        } else {
            Arrays.fill(keys, 0, slots, 0);
        }
    }

    /**
     * Writes the keys of the rows from {@code rows[from]} on, and stops at the first whose key is
     * unknown.
     *
     * @return the index in {@code rows} at which it stopped; {@code count} if all keys were known
     */
    int load(int[] rows, int from, int count, int[] out) {
        int[] known = keys;
        for (int i = from; i < count; i++) {
            int row = rows[i];
            int key = types[row] == type ? known[(int) (values[row] - least)] : 0;
            if (key == 0) {
                return i;
            }
            out[i] = key;
        }
        return count;
    }

    /** Remembers the key of a row's value, if it is of the right type. */
    void put(int row, int key) {
        if (types[row] == type) {
            keys[(int) (values[row] - least)] = key;
        }
    }
}
