package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.TraceRows;

import java.io.IOException;
import java.util.function.IntPredicate;

/**
 * The traces that a page reads. Times are unix seconds, with both ends included.
 *
 * @param reachSeconds so long before and after the range, the parts of its traces are looked for
 * @param share of the traces of each block; less than 1 if the range is too large to be read whole
 * @param onlyErrors whether only the parts that have errors are read
 */
public record TraceRange(
        long startSecond, long endSecond, long reachSeconds, double share, boolean onlyErrors) {
    /** Another range that lies within this one. */
    public TraceRange during(long start, long end) {
        return new TraceRange(start, end, reachSeconds, share, onlyErrors);
    }

    /** The same range, of which another share is read. */
    public TraceRange withShare(double other) {
        return new TraceRange(startSecond, endSecond, reachSeconds, other, onlyErrors);
    }

    TraceRows rowsOf(CountedRowGroup source) throws IOException {
        return onlyErrors ? source.withErrors() : source.traces();
    }

    /** Tells the rows that are read. All blocks agree on a split trace if ids are random. */
    IntPredicate readIn(CountedRowGroup source, TraceRows rows) throws IOException {
        if (share >= 1) {
            return row -> isNear(rows, row);
        }
        if (onlyErrors) {
            return row -> TraceRows.randomShareOf(rows.hash(row)) < share && isNear(rows, row);
        }
        if (source.hasRandomIds()) {
            return row -> TraceRows.shareOf(rows.hash(row)) < share && isNear(rows, row);
        }
        double first = source.positionOf(0);
        double step = source.positionOf(1) - first;
        return row -> first + row * step < share && isNear(rows, row);
    }

    private boolean isNear(TraceRows rows, int row) {
        return rows.overlaps(row, startSecond - reachSeconds, endSecond + reachSeconds);
    }

    boolean has(TraceRows rows, int row) {
        return rows.overlaps(row, startSecond, endSecond);
    }

    void write(PageOutput out) {
        out.writeVarint(startSecond);
        out.writeVarint(endSecond);
        out.writeVarint(reachSeconds);
        out.writeDouble(share);
        out.writeByte(onlyErrors ? 1 : 0);
    }

    static TraceRange read(PageInput in) throws IOException {
        return new TraceRange(
                in.readVarint(),
                in.readVarint(),
                in.readVarint(),
                in.readDouble(),
                in.readByte() == 1);
    }
}
