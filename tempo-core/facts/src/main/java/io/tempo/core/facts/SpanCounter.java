package io.tempo.core.facts;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;

/**
 * Counts the spans of one {@link RowGroupFacts} by operation into a {@link CountTable}. Spans are
 * first added up by type and time step in a small hash table, since updating the count table costs
 * several times as much. Call {@link #flush()} at the end. Not thread-safe.
 */
public final class SpanCounter {
    private static final int SLOTS = 1 << 14;

    private final CountTable countTable;
    private final CountSpec spec;
    private final TraceFacts rows;
    private final double weight;
    private final CountHistogram[] tallies;

    // The hash table. Each slot has a span type, a step, the earliest second in that step, and a
    // count of spans.
    private final int[] types = new int[SLOTS];
    private final long[] steps = new long[SLOTS];
    private final long[] seconds = new long[SLOTS];
    private final int[] counts = new int[SLOTS];

    private long lastSecond = -1;
    private long lastStep;

    /**
     * Creates a counter that counts each span {@code weight} times, to make up for traces that are
     * not read.
     */
    public SpanCounter(CountTable countTable, TraceFacts rows, double weight) {
        this.countTable = countTable;
        this.spec = countTable.spec();
        this.rows = rows;
        this.weight = weight;
        this.tallies = new CountHistogram[rows.spanTypeCount()];
    }

    /**
     * Counts one span, given the number of its {@link SpanDimensions}, its start in Unix seconds,
     * and its bucket of {@link DurationBuckets}.
     */
    public void add(int type, long startSecond, int duration) {
        long second = TraceFacts.countedSecond(startSecond, DurationBuckets.nanosOf(duration));
        if (!spec.covers(second)) {
            return;
        }
        if (second != lastSecond) {
            lastSecond = second;
            lastStep = spec.stepOf(second);
        }
        int slot = (int) (type * 61L + lastStep) & (SLOTS - 1);
        if (counts[slot] == 0 || types[slot] != type || steps[slot] != lastStep) {
            flush(slot);
            types[slot] = type;
            steps[slot] = lastStep;
            seconds[slot] = second;
        }
        seconds[slot] = Math.min(seconds[slot], second);
        counts[slot]++;
    }

    /** Adds all pending counts to the count table. */
    public void flush() {
        for (int slot = 0; slot < SLOTS; slot++) {
            flush(slot);
        }
    }

    private void flush(int slot) {
        if (counts[slot] > 0) {
            int type = types[slot];
            if (tallies[type] == null) {
                CountKey stratum = stratumOf(rows.spanType(type));
                tallies[type] =
                        spec.counts(stratum.kind())
                                ? countTable.tally(stratum)
                                : new CountHistogram();
            }
            tallies[type].add(spec, seconds[slot], 0, counts[slot]);
            counts[slot] = 0;
        }
    }

    private CountKey stratumOf(SpanDimensions type) {
        return new CountKey(
                type.isEntry() ? CountKey.Kind.ENTRY : CountKey.Kind.INNER,
                type.service(),
                // Count all database calls under one name. Each statement is an operation, and a
                // service can have thousands.
                type.isDatabase() && !type.isEntry() ? CountKey.DATABASES : type.operation(),
                switch (type.outcome()) {
                    case OK -> TraceOutcome.NO_ERRORS;
                    case FAILED -> TraceOutcome.FAILED;
                    case REFUSED -> TraceOutcome.REFUSED;
                    case CANCELLED -> TraceOutcome.CANCELLED;
                },
                0,
                0,
                0,
                weight * type.adjustedCount());
    }
}
