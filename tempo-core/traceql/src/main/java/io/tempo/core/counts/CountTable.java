package io.tempo.core.counts;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.protobuf.CodedInputStream;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A {@link Tally} for each {@link Stratum}. Its size has a bound: strata beyond the limits are
 * counted in coarser ones. Thread-safe only as long as nothing is added.
 */
public final class CountTable {

    /** More messages of one error differ in something that is not masked. */
    private static final int MAX_MESSAGES = 64;

    /** Of each kind, so that thousands of operations leave room for an error. */
    private static final int MAX_STRATA = 5_000;

    private static final int STRATUM_BYTES = 400;

    private final Map<Stratum, Tally> tallies = new LinkedHashMap<>();
    private final Multiset<Stratum.Kind> kinds = HashMultiset.create();
    private final Multiset<Stratum> messages = HashMultiset.create();
    private final CountPlan plan;

    /** An empty census. */
    public CountTable(CountPlan plan) {
        this.plan = plan;
    }

    public CountPlan plan() {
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

    /** The traces in each step, with those that were not read. */
    public double[] tracesBySteps() {
        double[] all = new double[(int) plan.steps()];
        of(Stratum.Kind.TRACE)
                .forEach(
                        (stratum, tally) ->
                                tally.cells()
                                        .forEach(
                                                (step, _, more) ->
                                                        all[(int) step] +=
                                                                stratum.adjustedCount()
                                                                        * (double) more));
        return all;
    }

    /**
     * Adds what the plan covers of another census.
     *
     * @param other has the same steps, or steps of a second
     */
    public void add(CountTable other) {
        other.tallies.forEach(
                (stratum, tally) -> {
                    if (plan.counts(stratum.kind()) && tally.isIn(other.plan, plan)) {
                        tally(stratum).add(tally, other.plan, plan);
                    }
                });
    }

    /** The tally in which a stratum is counted; it is added if it is new. */
    public Tally tally(Stratum stratum) {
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
        return CountTableCodec.encode(plan, tallies);
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IOException if the bytes are no census
     */
    public static CountTable fromBytes(ByteBuffer bytes) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        CountTable countTable = new CountTable(CountTableCodec.readPlan(in));
        while (!in.isAtEnd()) {
            Stratum stratum = CountTableCodec.readStratum(in);
            countTable.tallies.put(stratum, Tally.read(in, countTable.plan.steps()));
            countTable.kinds.add(stratum.kind());
        }
        return countTable;
    }
}
