package io.tempo.core.ingest.kafka;

import io.tempo.core.otlp.Fingerprint;

/**
 * A hash set of fingerprints in one array, a quarter of the size of a {@code HashSet}. It never
 * contains the fingerprint zero, which marks free slots. Not thread-safe.
 */
final class FingerprintSet {

    /** The two halves of a fingerprint for each slot. */
    private long[] slots = new long[2 * 8];

    private int size;

    boolean contains(Fingerprint fingerprint) {
        return !isFree(slots, find(slots, fingerprint.high(), fingerprint.low()));
    }

    void add(Fingerprint fingerprint) {
        if (put(slots, fingerprint.high(), fingerprint.low()) && ++size > slots.length / 8 * 3) {
            long[] larger = new long[2 * slots.length];
            for (int at = 0; at < slots.length; at += 2) {
                if (!isFree(slots, at)) {
                    put(larger, slots[at], slots[at + 1]);
                }
            }
            slots = larger;
        }
    }

    FingerprintSet copy() {
        FingerprintSet copy = new FingerprintSet();
        copy.slots = slots.clone();
        copy.size = size;
        return copy;
    }

    /** Returns whether a free slot was filled. */
    private static boolean put(long[] slots, long high, long low) {
        int at = find(slots, high, low);
        boolean wasFree = isFree(slots, at);
        slots[at] = high;
        slots[at + 1] = low;
        return wasFree && !isFree(slots, at);
    }

    /** The slot of a fingerprint, or the free one that it would take. */
    private static int find(long[] slots, long high, long low) {
        int mask = slots.length - 2;
        int at = (int) low & mask;
        while (!isFree(slots, at) && (slots[at] != high || slots[at + 1] != low)) {
            at = (at + 2) & mask;
        }
        return at;
    }

    private static boolean isFree(long[] slots, int at) {
        return (slots[at] | slots[at + 1]) == 0;
    }
}
