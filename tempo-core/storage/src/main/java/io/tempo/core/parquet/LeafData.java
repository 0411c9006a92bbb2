package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;

import java.util.Arrays;
import java.util.BitSet;

/**
 * The decoded content of one Parquet leaf column over some rows, for both reading and writing. An
 * entry is a pair of repetition and definition level; it has a value only if its definition level
 * is the leaf's maximum. Values are stored densely, so entries without one take no space among
 * them.
 *
 * @param entries number of entries
 * @param repetition a level per entry; null where the leaf's maximum is 0
 * @param definition a level per entry; null where the leaf's maximum is 0
 * @param valueCount number of values
 * @param ids BYTE_ARRAY: an id into {@code strings} per value; null if value i is string i, which
 *     readers never give; else null
 * @param strings BYTE_ARRAY: the distinct values of a dictionary-encoded chunk, or one string per
 *     value otherwise; else null
 * @param numbers INT32, INT64, DOUBLE (raw bits), BOOLEAN (0 or 1): one per value; else null
 */
public record LeafData(
        int entries,
        byte[] repetition,
        byte[] definition,
        int valueCount,
        int[] ids,
        ByteStrings strings,
        long[] numbers) {

    /** The id of a value's string. */
    int id(int value) {
        return ids == null ? value : ids[value];
    }

    /** Bytes of the strings of values {@code [from, to)}. */
    long stringBytes(int from, int to) {
        if (ids == null) {
            return strings.offset(to) - strings.offset(from);
        }
        long bytes = 0;
        for (int i = from; i < to; i++) {
            bytes += strings.length(ids[i]);
        }
        return bytes;
    }

    /**
     * Returns a copy with only the strings that its values use, in the same order, so that it does
     * not retain a whole dictionary.
     */
    public LeafData withUsedStrings() {
        if (ids == null) {
            return this;
        }
        BitSet marks = new BitSet();
        Arrays.stream(ids, 0, valueCount).forEach(marks::set);
        int[] used = marks.stream().toArray();
        int[] renumbered = new int[valueCount];
        Arrays.setAll(renumbered, value -> Arrays.binarySearch(used, ids[value]));
        ByteStrings own = new LeafData(0, null, null, used.length, used, strings, null).gathered().strings;
        return new LeafData(entries, repetition, definition, valueCount, renumbered, own, null);
    }

    /** Returns a copy with its own arrays, which the caller may modify. */
    public LeafData copy() {
        return new LeafData(
                entries,
                repetition == null ? null : repetition.clone(),
                definition == null ? null : definition.clone(),
                valueCount,
                ids == null ? null : ids.clone(),
                strings,
                numbers == null ? null : numbers.clone());
    }

    /** Heap bytes held, about. */
    public long memoryBytes() {
        return 2L * entries
                + (strings == null
                        ? (long) Long.BYTES * valueCount
                        : (long) Integer.BYTES * valueCount + strings.memoryBytes());
    }

    /** Returns a copy that stores each value's string in order, without dictionary IDs. */
    LeafData gathered() {
        int[] offsets = new int[valueCount + 1];
        for (int i = 0; i < valueCount; i++) {
            offsets[i + 1] = offsets[i] + strings.length(ids[i]);
        }
        byte[] bytes = new byte[offsets[valueCount]];
        for (int i = 0; i < valueCount; i++) {
            int length = offsets[i + 1] - offsets[i];
            System.arraycopy(strings.bytes(), strings.offset(ids[i]), bytes, offsets[i], length);
        }
        ByteStrings copies = new ByteStrings(bytes, offsets, valueCount);
        return new LeafData(entries, repetition, definition, valueCount, null, copies, null);
    }
}
