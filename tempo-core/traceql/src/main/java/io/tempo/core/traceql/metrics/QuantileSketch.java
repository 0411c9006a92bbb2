package io.tempo.core.traceql.metrics;

import java.io.IOException;
import java.util.Arrays;

/**
 * The encoding of one quantile sketch, in memory and between processes: for each bucket that has
 * values, in ascending order, the difference of its {@linkplain SketchKeys key} from the one before
 * (zigzag) and its count, both as varints. A bucket usually takes two bytes. The array is never
 * changed, and never becomes shorter when values are added.
 */
final class QuantileSketch {

    /** Counts stop growing here, so that their sums cannot overflow. */
    static final long MAX_COUNT = (1L << 43) - 1;

    private static final int MAX_BUCKET_BYTES = 11;

    private QuantileSketch() {}

    /** The nearest rank of a quantile among so many values. */
    static long rank(double quantile, long count) {
        // Without the factor, 0.07 * 100 would be rounded up to 8.
        return (long) Math.ceil(quantile * count * (1 - 1e-15));
    }

    /** Walks over the buckets of a sketch. Not thread-safe. */
    static final class Reader {
        private final byte[] bytes;
        private int position;
        int key;
        long count;

        Reader(byte[] sketch) {
            this.bytes = sketch;
        }

        /** Moves to the next bucket; false at the end. */
        boolean next() {
            if (position == bytes.length) {
                return false;
            }
            int zigzag = (int) varint();
            key += (zigzag >>> 1) ^ -(zigzag & 1);
            count = varint();
            return true;
        }

        private long varint() {
            byte b = bytes[position++];
            long value = b & 0x7F;
            for (int shift = 7; b < 0; shift += 7) {
                b = bytes[position++];
                value |= (b & 0x7FL) << shift;
            }
            return value;
        }
    }

    /** Encodes one sketch after another. Not thread-safe. */
    static final class Writer {
        private byte[] bytes = new byte[256];
        private int size;
        private int writtenKey;
        private int key;
        private long count;

        /** Adds a positive count to a bucket; keys must not descend. */
        void add(int nextKey, long more) {
            if (nextKey != key) {
                writeBucket();
                key = nextKey;
            }
            count = Math.min(MAX_COUNT, count + more);
        }

        /** The sketch of everything that was added since the last call. */
        byte[] finish() {
            writeBucket();
            byte[] sketch = Arrays.copyOf(bytes, size);
            size = 0;
            writtenKey = 0;
            return sketch;
        }

        /** The sum of two sketches, each taken to a scale that is lower by some steps. */
        byte[] merge(byte[] first, int firstSteps, byte[] second, int secondSteps) {
            Reader a = new Reader(first);
            Reader b = new Reader(second);
            int aKey = nextKey(a, firstSteps);
            int bKey = nextKey(b, secondSteps);
            while (Math.min(aKey, bKey) != Integer.MAX_VALUE) {
                if (aKey <= bKey) {
                    add(aKey, a.count);
                    aKey = nextKey(a, firstSteps);
                } else {
                    add(bKey, b.count);
                    bKey = nextKey(b, secondSteps);
                }
            }
            return finish();
        }

        /** A sketch without the values of another, whose scale is higher by some steps. */
        byte[] subtract(byte[] sketch, byte[] other, int steps) {
            Reader taken = new Reader(other);
            int takenKey = nextKey(taken, steps);
            for (Reader own = new Reader(sketch); own.next(); ) {
                long left = own.count;
                for (; takenKey <= own.key; takenKey = nextKey(taken, steps)) {
                    left -= takenKey == own.key ? taken.count : 0;
                }
                add(own.key, Math.max(0, left));
            }
            return finish();
        }

        private static int nextKey(Reader reader, int steps) {
            return reader.next() ? SketchKeys.coarser(reader.key, steps) : Integer.MAX_VALUE;
        }

        private void writeBucket() {
            if (count == 0) {
                return;
            }
            if (size + MAX_BUCKET_BYTES > bytes.length) {
                bytes = Arrays.copyOf(bytes, 2 * bytes.length);
            }
            int difference = key - writtenKey;
            varint((difference << 1) ^ (difference >> 31));
            varint(count);
            writtenKey = key;
            count = 0;
        }

        private void varint(long value) {
            long rest = value;
            for (; rest > 0x7F; rest >>>= 7) {
                bytes[size++] = (byte) (rest | 0x80);
            }
            bytes[size++] = (byte) rest;
        }
    }

    /**
     * Checks a sketch from another process.
     *
     * @throws IOException if it is empty or not well-formed
     */
    static void check(byte[] sketch, int scale) throws IOException {
        int varints = 0;
        for (byte b : sketch) {
            varints += b >= 0 ? 1 : 0;
        }
        if (varints == 0 || varints % 2 != 0 || sketch[sketch.length - 1] < 0) {
            throw new IOException("a quantile sketch is truncated");
        }
        int max = SketchKeys.max(scale);
        int before = -max - 1;
        for (Reader in = new Reader(sketch); in.next(); before = in.key) {
            if (in.key <= before || in.key > max || in.count <= 0 || in.count > MAX_COUNT) {
                throw new IOException("a quantile sketch has an invalid bucket " + in.key);
            }
        }
    }
}
