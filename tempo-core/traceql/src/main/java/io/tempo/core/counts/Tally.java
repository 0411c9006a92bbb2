package io.tempo.core.counts;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;

/** The counts of one stratum by step. Not thread-safe. */
public final class Tally {
    private final CountCells cells = new CountCells();
    private long count;
    private long firstSecond = Long.MAX_VALUE;
    private long lastSecond;

    /** The exact number, without the weight of its stratum. */
    public long count() {
        return count;
    }

    /** When the first one counts, in unix time. */
    public long firstSecond() {
        return firstSecond;
    }

    public CountCells cells() {
        return cells;
    }

    /** The counts in each of so many steps. */
    public double[] bySteps(int steps) {
        double[] counts = new double[steps];
        cells.forEach((step, _, more) -> counts[(int) step] += (double) more);
        return counts;
    }

    /** Counts so many more at a second of a plan, in a {@linkplain CountCells#binOf bin}. */
    public void add(CountPlan plan, long second, int bin, long more) {
        cells.add(plan.stepOf(second), bin, more);
        count += more;
        firstSecond = Math.min(firstSecond, second);
        lastSecond = Math.max(lastSecond, second);
    }

    /**
     * Adds the part of another tally that a plan covers; the other's steps are those of its own.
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

    /** Whether it counts anything that a plan covers. */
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
