package io.tempo.core.index.flat;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.ValueType;

/**
 * Assigns IDs, starting at 1, to the distinct values of a column; 0 means no value. Not
 * thread-safe.
 */
final class FlatDictionaryBuilder {

    /** Returned instead of an ID when the dictionary exceeds its limits. */
    static final int FULL = -1;

    private static final int RECENT_BITS = 12;

    /** The dictionary's size limit is this many bytes times {@code maxValues}. */
    private static final int VALUE_BYTES = 64;

    private final ByteStrings strings;
    private final long[] elements;
    private final int maxValues;
    private final ByteDictionary encoded = new ByteDictionary(64);
    private final PageOutput out = new PageOutput();

    // A cache of recent values: most values repeat soon, and need not be encoded again.
    private final byte[] recentTypes = new byte[1 << RECENT_BITS];
    private final long[] recentValues = new long[1 << RECENT_BITS];
    private final int[] recentNumbers = new int[1 << RECENT_BITS];

    /**
     * Creates a builder for values that refer to these strings and array elements; see {@link
     * ValueType}.
     */
    FlatDictionaryBuilder(ByteStrings strings, long[] elements, int maxValues) {
        this.strings = strings;
        this.elements = elements;
        this.maxValues = maxValues;
    }

    /** Returns a value's ID, adding the value if it is new, or {@link #FULL}. */
    int number(byte type, long value) {
        int slot = (int) ((value * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - RECENT_BITS));
        if (recentValues[slot] != value || recentTypes[slot] != type) {
            recentValues[slot] = value;
            recentTypes[slot] = type;
            recentNumbers[slot] = intern(type, value);
        }
        return recentNumbers[slot];
    }

    private int intern(byte type, long value) {
        out.clear();
        out.writeByte(type);
        write(type, value);
        int number = encoded.intern(out.array(), 0, out.size());
        int bytes = encoded.strings().offset(encoded.size());
        return number > maxValues || bytes > VALUE_BYTES * maxValues ? FULL : number;
    }

    private void write(byte type, long value) {
        if (type == ValueType.STRING || type == ValueType.OTHER) {
            int id = (int) value;
            out.writeVarint(strings.length(id));
            out.writeRaw(strings.bytes(), strings.offset(id), strings.length(id));
        } else if (ValueType.isArray(type)) {
            out.writeVarint(ValueType.arrayCount(value));
            for (int i = 0; i < ValueType.arrayCount(value); i++) {
                write(ValueType.elementType(type), elements[ValueType.arrayStart(value) + i]);
            }
        } else {
            out.writeZigzag(type == ValueType.EMPTY_ARRAY ? 0 : value);
        }
    }

    /** The encoded values, indexed by ID. */
    ByteStrings values() {
        return encoded.strings();
    }
}
