package io.tempo.core.columns;

import io.tempo.core.model.SeededHash;

import java.util.Arrays;

/** Numbers trace IDs from 0, in the order in which they are added. Not thread-safe. */
public final class TraceIdTable {

    private static final int MIN_CAPACITY = 8;

    /** Adding never changes their first {@link #size} values, so snapshots can share them. */
    long[] high;

    long[] low;

    /** An open-addressing table of the numbers plus one; 0 is free. */
    private int[] slots;

    private int size;

    /** Creates an empty table that holds {@code expected} IDs without growing. */
    public TraceIdTable(int expected) {
        this(
                new long[Math.max(MIN_CAPACITY, expected)],
                new long[Math.max(MIN_CAPACITY, expected)],
                0);
    }

    private TraceIdTable(long[] high, long[] low, int size) {
        this.high = high;
        this.low = low;
        this.size = size;
        index(size == 0 ? high.length : size);
    }

    /**
     * Indexes the traces of columns without copying their IDs. Any thread may search it, and none
     * may change it.
     */
    public static TraceIdTable of(SpanColumns columns) {
        return new TraceIdTable(columns.traceIdHigh, columns.traceIdLow, columns.traceCount);
    }

    /** Returns the number of IDs. */
    public int size() {
        return size;
    }

    /** Returns the number of an ID; -1 if it was not added. */
    public int find(long idHigh, long idLow) {
        return slots[slotOf(idHigh, idLow)] - 1;
    }

    /** Adds an ID if it is new, and returns its number. */
    public int add(long idHigh, long idLow) {
        int slot = slotOf(idHigh, idLow);
        if (slots[slot] != 0) {
            return slots[slot] - 1;
        }
        if (size == high.length) {
            resize(2 * size);
            slot = slotOf(idHigh, idLow);
        }
        high[size] = idHigh;
        low[size] = idLow;
        slots[slot] = ++size;
        return size - 1;
    }

    /** Renumbers an ID downwards. The table is unusable until {@link #truncate} is called. */
    public void move(int from, int to) {
        high[to] = high[from];
        low[to] = low[from];
    }

    /** Keeps the first IDs, and frees memory if they are few. */
    public void truncate(int count) {
        size = count;
        int needed = Math.max(MIN_CAPACITY, 2 * count);
        resize(high.length > 4 * needed ? needed : high.length);
    }

    /** Returns how many IDs it holds without growing. */
    public int capacity() {
        return high.length;
    }

    private void resize(int capacity) {
        if (capacity != high.length) {
            high = Arrays.copyOf(high, capacity);
            low = Arrays.copyOf(low, capacity);
        }
        index(capacity);
    }

    /** The table has at least twice as many slots as IDs. */
    private void index(int capacity) {
        int length = 4 * Integer.highestOneBit(Math.max(MIN_CAPACITY, capacity) - 1);
        if (slots == null || slots.length != length) {
            slots = new int[length];
        } else {
            Arrays.fill(slots, 0);
        }
        for (int number = 0; number < size; number++) {
            slots[slotOf(high[number], low[number])] = number + 1;
        }
    }

    private int slotOf(long idHigh, long idLow) {
        int mask = slots.length - 1;
        for (int slot = SeededHash.of(idHigh, idLow) & mask; ; slot = (slot + 1) & mask) {
            int number = slots[slot] - 1;
            if (number < 0 || (low[number] == idLow && high[number] == idHigh)) {
                return slot;
            }
        }
    }

    /** Returns the heap size of its arrays in bytes. */
    public long memoryBytes() {
        return 2L * Long.BYTES * high.length + (long) Integer.BYTES * slots.length;
    }
}
