package io.tempo.core.census;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.protobuf.CodedInputStream;

import io.tempo.core.columns.TraceTable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToIntFunction;

/**
 * A {@link Tally} for each {@link Stratum}. Its size has a bound: strata beyond the limits are
 * counted in coarser ones, and all get fewer members when these are too many together. Thread-safe
 * only as long as nothing is added.
 */
public final class Census {

    /** More messages of one error differ in something that is not masked. */
    private static final int MAX_MESSAGES = 64;

    /** Of each kind, so that thousands of operations leave room for an error. */
    private static final int MAX_STRATA = 5_000;

    private static final int MAX_MEMBERS = 100_000;
    private static final int STRATUM_BYTES = 400;

    /** A stratum may keep so many members for each that it counts, less each halving. */
    private static final double MEMBERS_PER_COUNT = 4;

    private final Map<Stratum, Tally> tallies = new LinkedHashMap<>();
    private final Multiset<Stratum.Kind> kinds = HashMultiset.create();
    private final Multiset<Stratum> messages = HashMultiset.create();
    private CensusPlan plan;

    /** How often the members of each kind were halved. */
    private final Multiset<Stratum.Kind> halvings = HashMultiset.create();

    /** An empty census. */
    public Census(CensusPlan plan) {
        this.plan = plan;
    }

    public CensusPlan plan() {
        return plan;
    }

    /** All strata, each with a count of at least 1. */
    public Map<Stratum, Tally> tallies() {
        return Collections.unmodifiableMap(tallies);
    }

    /** The strata of a kind. */
    public Map<Stratum, Tally> of(Stratum.Kind kind) {
        return Maps.filterKeys(tallies(), stratum -> stratum.kind() == kind);
    }

    /** The sum of the counts of a kind. */
    public long count(Stratum.Kind kind) {
        return of(kind).values().stream().mapToLong(Tally::count).sum();
    }

    /** The tally of {@link Stratum#TRACES}; an empty one if there are none. */
    public Tally traces() {
        return tallies.getOrDefault(Stratum.TRACES, new Tally());
    }

    /** Counts the traces of a table. */
    public void add(TraceTable table) {
        table.readAhead(CensusTaker.COLUMNS);
        new CensusTaker(this, table).addAll();
        limitMembers();
    }

    /**
     * Adds what the plan covers of another census.
     *
     * @param other has the same steps, or steps of a second
     */
    public void add(Census other) {
        other.tallies.forEach(
                (stratum, tally) -> {
                    if (plan.counts(stratum.kind()) && tally.isIn(other.plan, plan)) {
                        Tally own = tally(stratum);
                        own.add(tally, other.plan, plan);
                        trim(stratum.kind(), own);
                    }
                });
        limitMembers();
    }

    /** The tally in which a stratum is counted; it is added if it is new. */
    Tally tally(Stratum stratum) {
        Tally known = tallies.get(stratum);
        if (known != null) {
            return known;
        }
        Stratum kept = stratum;
        int strata = kinds.count(stratum.kind());
        if (strata >= MAX_STRATA) {
            kept = stratum.withAnyOperation(strata < 2 * MAX_STRATA ? stratum.service() : "");
        } else if (stratum.message() != 0) {
            Stratum any = stratum.withAnyMessage();
            kept = messages.count(any) < MAX_MESSAGES && messages.add(any) ? stratum : any;
        }
        return tallies.computeIfAbsent(
                kept,
                _ -> {
                    kinds.add(stratum.kind());
                    return new Tally();
                });
    }

    private void trim(Stratum.Kind kind, Tally tally) {
        tally.trim(plan.membersOf(kind), plan.leastShare());
    }

    private void limitMembers() {
        while (sum(Tally::memberCount) > MAX_MEMBERS) {
            // A trace of the uniform sample is a member of all its strata.
            halveMembers(2 * sum(tally -> tally.membersBelow(plan.leastShare())) > MAX_MEMBERS);
        }
    }

    private long sum(ToIntFunction<Tally> figure) {
        return tallies.values().stream().mapToLong(figure::applyAsInt).sum();
    }

    /**
     * Keeps half the members from now on, but at least one of each error. Small strata give way
     * first.
     *
     * @param uniform whether those of the uniform sample are halved, or those of the kind that has
     *     most others
     */
    public void halveMembers(boolean uniform) {
        Stratum.Kind kind =
                uniform
                        ? Stratum.Kind.TRACE
                        : Collections.max(
                                EnumSet.complementOf(EnumSet.of(Stratum.Kind.TRACE)),
                                Comparator.comparingLong(this::spareMembers));
        plan = plan.halved(kind);
        halvings.add(kind);
        tallies.forEach(
                (stratum, tally) -> {
                    double byCount =
                            stratum.kind() == Stratum.Kind.TRACE
                                    ? 0
                                    : Math.scalb(
                                            MEMBERS_PER_COUNT * (double) tally.count(),
                                            -halvings.count(stratum.kind()));
                    tally.trim(
                            Math.max(plan.membersOf(stratum.kind()), (int) byCount),
                            plan.leastShare());
                });
    }

    /** Those that halving can drop. */
    private long spareMembers(Stratum.Kind kind) {
        int least = CensusPlan.leastMembersOf(kind);
        return of(kind).values().stream()
                .mapToLong(
                        one ->
                                Math.max(
                                        0,
                                        one.memberCount()
                                                - Math.max(
                                                        least,
                                                        one.membersBelow(plan.leastShare()))))
                .sum();
    }

    /** Heap bytes, about. */
    public long memoryBytes() {
        long bytes = 0;
        for (Map.Entry<Stratum, Tally> one : tallies.entrySet()) {
            bytes +=
                    STRATUM_BYTES
                            + one.getKey().operation().length()
                            + one.getValue().memoryBytes();
        }
        return bytes;
    }

    /** The census with its plan, as it is stored and sent. */
    public byte[] toBytes() {
        return CensusCodec.encode(plan, tallies);
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IOException if the bytes are no census
     */
    public static Census fromBytes(ByteBuffer bytes) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        Census census = new Census(CensusCodec.readPlan(in));
        while (!in.isAtEnd()) {
            Stratum stratum = CensusCodec.readStratum(in);
            census.tallies.put(stratum, Tally.read(in, census.plan.steps()));
            census.kinds.add(stratum.kind());
        }
        return census;
    }
}
