package io.tempo.core.columns;

import io.tempo.core.model.SeededHash;

/**
 * Finds some strings of a list by their bytes. It takes 8 to 16 bytes for each, and neither copies
 * nor objects, since attribute keys that contain IDs come in millions. Not thread-safe.
 */
public final class StringIndex {

    private final ByteStrings strings;

    /** Open addressing with linear probing. A slot has an id plus one, or 0. */
    private final int[] slots;

    /** An empty index, to which at most {@code capacity} distinct strings are added. */
    public StringIndex(ByteStrings strings, int capacity) {
        this.strings = strings;
        this.slots = new int[Integer.highestOneBit(Math.max(1, capacity)) * 4];
    }

    /** Adds a string unless an equal one was added before, and returns the id of the first. */
    public int add(int id) {
        int slot = slot(strings.bytes(), strings.offset(id), strings.length(id));
        if (slots[slot] == 0) {
            slots[slot] = id + 1;
        }
        return slots[slot] - 1;
    }

    /** The id of the added string with these bytes; -1 if there is none. */
    public int find(byte[] value) {
        return slots[slot(value, 0, value.length)] - 1;
    }

    private int slot(byte[] bytes, int offset, int length) {
        int mask = slots.length - 1;
        int slot = SeededHash.of(bytes, offset, length) & mask;
        while (slots[slot] != 0 && !strings.equals(slots[slot] - 1, bytes, offset, length)) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }
}
