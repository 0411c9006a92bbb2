package io.tempo.core.census;

import com.google.common.collect.Iterables;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The counts and the members of one stratum. The members are all of its traces whose lot is below a
 * limit: a uniform sample that stays one when tallies are added (Cohen and Kaplan, "Summarizing
 * data using bottom-k sketches", 2007). Not thread-safe.
 */
public final class Tally {

    private static final int MEMBER_BYTES = 130;

    private final Cells cells = new Cells();
    private final TreeMap<Double, Member> members = new TreeMap<>();
    private long count;
    private long firstSecond = Long.MAX_VALUE;
    private long lastSecond;

    /** A trace from outside of the time range, in case that no member is within it. */
    private Member standIn;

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

    public Cells cells() {
        return cells;
    }

    /** The counts in each of so many steps. */
    public double[] bySteps(int steps) {
        double[] counts = new double[steps];
        cells.forEach((step, _, more) -> counts[(int) step] += (double) more);
        return counts;
    }

    /**
     * The sample, by ascending lot. Where the limit leaves none, it is one other trace of the
     * stratum, if need be from outside of the time range.
     */
    public List<Member> members() {
        return members.isEmpty()
                ? Stream.ofNullable(standIn).toList()
                : List.copyOf(
                        members.headMap(Math.max(limit, Math.nextUp(members.firstKey()))).values());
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

    void add(Member member) {
        members.merge(member.lot(), member, Member::plus);
    }

    /** Drops the members after the first so many, unless their lot is below a share. */
    void trim(int most, double leastShare) {
        while (members.size() > most && members.lastKey() >= leastShare) {
            limit = Math.min(limit, members.pollLastEntry().getKey());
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
        if (ofOther.stepSeconds() > 1) {
            firstSecond = first;
            lastSecond = Math.max(lastSecond, other.lastSecond);
        }
        limit = Math.min(limit, other.limit);
        for (Member member :
                Iterables.concat(
                        other.members.values(), Stream.ofNullable(other.standIn).toList())) {
            if (plan.covers(member.second())) {
                add(member);
            } else if (standIn == null) {
                standIn = member;
            }
        }
    }

    /** Whether it counts anything that a plan covers. */
    boolean isIn(CensusPlan own, CensusPlan plan) {
        boolean[] found = {false};
        cells.forEach(
                (step, _, _) ->
                        found[0] |= plan.covers(own.startSecond() + step * own.stepSeconds()));
        return found[0];
    }

    int memberCount() {
        return members.size();
    }

    long memoryBytes() {
        return cells.memoryBytes() + (long) MEMBER_BYTES * members.size();
    }

    void write(CodedOutputStream out) throws IOException {
        cells.write(out);
        out.writeDoubleNoTag(limit);
        out.writeUInt64NoTag(firstSecond);
        out.writeUInt64NoTag(lastSecond);
        Collection<Member> known = members.isEmpty() ? members() : members.values();
        out.writeUInt32NoTag(known.size());
        for (Member member : known) {
            out.writeFixed64NoTag(member.trace().high());
            out.writeFixed64NoTag(member.trace().low());
            out.writeUInt64NoTag(member.spanId());
            out.writeUInt64NoTag(member.second());
            out.writeUInt32NoTag(member.units());
        }
    }

    static Tally read(CodedInputStream in, long steps) throws IOException {
        Tally tally = new Tally();
        tally.count = tally.cells.read(in, steps);
        tally.limit = in.readDouble();
        tally.firstSecond = in.readUInt64();
        tally.lastSecond = in.readUInt64();
        for (int left = in.readUInt32(); left > 0; left--) {
            TraceId trace = new TraceId(in.readFixed64(), in.readFixed64());
            tally.add(
                    new Member(
                            trace, in.readUInt64(), in.readUInt64(), Math.max(1, in.readUInt32())));
        }
        return tally;
    }
}
