package io.tempo.core.parquet;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.Utf8;
import io.tempo.core.model.LittleEndian;

/**
 * Ensures that string columns contain only valid UTF-8: some readers refuse a whole file otherwise.
 * Looks at eight bytes at a time, since most text is ASCII.
 */
final class Utf8Validator {

    private static final long NOT_ASCII = 0x8080808080808080L;

    private Utf8Validator() {}

    /** Whether strings are UTF-8, by their ids. */
    static boolean isValid(ByteStrings strings, int[] ids, int count) {
        for (int i = 0; i < count; i++) {
            if ((i == 0 || ids[i] != ids[i - 1]) && !isValid(strings, ids[i])) {
                return false;
            }
        }
        return true;
    }

    /** Whether all values are UTF-8. */
    static boolean isValid(LeafData data) {
        ByteStrings strings = data.strings();
        if (data.ids() != null) {
            return isValid(strings, data.ids(), data.valueCount());
        }
        if (isAscii(strings.bytes(), strings.offset(0), strings.offset(data.valueCount()))) {
            return true;
        }
        for (int i = 0; i < data.valueCount(); i++) {
            if (!isValid(strings, i)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isValid(ByteStrings strings, int id) {
        int offset = strings.offset(id);
        int length = strings.length(id);
        return isAscii(strings.bytes(), offset, offset + length)
                || Utf8.isValid(strings.bytes(), offset, length);
    }

    private static boolean isAscii(byte[] bytes, int from, int to) {
        long all = 0;
        int i = from;
        for (; i + Long.BYTES <= to; i += Long.BYTES) {
            all |= LittleEndian.getLong(bytes, i);
        }
        for (; i < to; i++) {
            all |= bytes[i];
        }
        return (all & NOT_ASCII) == 0;
    }

    /** Returns a copy of the values with U+FFFD in place of invalid bytes. */
    static LeafData repaired(LeafData data) {
        ByteStrings strings = data.strings();
        ByteDictionary dictionary = new ByteDictionary();
        int[] known = new int[strings.size()];
        int[] ids = new int[data.valueCount()];
        for (int i = 0; i < ids.length; i++) {
            int id = data.id(i);
            if (known[id] == 0) {
                byte[] text = Utf8.repair(strings.bytes(), strings.offset(id), strings.length(id));
                known[id] = 1 + dictionary.intern(text);
            }
            ids[i] = known[id] - 1;
        }
        return new LeafData(
                data.entries(),
                data.repetition(),
                data.definition(),
                data.valueCount(),
                ids,
                dictionary.strings(),
                null);
    }
}
