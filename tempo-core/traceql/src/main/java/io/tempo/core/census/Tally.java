package io.tempo.core.census;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The counts and the members of one stratum. The members are its traces with the lowest lots, as
 * far as their places had them: a sample with known probabilities, also when tallies are added
 * (Cohen and Kaplan, "Summarizing data using bottom-k sketches", 2007). Not thread-safe.
 */
public final class Tally {

    private static final int MEMBER_BYTES = 130;

    /** Durations are summed as their logarithms, in so many units for each doubling. */
    private static final int LOG_UNITS = 8;

    private final CensusCells cells = new CensusCells();
    private final CensusCells logDurations = new CensusCells();
    private final TreeMap<Double, StratumMember> members = new TreeMap<>();
    private long count;
    private long firstSecond = Long.MAX_VALUE;
    private long lastSecond;

    /** A trace from outside of the time range, in case that no member is within it. */
    private StratumMember standIn;

    private double limit = Double.POSITIVE_INFINITY;

    /** The exact number, without the weights of sampling thresholds. */
    public long count() {
        return count;
    }

    /** When the first one counts, in unix time. */
    public long firstSecond() {
        return firstSecond;
    }

    public long lastSecond() {
        return lastSecond;
    }

    public CensusCells cells() {
        return cells;
    }

    /** The counts in each of so many steps. */
    public double[] bySteps(int steps) {
        double[] counts = new double[steps];
        cells.forEach((step, _, more) -> counts[(int) step] += (double) more);
        return counts;
    }

    /**
     * Of operations, for each of so many steps the sum of log2 of their durations in microseconds.
     */
    public double[] logDurationsBySteps(int steps) {
        double[] sums = new double[steps];
        logDurations.forEach((step, _, more) -> sums[(int) step] += (double) more / LOG_UNITS);
        return sums;
    }

    void addDuration(CensusPlan plan, long second, long nanos) {
        // The exponent and the first bits of a double are its logarithm within 0.09.
        long bits =
                Double.doubleToRawLongBits(Math.max(1, nanos / 1000.0))
                        - Double.doubleToRawLongBits(1);
        logDurations.add(
                plan.stepOf(second), 0, bits / ((1L << (Double.PRECISION - 1)) / LOG_UNITS));
    }

    /**
     * The sample, by ascending lot. If no member is within the time range, it is a trace of the
     * stratum from outside.
     */
    public List<StratumMember> members() {
        return members.isEmpty()
                ? Stream.ofNullable(standIn).toList()
                : members.values().stream().map(member -> member.within(limit)).toList();
    }

    void add(CensusPlan plan, long second, int bin, long more) {
        cells.add(plan.stepOf(second), bin, more);
        count += more;
        firstSecond = Math.min(firstSecond, second);
        lastSecond = Math.max(lastSecond, second);
    }

    /** Whether a trace with a lot may become a member. */
    boolean takes(double lot) {
        return lot < limit;
    }

    void add(StratumMember member) {
        members.merge(member.lot(), member, StratumMember::plus);
    }

    /** Drops the members after the first so many, unless their lot is below a share. */
    void trim(int most, double leastShare) {
        while (members.size() > most && members.lastKey() >= leastShare) {
            limit = Math.min(limit, members.pollLastEntry().getKey());
        }
        if (members.size() > most) {
            // The share alone has chosen these, so it is their chance.
            limit = Math.min(limit, leastShare);
        }
    }

    /**
     * Adds the part of another tally that a plan covers; the other's steps are those of its own.
     */
    void add(Tally other, CensusPlan ofOther, CensusPlan plan) {
        long first = Math.min(firstSecond, other.firstSecond);
        other.cells.forEach(
                (step, bin, more) -> {
                    long second = ofOther.startSecond() + step * ofOther.stepSeconds();
                    if (plan.covers(second)) {
                        add(plan, second, bin, more);
                    }
                });
        other.logDurations.forEach(
                (step, bin, more) -> {
                    long second = ofOther.startSecond() + step * ofOther.stepSeconds();
                    if (plan.covers(second)) {
                        logDurations.add(plan.stepOf(second), bin, more);
                    }
                });
        if (ofOther.stepSeconds() > 1) {
            firstSecond = first;
            lastSecond = Math.max(lastSecond, other.lastSecond);
        }
        standIn = other.members.isEmpty() && other.standIn != null ? other.standIn : standIn;
        // A page keeps few of the members that its many places have.
        for (StratumMember member : other.members.headMap(limit).values()) {
            if (plan.covers(member.second())) {
                add(member.within(other.limit));
            } else {
                standIn = member.within(other.limit);
            }
        }
    }

    /** Whether it counts anything that a plan covers. */
    boolean isIn(CensusPlan own, CensusPlan plan) {
        if (plan.covers(firstSecond) || plan.covers(lastSecond)) {
            return true;
        }
        boolean[] found = {false};
        cells.forEach(
                (step, _, _) ->
                        found[0] |= plan.covers(own.startSecond() + step * own.stepSeconds()));
        return found[0];
    }

    int memberCount() {
        return members.size();
    }

    int membersBelow(double lot) {
        return members.headMap(lot).size();
    }

    long memoryBytes() {
        return cells.memoryBytes()
                + logDurations.memoryBytes()
                + (long) MEMBER_BYTES * members.size();
    }

    void write(CodedOutputStream out) throws IOException {
        cells.write(out);
        logDurations.write(out);

        out.writeUInt64NoTag(firstSecond);
        out.writeUInt64NoTag(lastSecond);
        List<StratumMember> known = members();
        out.writeUInt32NoTag(known.size());
        for (StratumMember member : known) {
            out.writeFixed64NoTag(member.trace().high());
            out.writeFixed64NoTag(member.trace().low());
            out.writeUInt64NoTag(member.spanId());
            out.writeUInt64NoTag(member.second());
            out.writeUInt32NoTag(member.units());
            out.writeDoubleNoTag(member.limit());
        }
    }

    static Tally read(CodedInputStream in, long steps) throws IOException {
        Tally tally = new Tally();
        tally.count = tally.cells.read(in, steps);
        tally.logDurations.read(in, steps);

        tally.firstSecond = in.readUInt64();
        tally.lastSecond = in.readUInt64();
        for (int left = in.readUInt32(); left > 0; left--) {
            TraceId trace = new TraceId(in.readFixed64(), in.readFixed64());
            tally.add(
                    new StratumMember(
                            trace,
                            in.readUInt64(),
                            in.readUInt64(),
                            Math.max(1, in.readUInt32()),
                            in.readDouble()));
        }
        return tally;
    }
}
