package io.tempo.core.counts;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;

/** The counts of one {@link Stratum} by time step and duration bin. Not thread-safe. */
public final class Tally {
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
     * Adds {@code more} to the count of a {@linkplain CountCells#binOf duration bin}, in the plan's
     * step that contains {@code second}.
     */
    public void add(CountPlan plan, long second, int bin, long more) {
        cells.add(plan.stepOf(second), bin, more);
        count += more;
        firstSecond = Math.min(firstSecond, second);
        lastSecond = Math.max(lastSecond, second);
    }

    /**
     * Adds those counts of another tally that lie within the time range of {@code plan}. {@code
     * ofOther} gives the start and the length of the other tally's time steps.
     */
    void add(Tally other, CountPlan ofOther, CountPlan plan) {
        long first = Math.min(firstSecond, other.firstSecond);
        other.cells.forEach(
                (step, bin, more) -> {
                    long second = ofOther.startSecond() + step * ofOther.stepSeconds();
                    if (plan.covers(second)) {
                        add(plan, second, bin, more);
                    }
                });
        if (ofOther.stepSeconds() > 1) {
            firstSecond = first;
            lastSecond = Math.max(lastSecond, other.lastSecond);
        }
    }

    /**
     * Returns whether this tally has any count within the time range of {@code plan}. {@code own}
     * gives the start and the length of this tally's time steps.
     */
    boolean isIn(CountPlan own, CountPlan plan) {
        if (plan.covers(firstSecond) || plan.covers(lastSecond)) {
            return true;
        }
        boolean[] found = {false};
        cells.forEach(
                (step, _, _) ->
                        found[0] |= plan.covers(own.startSecond() + step * own.stepSeconds()));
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

    static Tally read(CodedInputStream in, long steps) throws IOException {
        Tally tally = new Tally();
        tally.count = tally.cells.read(in, steps);
        tally.firstSecond = in.readUInt64();
        tally.lastSecond = in.readUInt64();
        return tally;
    }
}
