package io.tempo.core.split;

import io.tempo.core.model.SeededHash;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

/**
 * Sorted trace ids in under five bytes each, so that those of an hour stay cached: a hash of each,
 * and every 32nd id whole. An absent id is taken for a present one once in 10^8 times, which only
 * makes a query look for a part in vain. Immutable.
 */
public final class Fingerprints {

    private static final int FENCE_DISTANCE = 32;

    private final int[] hashes;

    /** The ids of the rows 0, 32, 64 and so on, and of the last row. */
    private final TraceIds fences;

    Fingerprints(TraceIds ids) {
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

    /** By row; not to be changed. */
    int[] hashes() {
        return hashes;
    }

    /** Whether an id with the hash of a row sorts where that row is. */
    boolean fits(int row, TraceId id) {
        int before = row / FENCE_DISTANCE;
        return fences.get(before).compareTo(id) <= 0
                && fences.get(Math.min(before + 1, fences.size() - 1)).compareTo(id) >= 0;
    }

    /** Whether no id comes after this one. */
    boolean endsBy(TraceId id) {
        return fences.isEmpty() || fences.last().compareTo(id) <= 0;
    }

    /** A row such that all earlier ones have smaller ids. */
    int rowBefore(TraceId id) {
        int found = fences.indexOf(id);
        return Math.max(0, (found >= 0 ? found : -found - 1) - 1) * FENCE_DISTANCE;
    }

    /** A row from which on all have greater ids. */
    int rowAfter(TraceId id) {
        return Math.min(hashes.length, rowBefore(id) + FENCE_DISTANCE + 1);
    }

    long memoryBytes() {
        return (long) Integer.BYTES * hashes.length + fences.memoryBytes();
    }
}
