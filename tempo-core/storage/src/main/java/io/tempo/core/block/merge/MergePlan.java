package io.tempo.core.block.merge;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * The traces of a merged row group, ascending by id, and where their fragments are. Not
 * thread-safe.
 */
final class MergePlan {

    /** Approximate heap bytes per span of a trace that is assembled in memory. */
    private static final int BYTES_PER_COPIED_SPAN = 400;

    /** Consecutive rows of an input's row group, all of which are in this plan. */
    static final class Range {
        final MergeInput input;

        /** The index of the input. */
        final int place;

        final int rowGroup;
        final int fromRow;
        int toRow;

        Range(MergeInput input, int place) {
            this.input = input;
            this.place = place;
            this.rowGroup = input.rowGroup();
            this.fromRow = input.row();
        }
    }

    final List<Range> ranges = new ArrayList<>();

    /** Number of traces. */
    int traces;

    /** Two numbers for each trace: high, low. */
    long[] ids = new long[1024];

    /** The first fragment of each trace, and one more. */
    int[] partStart = new int[513];

    /** The range of each fragment. */
    int[] partRange = new int[512];

    /** The row of each fragment, counted from the first of its range. */
    int[] partRow = new int[512];

    /** Traces that several inputs have a fragment of. */
    int joined;

    /** Traces that the filter drops. */
    int dropped;

    /** The positions of the traces that lose some spans. */
    final BitSet trimmed = new BitSet();

    /** Estimated heap bytes for writing the row group. */
    long memoryBytes;

    /**
     * Takes the next traces from the inputs: enough for a row group, or the rest.
     *
     * @param inputs loaded, and loaded again after their traces were taken
     * @param rowGroupBytes a row group ends with the trace that takes its estimated size above this
     * @param memoryBytes it ends before the trace that would take its estimated memory above this
     * @param copied whether traces with several fragments have to be assembled in memory
     */
    static MergePlan next(
            List<MergeInput> inputs, long rowGroupBytes, long memoryBytes, boolean copied)
            throws IOException {
        MergePlan plan = new MergePlan();
        int count = inputs.size();
        long[] heads = new long[2 * count];
        int[] range = new int[count];
        Arrays.fill(range, -1);
        BitSet open = new BitSet();
        for (int i = 0; i < count; i++) {
            look(inputs.get(i), i, heads, open);
        }
        double size = 0;
        double memory = 0;
        while (!open.isEmpty() && size <= rowGroupBytes) {
            if (count == 1 && !plan.ranges.isEmpty() && inputs.getFirst().hasWholeRowGroup()) {
                break; // it can be copied
            }
            int first = open.nextSetBit(0);
            for (int i = open.nextSetBit(first + 1); i >= 0; i = open.nextSetBit(i + 1)) {
                first = MergeInput.compare(heads, i, heads, first) < 0 ? i : first;
            }
            long high = heads[2 * first];
            long low = heads[2 * first + 1];
            for (int i = first; i >= 0; i = open.nextSetBit(i + 1)) {
                if (MergeInput.compare(heads, i, heads, first) == 0) {
                    memory += inputs.get(i).memoryBytes();
                }
            }
            if (memory > memoryBytes && !plan.ranges.isEmpty()) {
                break;
            }
            plan.begin(high, low);
            boolean isDropped = false;
            boolean isTrimmed = false;
            int spans = 0;
            for (int i = first; i >= 0; i = open.nextSetBit(i + 1)) {
                if (heads[2 * i] != high || heads[2 * i + 1] != low) {
                    continue;
                }
                MergeInput input = inputs.get(i);
                size += input.size();
                spans += input.spans();
                isDropped = input.isDropped();
                isTrimmed |= input.isTrimmed();
                if (range[i] < 0 || plan.ranges.get(range[i]).rowGroup != input.rowGroup()) {
                    range[i] = plan.ranges.size();
                    plan.ranges.add(new Range(input, i));
                }
                Range rows = plan.ranges.get(range[i]);
                rows.toRow = input.row() + 1;
                plan.part(range[i], input.row() - rows.fromRow);
                input.next();
                look(input, i, heads, open);
            }
            plan.trimmed.set(plan.traces, isTrimmed);
            if ((plan.end(isDropped) && copied) || isTrimmed) {
                memory += (double) BYTES_PER_COPIED_SPAN * spans;
            }
        }
        plan.memoryBytes = (long) memory;
        return plan;
    }

    /** Notes the next trace of an input. */
    private static void look(MergeInput input, int i, long[] heads, BitSet open)
            throws IOException {
        if (input.load()) {
            heads[2 * i] = input.idHigh();
            heads[2 * i + 1] = input.idLow();
            open.set(i);
        } else {
            open.clear(i);
        }
    }

    private void begin(long high, long low) {
        if (2 * traces == ids.length) {
            ids = Arrays.copyOf(ids, 2 * ids.length);
            partStart = Arrays.copyOf(partStart, 2 * partStart.length - 1);
        }
        ids[2 * traces] = high;
        ids[2 * traces + 1] = low;
        partStart[traces + 1] = partStart[traces];
    }

    private void part(int range, int row) {
        int part = partStart[traces + 1]++;
        if (part == partRow.length) {
            partRange = Arrays.copyOf(partRange, 2 * part);
            partRow = Arrays.copyOf(partRow, 2 * part);
        }
        partRange[part] = range;
        partRow[part] = row;
    }

    /**
     * Ends a trace.
     *
     * @param isDropped whether the filter drops it, if it is in one input alone
     * @return whether it has several fragments
     */
    private boolean end(boolean isDropped) {
        if (parts(traces) > 1) {
            joined++;
            traces++;
            return true;
        }
        if (isDropped) {
            dropped++;
        } else {
            traces++;
        }
        return false;
    }

    int parts(int trace) {
        return partStart[trace + 1] - partStart[trace];
    }
}
