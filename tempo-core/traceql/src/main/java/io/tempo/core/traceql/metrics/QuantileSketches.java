package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/**
 * A {@link QuantileSketch} for each group and interval, from which quantiles are taken.
 *
 * <p>All sketches have one scale: the finest at which they fit their share of the memory. Counts
 * are integers and sketches only grow, so neither that scale nor any quantile depends on how the
 * spans were divided into jobs.
 */
final class QuantileSketches extends Accumulator {

    private static final byte[] EMPTY = {};
    private static final int ARRAY_HEADER_BYTES = 20;
    private static final int REFERENCE_BYTES = 4;

    /** The count of one span when weights are fractional. */
    private static final int EXTRAPOLATED_COUNT = 256;

    private final int intervals;
    private final int countPerSpan;
    private final SeriesMemory memory;
    private final long maxBytes;
    private final QuantileSketch.Writer writer = new QuantileSketch.Writer();

    /** The sketches by group, then by interval; null where there are no values. */
    private byte[][] cells = {};

    private int groups;
    private int scale = SketchKeys.FINEST_SCALE;
    private long bytes;
    private long reservedBytes;

    /** Buffers values while a table is being evaluated; otherwise null. */
    private SketchBuffer buffer;

    /** Buckets of the last sketch that quantiles were taken from: keys and running totals. */
    private int[] keys = {};

    private long[] ranks = {};

    /**
     * Creates sketches without any group.
     *
     * @param maxBytes above this, the scale is lowered
     */
    QuantileSketches(int intervals, boolean extrapolated, SeriesMemory memory, long maxBytes) {
        this.intervals = intervals;
        this.countPerSpan = extrapolated ? EXTRAPOLATED_COUNT : 1;
        this.memory = memory;
        this.maxBytes = maxBytes;
    }

    @Override
    void grow(int wanted) {
        long needed = (long) wanted * intervals;
        if (needed > cells.length) {
            long roomy = Math.max(needed, cells.length + cells.length / 4L);
            memory.reserve(
                    roomy < Integer.MAX_VALUE - 8
                            ? (roomy - cells.length) * REFERENCE_BYTES
                            : Long.MAX_VALUE,
                    wanted);
            cells = Arrays.copyOf(cells, (int) roomy);
        }
        groups = Math.max(groups, wanted);
    }

    @Override
    void beginTable(int spans) {
        buffer = new SketchBuffer(intervals, countPerSpan, spans);
    }

    @Override
    void add(SpanBatch batch) {
        if (!buffer.hasRoom(batch)) {
            drain();
        }
        buffer.add(batch);
    }

    @Override
    void endTable() {
        drain();
        buffer = null;
    }

    private void drain() {
        buffer.drain(
                groups * intervals, (cell, sketch) -> add(cell, sketch, SketchKeys.FINEST_SCALE));
    }

    @Override
    void add(int group, Accumulator other, int otherGroup) {
        QuantileSketches theirs = (QuantileSketches) other;
        for (int i = 0; i < intervals; i++) {
            byte[] sketch = theirs.cells[otherGroup * intervals + i];
            if (sketch != null) {
                add(group * intervals + i, sketch, theirs.scale);
            }
        }
    }

    @Override
    void subtract(int group, Accumulator other, int otherGroup) {
        QuantileSketches theirs = (QuantileSketches) other;
        lowerScale(theirs.scale);
        for (int i = 0; i < intervals; i++) {
            int cell = group * intervals + i;
            byte[] taken = theirs.cells[otherGroup * intervals + i];
            if (taken != null && cells[cell] != null) {
                byte[] left = writer.subtract(cells[cell], taken, theirs.scale - scale);
                set(cell, left);
                cells[cell] = left.length == 0 ? null : left;
            }
        }
    }

    private void add(int cell, byte[] sketch, int itsScale) {
        lowerScale(itsScale);
        byte[] own = cells[cell];
        set(
                cell,
                own == null && itsScale == scale
                        ? sketch
                        : writer.merge(own == null ? EMPTY : own, 0, sketch, itsScale - scale));
        while (bytes > maxBytes && scale > 0) {
            lowerScale(scale - 1);
        }
        memory.reserve(bytes - reservedBytes, groups);
        reservedBytes = bytes;
    }

    /** The weight with which a span counts in a sketch. */
    double rounded(double weight) {
        return Math.floor(weight * countPerSpan + 0.5) / countPerSpan;
    }

    boolean isEmpty(int group) {
        return Arrays.stream(cells, group * intervals, (group + 1) * intervals)
                .allMatch(Objects::isNull);
    }

    private void set(int cell, byte[] sketch) {
        bytes += sketch.length + (cells[cell] == null ? ARRAY_HEADER_BYTES : -cells[cell].length);
        cells[cell] = sketch;
    }

    private void lowerScale(int most) {
        if (most >= scale) {
            return;
        }
        for (int cell = 0; cell < groups * intervals; cell++) {
            if (cells[cell] != null) {
                set(cell, writer.merge(cells[cell], scale - most, EMPTY, 0));
            }
        }
        scale = most;
    }

    /**
     * Quantiles of a group by nearest rank: the smallest value that at least the given share of all
     * values does not exceed.
     *
     * @return by quantile, then by interval; 0 for an interval without values
     */
    double[][] quantiles(int group, List<Double> quantiles) {
        double[][] values = new double[quantiles.size()][intervals];
        for (int i = 0; i < intervals; i++) {
            byte[] sketch = cells[group * intervals + i];
            int buckets = sketch == null ? 0 : decode(sketch);
            for (int q = 0; buckets > 0 && q < values.length; q++) {
                int at =
                        Arrays.binarySearch(
                                ranks,
                                0,
                                buckets,
                                QuantileSketch.rank(quantiles.get(q), ranks[buckets - 1]));
                values[q][i] = SketchKeys.value(keys[at < 0 ? -at - 1 : at], scale);
            }
        }
        return values;
    }

    /** The values of a group in all intervals, each divided by {@code unit}. */
    Distribution distribution(int group, double unit) {
        return new Distribution(
                Arrays.stream(cells, group * intervals, (group + 1) * intervals)
                        .filter(Objects::nonNull)
                        .toList(),
                scale,
                unit);
    }

    /** Fills {@link #keys} and {@link #ranks}; returns the number of buckets. */
    private int decode(byte[] sketch) {
        if (keys.length < sketch.length / 2) {
            keys = new int[sketch.length];
            ranks = new long[sketch.length];
        }
        int buckets = 0;
        long rank = 0;
        for (QuantileSketch.Reader in = new QuantileSketch.Reader(sketch); in.next(); buckets++) {
            rank += in.count;
            keys[buckets] = in.key;
            ranks[buckets] = rank;
        }
        return buckets;
    }

    /** A warning for the user if quantiles may be wrong by more than 1%. */
    Optional<String> warning() {
        if (scale >= SketchKeys.ACCURATE_SCALE) {
            return Optional.empty();
        }
        return Optional.of(
                String.format(
                        Locale.ROOT,
                        "Quantiles may be wrong by up to %.0f%%: more accurate ones need too much"
                                + " memory. Group by fewer attributes, or use a longer step",
                        Math.ceil(100 * SketchKeys.error(scale))));
    }

    @Override
    void scale(double[] factors) {
        for (int cell = 0; cell < groups * intervals; cell++) {
            if (cells[cell] != null) {
                for (QuantileSketch.Reader in = new QuantileSketch.Reader(cells[cell]);
                        in.next(); ) {
                    long count = Math.round(factors[cell % intervals] * (double) in.count);
                    writer.add(in.key, Math.clamp(count, 1, QuantileSketch.MAX_COUNT));
                }
                set(cell, writer.finish());
            }
        }
    }

    @Override
    int size() {
        return groups;
    }

    @Override
    void write(int group, CodedOutputStream out) throws IOException {
        out.writeUInt32NoTag(scale);
        out.writeBoolNoTag(false); // an unused flag, which 0.10 expects
        for (int i = 0; i < intervals; i++) {
            byte[] sketch = cells[group * intervals + i];
            if (sketch != null) {
                out.writeUInt32NoTag(i + 1);
                out.writeByteArrayNoTag(sketch);
            }
        }
        out.writeUInt32NoTag(0);
    }

    @Override
    void read(int group, CodedInputStream in, AxisShift shift) throws IOException {
        int theirScale = in.readUInt32();
        if (theirScale < 0 || theirScale > SketchKeys.FINEST_SCALE) {
            throw new IOException("quantile sketches have the unsupported scale " + theirScale);
        }
        in.readBool(); // the unused flag
        for (int i = in.readUInt32(); i != 0; i = in.readUInt32()) {
            int interval = shift.apply(i - 1);
            byte[] sketch = in.readByteArray();
            QuantileSketch.check(sketch, theirScale);
            add(group * intervals + interval, sketch, theirScale);
        }
    }
}
