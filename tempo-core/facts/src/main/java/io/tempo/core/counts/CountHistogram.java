package io.tempo.core.counts;

import com.google.common.base.Suppliers;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;
import java.util.function.Supplier;

/** The counts of one {@link CountKey} by time step and duration bin. Not thread-safe. */
public final class CountHistogram {
    private final CountCells cells = new CountCells();
    private long count;
    private long firstSecond = Long.MAX_VALUE;
    private long lastSecond;

    /** Returns the total count, without scaling it up for sampling. */
    public long count() {
        return count;
    }

    /** Returns the earliest Unix second at which anything was counted. */
    public long firstSecond() {
        return firstSecond;
    }

    /** Returns the latest Unix second at which anything was counted. */
    public long lastSecond() {
        return lastSecond;
    }

    /** Returns the counts by step and duration bin. */
    public CountCells cells() {
        return cells;
    }

    /**
     * Returns the count of each step, summed over all bins, as an array of {@code steps} elements.
     */
    public double[] bySteps(int steps) {
        double[] counts = new double[steps];
        cells.forEach((step, _, more) -> counts[(int) step] += (double) more);
        return counts;
    }

    /**
     * Adds {@code more} to the count of a {@linkplain CountCells#binOf duration bin}, in the spec's
     * step that contains {@code second}.
     */
    public void add(CountSpec spec, long second, int bin, long more) {
        cells.add(spec.stepOf(second), bin, more);
        count += more;
        firstSecond = Math.min(firstSecond, second);
        lastSecond = Math.max(lastSecond, second);
    }

    /**
     * Adds those counts of another tally that lie within the time range of {@code spec}. {@code
     * ofOther} gives the start and the length of the other tally's time steps.
     */
    void add(CountHistogram other, CountSpec ofOther, CountSpec spec) {
        long first = Math.min(firstSecond, other.firstSecond);
        other.cells.forEach((step, bin, more) -> {
            long second = ofOther.startSecond() + step * ofOther.stepSeconds();
            if (spec.covers(second)) {
                add(spec, second, bin, more);
            }
        });
        if (ofOther.stepSeconds() > 1) {
            firstSecond = first;
            lastSecond = Math.max(lastSecond, other.lastSecond);
        }
    }

    /**
     * Adds the counts of the steps that begin from {@code fromSecond} to before {@code toSecond} to
     * a tally, which is requested only if there are any. {@code own} has this tally's steps.
     */
    void addTo(
            Supplier<CountHistogram> target,
            CountSpec spec,
            CountSpec own,
            long fromSecond,
            long toSecond) {
        Supplier<CountHistogram> sum = Suppliers.memoize(target::get);
        cells.forEach((step, bin, more) -> {
            long second = own.startSecond() + step * own.stepSeconds();
            if (second >= fromSecond && second < toSecond) {
                CountHistogram to = sum.get();
                to.cells.add(spec.stepOf(second), bin, more);
                to.count += more;
                to.firstSecond = Math.min(to.firstSecond, Math.max(second, firstSecond));
                long last = Math.min(second + own.stepSeconds() - 1, lastSecond);
                to.lastSecond = Math.max(to.lastSecond, last);
            }
        });
    }

    /** Adds the scaled counts of a sample that has the steps of {@code spec}. */
    void add(CountHistogram sample, CountSpec spec, SampleExtrapolation expansion) {
        // Counts are whole numbers. Carrying the remainder over keeps their total right.
        double[] remainder = {0};
        sample.cells.forEach((sampledStep, bin, more) ->
                expansion.expand(
                        (int) sampledStep,
                        (step, weight) -> {
                            remainder[0] += weight * (double) more;
                            long whole = Math.round(remainder[0]);
                            remainder[0] -= (double) whole;
                            long second = spec.startSecond() + step * spec.stepSeconds();
                            add(spec, second, bin, whole);
                        }));
    }

    /**
     * Returns whether this tally has any count within the time range of {@code spec}. {@code own}
     * gives the start and the length of this tally's time steps.
     */
    boolean isIn(CountSpec own, CountSpec spec) {
        if (spec.covers(firstSecond) || spec.covers(lastSecond)) {
            return true;
        }
        boolean[] found = {false};
        cells.forEach((step, _, _) ->
                found[0] |= spec.covers(own.startSecond() + step * own.stepSeconds()));
        return found[0];
    }

    long memoryBytes() {
        return cells.memoryBytes();
    }

    void write(CodedOutputStream out) throws IOException {
        cells.write(out);
        out.writeUInt64NoTag(firstSecond);
        out.writeUInt64NoTag(lastSecond);
    }

    static CountHistogram read(CodedInputStream in, long steps) throws IOException {
        CountHistogram tally = new CountHistogram();
        tally.count = tally.cells.read(in, steps);
        tally.firstSecond = in.readUInt64();
        tally.lastSecond = in.readUInt64();
        return tally;
    }
}
