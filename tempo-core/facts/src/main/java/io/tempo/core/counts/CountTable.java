package io.tempo.core.counts;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.protobuf.CodedInputStream;

import io.tempo.core.cause.TraceOutcome;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Counts of traces, requests, errors or spans over time, with one {@link CountHistogram} for each
 * {@link CountKey} (a group such as the failed spans of one operation). The table's size is
 * bounded: beyond 5,000 groups of one kind, further operations are counted together. Thread-safe
 * only as long as nothing is added.
 */
public final class CountTable {

    /**
     * The most messages of one error that are counted separately. Further messages probably contain
     * a variable part, such as a name, that was not recognized.
     */
    private static final int MAX_MESSAGES = 64;

    /**
     * The most groups ({@link CountKey}) of each kind that are counted separately. The limit is per
     * kind, so that thousands of operations cannot crowd out an error.
     */
    private static final int MAX_STRATA = 5_000;

    private static final int MIN_STRATA = 200;
    private static final int STRATUM_BYTES = 400;

    /** The heap bytes of one count, in an array that may be half empty. */
    private static final int STEP_BYTES = 2 * Long.BYTES;

    private final Map<CountKey, CountHistogram> tallies = new LinkedHashMap<>();
    private final Multiset<CountKey.Kind> kinds = HashMultiset.create();
    private final Multiset<CountKey> messages = HashMultiset.create();
    private final CountSpec spec;
    private final int maxStrata;

    /** Creates an empty table. */
    public CountTable(CountSpec spec) {
        this(spec, Long.MAX_VALUE);
    }

    /**
     * Creates an empty table that keeps fewer groups apart if they might exceed {@code maxBytes}.
     */
    public CountTable(CountSpec spec, long maxBytes) {
        this.spec = spec;
        long named =
                Stream.of(CountKey.Kind.ERROR, CountKey.Kind.ENTRY, CountKey.Kind.INNER)
                        .filter(spec::counts)
                        .count();
        long each = STRATUM_BYTES + STEP_BYTES * spec.steps();
        maxStrata = Math.clamp(maxBytes / Math.max(1, named * each), MIN_STRATA, MAX_STRATA);
    }

    /** Returns what this table counts, in which time range and in which steps. */
    public CountSpec spec() {
        return spec;
    }

    /** Returns the counts of each group of traces, requests, errors or spans. No group is empty. */
    public Map<CountKey, CountHistogram> tallies() {
        return Collections.unmodifiableMap(tallies);
    }

    /** Returns the counts of the groups of one kind, such as those of errors. */
    public Map<CountKey, CountHistogram> of(CountKey.Kind kind) {
        return Maps.filterKeys(tallies(), stratum -> stratum.kind() == kind);
    }

    /**
     * Returns the total count of one kind, such as requests, without scaling it up for sampling.
     */
    public long count(CountKey.Kind kind) {
        return of(kind).values().stream().mapToLong(CountHistogram::count).sum();
    }

    /** Returns the number of traces in each step, scaled up for traces that were not read. */
    public double[] tracesBySteps() {
        double[] all = new double[(int) spec.steps()];
        of(CountKey.Kind.TRACE)
                .forEach((stratum, tally) ->
                        tally.cells()
                                .forEach((step, _, more) ->
                                        all[(int) step] +=
                                                stratum.adjustedCount() * (double) more));
        return all;
    }

    /**
     * Adds the counts of another table, as far as this table's {@link CountSpec} covers them.
     *
     * @param other must have the same steps as this table, or steps of one second
     */
    public void add(CountTable other) {
        other.tallies.forEach((stratum, tally) -> {
            if (spec.counts(stratum.kind()) && tally.isIn(other.spec, spec)) {
                tally(stratum).add(tally, other.spec, spec);
            }
        });
    }

    /**
     * Returns a copy whose groups with errors come from another table with the same {@link
     * CountSpec}.
     */
    public CountTable withErrorsOf(CountTable other) {
        CountTable both = new CountTable(spec);
        for (boolean withErrors : new boolean[] {true, false}) {
            (withErrors ? other : this)
                    .tallies.forEach((stratum, tally) -> {
                        if (withErrors == (stratum.outcome() != TraceOutcome.NO_ERRORS)) {
                            both.tally(stratum).add(tally, spec, spec);
                        }
                    });
        }
        return both;
    }

    /**
     * Adds the counts of those steps of another table that begin from {@code fromSecond} to before
     * {@code toSecond}. Each is added to the step of this table in which it begins.
     */
    public void add(CountTable other, long fromSecond, long toSecond) {
        other.tallies.forEach((stratum, tally) -> {
            if (spec.counts(stratum.kind())) {
                tally.addTo(() -> tally(stratum), spec, other.spec, fromSecond, toSecond);
            }
        });
    }

    /** Adds the scaled counts of a sample, which must have the same time range and steps. */
    public void add(CountTable sample, SampleExtrapolation expansion) {
        if (expansion.isNone()) {
            add(sample);
            return;
        }
        sample.tallies.forEach((stratum, tally) -> tally(stratum).add(tally, spec, expansion));
    }

    /**
     * Returns the counter for a group, and creates it if needed. Beyond 5,000 groups of a kind, or
     * 64 messages of an error, this is a counter that several operations or messages share.
     */
    public CountHistogram tally(CountKey stratum) {
        CountHistogram known = tallies.get(stratum);
        if (known != null) {
            return known;
        }
        CountKey kept = stratum;
        int strata = kinds.count(stratum.kind());
        if (strata >= maxStrata) {
            kept = stratum.withAnyOperation(strata < 2 * maxStrata ? stratum.service() : "");
        } else if (stratum.message() != 0) {
            CountKey any = stratum.withAnyMessage();
            kept = messages.count(any) < MAX_MESSAGES && messages.add(any) ? stratum : any;
        }
        return tallies.computeIfAbsent(
                kept,
                _ -> {
                    kinds.add(stratum.kind());
                    return new CountHistogram();
                });
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        long bytes = 0;
        for (Map.Entry<CountKey, CountHistogram> one : tallies.entrySet()) {
            bytes +=
                    STRATUM_BYTES
                            + one.getKey().operation().length()
                            + one.getValue().memoryBytes();
        }
        return bytes;
    }

    /** Serializes this table with its {@link CountSpec}, for storing or sending it. */
    public byte[] toBytes() {
        return CountTableCodec.encode(spec, tallies);
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IOException if the bytes are not a valid count table
     */
    public static CountTable fromBytes(ByteBuffer bytes) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        CountTable countTable = new CountTable(CountTableCodec.readSpec(in));
        while (!in.isAtEnd()) {
            CountKey stratum = CountTableCodec.readStratum(in);
            countTable.tallies.put(stratum, CountHistogram.read(in, countTable.spec.steps()));
            countTable.kinds.add(stratum.kind());
        }
        return countTable;
    }
}
