package io.tempo.core.split;

import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * A hash table of the trace ids of several runs. Probing it with the {@link TraceIdFingerprints} of
 * another run finds the ids that both have. Immutable.
 */
final class TraceIdHashTable {

    private final List<TraceIds> runs;

    /**
     * The ids of all runs are numbered consecutively. This has the first number of each run, and
     * then the number of ids.
     */
    private final int[] starts;

    /**
     * The slots, with open addressing. Each has an id's hash in its upper half and the id's number
     * plus 1 in its lower half; 0 is free.
     */
    private final long[] slots;

    /**
     * A filter with one bit set for each hash in the table. Nearly all probes miss, and the filter
     * fits the processor's cache.
     */
    private final long[] present;

    private final TraceId first;
    private final TraceId last;

    @FunctionalInterface
    interface Matches {
        void add(int run, TraceId id);
    }

    /** Builds the table. There must be at least one run, and no run may be empty. */
    TraceIdHashTable(List<TraceIds> runs) {
        this.runs = runs;
        this.first =
                runs.stream().map(run -> run.get(0)).min(Comparator.naturalOrder()).orElseThrow();
        this.last = runs.stream().map(TraceIds::last).max(Comparator.naturalOrder()).orElseThrow();
        this.starts = new int[runs.size() + 1];
        Arrays.setAll(starts, run -> run == 0 ? 0 : starts[run - 1] + runs.get(run - 1).size());
        this.slots = new long[Integer.highestOneBit(3 * starts[runs.size()] + 8)];
        this.present = new long[slots.length / 4];
        int number = 0;
        for (TraceIds run : runs) {
            for (int row = 0; row < run.size(); row++) {
                int hash = TraceIdFingerprints.hash(run.get(row));
                int slot = hash & (slots.length - 1);
                while (slots[slot] != 0) {
                    slot = (slot + 1) & (slots.length - 1);
                }
                slots[slot] = (long) hash << Integer.SIZE | ++number;
                present[(hash >>> 6) & (present.length - 1)] |= 1L << hash;
            }
        }
    }

    /** Reports each id of this table that {@code other} has too, if the id's run is wanted. */
    void probe(TraceIdFingerprints other, IntPredicate wanted, Matches matches) {
        int[] hashes = other.hashes();
        for (int row = other.rowBefore(first), end = other.rowAfter(last); row < end; row++) {
            int hash = hashes[row];
            if ((present[(hash >>> 6) & (present.length - 1)] & 1L << hash) == 0) {
                continue;
            }
            for (int slot = hash & (slots.length - 1);
                    slots[slot] != 0;
                    slot = (slot + 1) & (slots.length - 1)) {
                if ((int) (slots[slot] >>> Integer.SIZE) == hash) {
                    int number = (int) slots[slot] - 1;
                    int found = Arrays.binarySearch(starts, number);
                    int run = found >= 0 ? found : -found - 2;
                    TraceId id = runs.get(run).get(number - starts[run]);
                    if (wanted.test(run) && other.fits(row, id)) {
                        matches.add(run, id);
                    }
                }
            }
        }
    }
}
