package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.tempo.core.traceql.MetricsFunctionName;

import java.io.IOException;

/** What a function adds up, by group and interval. For one thread. */
abstract sealed class Accumulator permits Counts, Extremes, Sums, Log2Histogram, QuantileSketches {

    static Accumulator of(MetricsSubquery unit, MetricsFunctionName function, SeriesMemory memory) {
        int intervals = unit.axis().intervals();
        return switch (function) {
            case RATE, COUNT_OVER_TIME -> new Counts(intervals, memory);
            case MIN_OVER_TIME -> new Extremes(false, intervals, memory);
            case MAX_OVER_TIME -> new Extremes(true, intervals, memory);
            case SUM_OVER_TIME, AVG_OVER_TIME -> new Sums(intervals, memory);
            case HISTOGRAM_OVER_TIME -> new Log2Histogram(intervals, memory);
            case QUANTILE_OVER_TIME -> new QuantileSketches(intervals, unit.extrapolated(), memory, memory.share());
        };
    }

    /** Called before the batches of a table, with about how many spans they have. */
    void beginTable(int spans) {}

    /** Called after the last batch of a table. */
    void endTable() {}

    /** Makes room for so many groups; new ones are empty. */
    abstract void grow(int groups);

    /** Adds spans, whose groups there is room for. */
    abstract void add(SpanBatch batch);

    /** Adds a group of another accumulator of the same function to one of this. */
    abstract void add(int group, Accumulator other, int otherGroup);

    /** Takes back the spans of a group of another one. No count falls below zero. */
    void subtract(int group, Accumulator other, int otherGroup) {
        throw new UnsupportedOperationException("only counts of spans can be subtracted");
    }

    /** Multiplies the number of spans in each interval by a factor of at least 1. */
    abstract void scale(double[] factors);

    /** How many series there are. */
    abstract int size();

    abstract void write(int group, CodedOutputStream out) throws IOException;

    /** Reads what {@link #write} wrote into an empty group. */
    abstract void read(int group, CodedInputStream in, AxisShift shift) throws IOException;
}
