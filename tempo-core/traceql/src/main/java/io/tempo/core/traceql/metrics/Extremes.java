package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;

/** The largest or the smallest value; NaN where there is none. */
final class Extremes extends Accumulator {

    final IntervalMatrix grid;
    private final boolean largest;
    private final int intervals;

    Extremes(boolean largest, int intervals, SeriesMemory memory) {
        this.largest = largest;
        this.intervals = intervals;
        this.grid = new IntervalMatrix(intervals, Double.NaN, memory);
    }

    @Override
    void grow(int groups) {
        grid.grow(groups);
    }

    @Override
    void add(SpanBatch batch) {
        double[] cells = grid.cells;
        for (int i = 0; i < batch.count; i++) {
            int at = batch.groups[i] * intervals + batch.intervals[i];
            // Negated, since nothing compares with NaN.
            double value = batch.values[i];
            if (largest ? !(cells[at] >= value) : !(cells[at] <= value)) {
                cells[at] = value;
            }
        }
    }

    @Override
    void add(int group, Accumulator other, int otherGroup) {
        IntervalMatrix theirs = ((Extremes) other).grid;
        int to = grid.start(group);
        int from = theirs.start(otherGroup);
        for (int i = 0; i < intervals; i++) {
            double value = theirs.cells[from + i];
            double known = grid.cells[to + i];
            if (!Double.isNaN(value) && (largest ? !(known >= value) : !(known <= value))) {
                grid.cells[to + i] = value;
            }
        }
    }

    @Override
    void scale(double[] factors) {
        // The extremes of a sample are the best estimate that there is.
    }

    @Override
    int size() {
        return grid.rows();
    }

    @Override
    void write(int group, CodedOutputStream out) throws IOException {
        grid.write(group, out);
    }

    @Override
    void read(int group, CodedInputStream in, AxisShift shift) throws IOException {
        grid.read(group, in, shift);
    }
}
