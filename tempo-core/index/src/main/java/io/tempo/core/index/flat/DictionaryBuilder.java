package io.tempo.core.index.flat;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.ValueType;

/** Numbers the distinct values of a column from 1; 0 stands for no value. Not thread-safe. */
final class DictionaryBuilder {

    /** In place of a number: the column has too many values. */
    static final int FULL = -1;

    private static final int RECENT_BITS = 12;

    /** Allowed for each value, on average. */
    private static final int VALUE_BYTES = 64;

    private final ByteStrings strings;
    private final long[] elements;
    private final int maxValues;
    private final ByteDictionary encoded = new ByteDictionary(64);
    private final PageOutput out = new PageOutput();

    // Most values were seen shortly before, and need not be encoded again.
    private final byte[] recentTypes = new byte[1 << RECENT_BITS];
    private final long[] recentValues = new long[1 << RECENT_BITS];
    private final int[] recentNumbers = new int[1 << RECENT_BITS];

    /** For values that point into these strings and elements, as {@link ValueType} says. */
    DictionaryBuilder(ByteStrings strings, long[] elements, int maxValues) {
        this.strings = strings;
        this.elements = elements;
        this.maxValues = maxValues;
    }

    /** The number of a value, or {@link #FULL}. */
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

    /** The encoded values by number. */
    ByteStrings values() {
        return encoded.strings();
    }
}
