package io.tempo.querier.job;

import io.tempo.core.model.SeededHash;

import java.util.Arrays;

/**
 * Gives each distinct combination of a few numbers an id, counting from 0 in order of first sight.
 * Not thread-safe.
 */
final class NumberTuples {

    private final int width;
    private int[] values;
    private int size;

    /** Ids plus one, by hash; at most half full. */
    private int[] table = new int[64];

    /**
     * No combinations yet.
     *
     * @param width how many numbers each has
     */
    NumberTuples(int width) {
        this.width = width;
        this.values = new int[16 * width];
    }

    int size() {
        return size;
    }

    /** One of the numbers of a combination. */
    int value(int id, int index) {
        return values[id * width + index];
    }

    /** Approximate heap bytes held. */
    long memoryBytes() {
        return 4L * (values.length + table.length);
    }

    /** The id of a combination, which is assigned if it is new. */
    int intern(int... tuple) {
        int slot = slot(tuple, 0);
        while (table[slot] != 0) {
            int id = table[slot] - 1;
            if (Arrays.equals(values, id * width, (id + 1) * width, tuple, 0, width)) {
                return id;
            }
            slot = slot + 1 & table.length - 1;
        }
        if (2 * (size + 1) > table.length) {
            grow();
            slot = freeSlot(tuple, 0);
        }
        if ((size + 1) * width > values.length) {
            values = Arrays.copyOf(values, 2 * values.length);
        }
        System.arraycopy(tuple, 0, values, size * width, width);
        table[slot] = ++size;
        return size - 1;
    }

    private void grow() {
        table = new int[2 * table.length];
        for (int id = 0; id < size; id++) {
            table[freeSlot(values, id * width)] = id + 1;
        }
    }

    private int freeSlot(int[] numbers, int from) {
        int slot = slot(numbers, from);
        while (table[slot] != 0) {
            slot = slot + 1 & table.length - 1;
        }
        return slot;
    }

    private int slot(int[] numbers, int from) {
        long hash = 0;
        for (int i = from; i < from + width; i++) {
            hash = SeededHash.mix(hash, numbers[i]);
        }
        return SeededHash.finish(hash) & table.length - 1;
    }
}
