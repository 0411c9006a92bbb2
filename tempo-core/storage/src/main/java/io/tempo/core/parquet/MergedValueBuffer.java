package io.tempo.core.parquet;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

/**
 * Collects the values of one leaf at a time from several sources. Reuses its arrays for the next
 * leaf; not thread-safe.
 */
final class MergedValueBuffer {

    private static final int MAX_KEPT = 1 << 24;

    /**
     * The limit on a leaf's text, since repeated long strings may expand to far more than the size
     * of a file.
     */
    private static final int MAX_TEXT = 1 << 28;

    private int[] ids = new int[0];
    private long[] numbers = new long[0];
    private int count;

    private LeafData[] data;
    private boolean strings;

    /** The dictionary of strings; null if they are not deduplicated. */
    private ByteDictionary dictionary;

    /** For each source the id of each of its strings in the dictionary, plus one; 0 if unknown. */
    private int[][] known;

    /** Strings that are not deduplicated, one for each value. */
    private byte[] text = new byte[0];

    private int[] textEnd = new int[0];

    /** Whether the values of a source are its strings, one after the other. */
    private boolean[] inOrder;

    /**
     * Begins a leaf.
     *
     * @param sources null where a source has no value
     * @param distinct whether equal strings are to get one id
     */
    void begin(Leaf leaf, LeafData[] sources, boolean distinct) {
        data = sources;
        count = 0;
        strings = leaf.type() == PhysicalType.BYTE_ARRAY;
        dictionary = null;
        if (strings && (distinct || !reserveText())) {
            dictionary = new ByteDictionary(64);
            known = new int[sources.length][];
            for (int s = 0; s < sources.length; s++) {
                known[s] = sources[s] == null ? null : new int[sources[s].strings().size()];
            }
        }
    }

    /** Releases the leaf. */
    void end() {
        data = null;
        dictionary = null;
        known = null;
        inOrder = null;
        if (text.length > MAX_KEPT) {
            text = new byte[0];
        }
        if (textEnd.length > MAX_KEPT) {
            textEnd = new int[0];
        }
        if (ids.length > MAX_KEPT) {
            ids = new int[0];
        }
        if (numbers.length > MAX_KEPT) {
            numbers = new long[0];
        }
    }

    /** Makes room for the strings of all values; false if they are too long together. */
    private boolean reserveText() {
        long length = 0;
        int size = 0;
        inOrder = new boolean[data.length];
        for (int s = 0; s < data.length; s++) {
            if (data[s] != null) {
                int values = data[s].valueCount();
                inOrder[s] = isInOrder(data[s]);
                if (inOrder[s] && values > 0) {
                    int first = data[s].id(0);
                    ByteStrings all = data[s].strings();
                    length += all.offset(first + values) - all.offset(first);
                } else {
                    length += data[s].stringBytes(0, values);
                }
                size = Math.addExact(size, values);
            }
        }
        if (length > MAX_TEXT) {
            return false;
        }
        if (text.length < length) {
            text = new byte[(int) length];
        }
        if (textEnd.length <= size) {
            textEnd = new int[size + 1];
        }
        return true;
    }

    private static boolean isInOrder(LeafData data) {
        int[] ids = data.ids();
        int different = 0;
        for (int i = 0; i < data.valueCount(); i++) {
            different |= ids[i] - ids[0] ^ i;
        }
        return different == 0;
    }

    /** Makes room for this many values. */
    void reserve(int values) {
        if (dictionary != null && ids.length < values) {
            ids = new int[values];
        } else if (!strings && numbers.length < values) {
            numbers = new long[values];
        }
    }

    /** Appends {@code size} values of a source. */
    void copy(int source, int from, int size) {
        if (!strings) {
            System.arraycopy(data[source].numbers(), from, numbers, count, size);
            count += size;
            return;
        }
        if (dictionary == null) {
            copyText(source, from, size);
            return;
        }
        int[] values = data[source].ids();
        int[] map = known[source];
        int out = count;
        for (int i = from; i < from + size; i++) {
            int id = map[values[i]];
            ids[out++] = (id == 0 ? intern(source, values[i]) : id) - 1;
        }
        count = out;
    }

    private void copyText(int source, int from, int size) {
        int[] values = data[source].ids();
        ByteStrings all = data[source].strings();
        int next = from;
        while (next < from + size) {
            int together = inOrder[source] ? size : 1;
            int first = values[next];
            int start = all.offset(first);
            int at = textEnd[count];
            System.arraycopy(all.bytes(), start, text, at, all.offset(first + together) - start);
            for (int i = 1; i <= together; i++) {
                textEnd[count + i] = all.offset(first + i) - start + at;
            }
            count += together;
            next += together;
        }
    }

    private int intern(int source, int string) {
        ByteStrings all = data[source].strings();
        int id = 1 + dictionary.intern(all.bytes(), all.offset(string), all.length(string));
        known[source][string] = id;
        return id;
    }

    /** The copied values; valid until the next leaf begins. */
    LeafData leafData(int entries, byte[] repetition, byte[] definition) {
        return new LeafData(
                entries,
                repetition,
                definition,
                count,
                dictionary == null ? null : ids,
                !strings
                        ? null
                        : dictionary == null
                                ? new ByteStrings(text, textEnd, count)
                                : dictionary.strings(),
                strings ? null : numbers);
    }
}
