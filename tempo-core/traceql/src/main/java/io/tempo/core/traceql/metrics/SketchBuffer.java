package io.tempo.core.traceql.metrics;

import java.util.Arrays;

/**
 * Collects values of spans and turns them into sketches, one for each cell (a group in an
 * interval). Values are sorted by cell, then by key, with two counting sorts: a few array accesses
 * per span. Not thread-safe.
 */
final class SketchBuffer {

    /** The buffer's capacity, about one row group. An entry takes 20 bytes. */
    private static final int MAX_ENTRIES = 1 << 19;

    /** The low bits of an entry, which hold its count. The high bits hold its key. */
    private static final int COUNT_BITS = 44;

    /** Receives the sketch of a cell. */
    interface Sink {
        void accept(int cell, byte[] sketch);
    }

    private final int intervals;
    private final double countPerSpan;
    private final QuantileSketch.Writer writer = new QuantileSketch.Writer();
    private final int[] cells;
    private final long[] entries;
    private int size;

    /**
     * By key, from the lowest of a cell on: its count, and a bit if it has one. All 0 in between.
     */
    private long[] counts = {};

    private long[] used = {};

    /**
     * An empty buffer.
     *
     * @param countPerSpan the count of a span of weight 1
     * @param expected the approximate number of spans
     */
    SketchBuffer(int intervals, double countPerSpan, int expected) {
        this.intervals = intervals;
        this.countPerSpan = countPerSpan;
        int capacity = Math.clamp(expected, SpanBatch.CAPACITY, MAX_ENTRIES);
        this.cells = new int[capacity];
        this.entries = new long[capacity];
    }

    boolean hasRoom(SpanBatch batch) {
        return size + batch.count <= entries.length;
    }

    /** Adds spans that there is {@linkplain #hasRoom room} for. */
    void add(SpanBatch batch) {
        for (int i = 0; i < batch.count; i++) {
            long count =
                    Math.min(
                            QuantileSketch.MAX_COUNT,
                            (long) (batch.weights[i] * countPerSpan + 0.5));
            cells[size + i] = batch.groups[i] * intervals + batch.intervals[i];
            entries[size + i] = ((long) SketchKeys.of(batch.values[i]) << COUNT_BITS) | count;
        }
        size += batch.count;
    }

    /**
     * Emits the sketches, at the finest scale, and empties the buffer.
     *
     * @param cellCount an exclusive upper bound on the cells
     */
    void drain(int cellCount, Sink sink) {
        int[] next = new int[cellCount + 1];
        for (int i = 0; i < size; i++) {
            next[cells[i] + 1]++;
        }
        for (int cell = 1; cell < cellCount; cell++) {
            next[cell] += next[cell - 1];
        }
        long[] byCell = new long[size];
        for (int i = 0; i < size; i++) {
            byCell[next[cells[i]]++] = entries[i];
        }
        size = 0;
        int from = 0;
        for (int cell = 0; cell < cellCount; cell++) {
            if (next[cell] > from) {
                sink.accept(cell, sketch(byCell, from, next[cell]));
                from = next[cell];
            }
        }
    }

    private byte[] sketch(long[] ofCell, int from, int to) {
        int lowest = Integer.MAX_VALUE;
        int highest = Integer.MIN_VALUE;
        for (int i = from; i < to; i++) {
            lowest = Math.min(lowest, key(ofCell[i]));
            highest = Math.max(highest, key(ofCell[i]));
        }
        int words = (highest - lowest) / Long.SIZE + 1;
        if (words > 16L * (to - from)) {
            // Few values that are far apart, such as 0 and a duration.
            Arrays.sort(ofCell, from, to);
            for (int i = from; i < to; i++) {
                writer.add(key(ofCell[i]), ofCell[i] & QuantileSketch.MAX_COUNT);
            }
        } else {
            count(ofCell, from, to, lowest, words);
        }
        return writer.finish();
    }

    private void count(long[] ofCell, int from, int to, int lowest, int words) {
        if (words > used.length) {
            used = new long[words + words / 4];
            counts = new long[used.length * Long.SIZE];
        }
        for (int i = from; i < to; i++) {
            int at = key(ofCell[i]) - lowest;
            counts[at] += ofCell[i] & QuantileSketch.MAX_COUNT;
            used[at >>> 6] |= 1L << at;
        }
        for (int w = 0; w < words; w++) {
            for (long rest = used[w]; rest != 0; rest &= rest - 1) {
                int at = (w << 6) + Long.numberOfTrailingZeros(rest);
                writer.add(lowest + at, counts[at]);
                counts[at] = 0;
            }
            used[w] = 0;
        }
    }

    private static int key(long entry) {
        return (int) (entry >> COUNT_BITS);
    }
}
