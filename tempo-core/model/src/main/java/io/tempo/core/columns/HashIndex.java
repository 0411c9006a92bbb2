package io.tempo.core.columns;

import io.tempo.core.model.SeededHash;

import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * A set of 64-bit hashes or other keys that numbers them from 0, in the order in which they are
 * added. Not thread-safe.
 */
public final class HashIndex {
    private long[] hashes;

    /**
     * An open-addressing table. Each slot holds the number of a hash plus one, or 0 if it is free.
     */
    private int[] slots;

    private int size;

    /** Creates an empty index that holds {@code expected} hashes without growing. */
    public HashIndex(int expected) {
        hashes = new long[Math.max(4, expected)];
        slots = new int[4 * Integer.highestOneBit(hashes.length)];
    }

    /** Returns an index of the given hashes. */
    public static HashIndex of(LongStream hashes) {
        HashIndex index = new HashIndex(0);
        hashes.forEach(index::add);
        return index;
    }

    /** Returns the number of distinct hashes. */
    public int size() {
        return size;
    }

    /** Returns the hash that has the given number. */
    public long hash(int number) {
        return hashes[number];
    }

    /** Returns the number of a hash; -1 if it was not added. */
    public int find(long hash) {
        return slots[slotOf(hash)] - 1;
    }

    /**
     * Adds a hash if it is new, and returns its number. A new hash gets the number that {@link
     * #size} returned before the call.
     */
    public int add(long hash) {
        int slot = slotOf(hash);
        if (slots[slot] != 0) {
            return slots[slot] - 1;
        }
        if (size == hashes.length) {
            hashes = Arrays.copyOf(hashes, 2 * size);
            slots = new int[2 * slots.length];
            for (int number = 0; number < size; number++) {
                slots[slotOf(hashes[number])] = number + 1;
            }
            slot = slotOf(hash);
        }
        hashes[size] = hash;
        slots[slot] = ++size;
        return size - 1;
    }

    /** Adds a hash, and returns whether it was new. */
    public boolean addIfNew(long hash) {
        int known = size;
        return add(hash) == known;
    }

    private int slotOf(long hash) {
        int slot = SeededHash.of(hash) & (slots.length - 1);
        while (slots[slot] != 0 && hashes[slots[slot] - 1] != hash) {
            slot = (slot + 1) & (slots.length - 1);
        }
        return slot;
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return (long) Long.BYTES * hashes.length + (long) Integer.BYTES * slots.length;
    }
}
