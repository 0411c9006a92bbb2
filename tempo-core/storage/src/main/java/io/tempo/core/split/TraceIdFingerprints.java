package io.tempo.core.split;

import io.tempo.core.model.SeededHash;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

/**
 * An abridged list of sorted trace ids, small enough for those of an hour to stay cached. It has a
 * hash of each id and every 32nd id whole, which takes under five bytes for each id. An absent id
 * is taken for a present one once in 10^8 times, which only makes a query look for a fragment in
 * vain. Immutable.
 */
public final class TraceIdFingerprints {

    private static final int FENCE_DISTANCE = 32;

    private final int[] hashes;

    /** The ids of the rows 0, 32, 64 and so on, and of the last row. */
    private final TraceIds fences;

    TraceIdFingerprints(TraceIds ids) {
        hashes = new int[ids.size()];
        TraceIds.Builder whole = new TraceIds.Builder();
        for (int row = 0; row < hashes.length; row++) {
            hashes[row] = hash(ids.get(row));
            if (row % FENCE_DISTANCE == 0 || row == hashes.length - 1) {
                whole.add(ids.get(row));
            }
        }
        fences = whole.build();
    }

    static int hash(TraceId id) {
        return SeededHash.of(id.high(), id.low());
    }

    /** The hash of the id in each row. Callers must not change the array. */
    int[] hashes() {
        return hashes;
    }

    /**
     * Whether an id lies between the two whole ids around a row. This rules out most ids that have
     * the row's hash only by chance.
     */
    boolean fits(int row, TraceId id) {
        int before = row / FENCE_DISTANCE;
        return fences.get(before).compareTo(id) <= 0
                && fences.get(Math.min(before + 1, fences.size() - 1)).compareTo(id) >= 0;
    }

    /** Whether no id of this list is greater than {@code id}. */
    boolean endsBy(TraceId id) {
        return fences.isEmpty() || fences.last().compareTo(id) <= 0;
    }

    /** Returns a row such that all earlier rows have ids less than {@code id}. */
    int rowBefore(TraceId id) {
        int found = fences.indexOf(id);
        return Math.max(0, (found >= 0 ? found : -found - 1) - 1) * FENCE_DISTANCE;
    }

    /** Returns a row from which on all rows have ids greater than {@code id}. */
    int rowAfter(TraceId id) {
        return Math.min(hashes.length, rowBefore(id) + FENCE_DISTANCE + 1);
    }

    long memoryBytes() {
        return (long) Integer.BYTES * hashes.length + fences.memoryBytes();
    }
}
