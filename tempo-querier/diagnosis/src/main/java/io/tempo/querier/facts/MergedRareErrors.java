package io.tempo.querier.facts;

import com.google.protobuf.ByteString;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.search.TraceOrder;

import java.util.BitSet;

/**
 * Remembers the errors that {@link ErrorCounts} has counted together with others to save memory.
 * The individual counts of these errors may be too low. All other errors have exact counts.
 *
 * <p>This is a Bloom filter of a fixed size, so that the filters of several jobs can be merged.
 * With 150,000 keys, it has 1% false positives. Not thread-safe.
 */
final class MergedRareErrors {
    private static final int HASH_BITS = 21;
    private static final int BITS = 1 << HASH_BITS;
    private static final int HASHES = 3;

    private final BitSet bits;

    MergedRareErrors() {
        this(new BitSet(0));
    }

    private MergedRareErrors(BitSet bits) {
        this.bits = bits;
    }

    /** Returns the filter of a message. */
    static MergedRareErrors of(ByteString filter) {
        return new MergedRareErrors(BitSet.valueOf(filter.asReadOnlyByteBuffer()));
    }

    void add(ErrorKey error) {
        long hash = hashOf(error);
        for (int i = 0; i < HASHES; i++, hash >>>= HASH_BITS) {
            bits.set((int) hash & (BITS - 1));
        }
    }

    void add(MergedRareErrors other) {
        bits.or(other.bits);
    }

    boolean mayHave(ErrorKey error) {
        long hash = hashOf(error);
        for (int i = 0; i < HASHES; i++, hash >>>= HASH_BITS) {
            if (!bits.get((int) hash & (BITS - 1))) {
                return false;
            }
        }
        return true;
    }

    private static long hashOf(ErrorKey error) {
        return TraceOrder.mix(ListMatchingTraces.hashOf(error));
    }

    boolean isEmpty() {
        return bits.isEmpty();
    }

    long memoryBytes() {
        return bits.size() / Byte.SIZE;
    }

    ByteString toBytes() {
        return ByteString.copyFrom(bits.toByteArray());
    }
}
