package io.tempo.core.index.search;

import io.airlift.compress.v3.xxhash.XxHash64JavaHasher;
import io.tempo.core.model.TraceId;

/**
 * Defines the entries of the value index, which tells in which row groups a value occurs. An entry,
 * called a <em>value hash</em>, is a {@code long}: the hash of a value, then 16 bits for the row
 * group that has the value and 4 for the {@link Stripes stripe}. The attribute's key is not hashed,
 * so that one look-up serves all scopes.
 *
 * <p>A look-up of an absent value finds a row group of a million values by mistake once in 2,000
 * times. That only costs a scan of this row group.
 */
final class ValueIndex {
    static final int HASH_BITS = 31;
    static final int ROW_GROUP_BITS = 16;
    static final int STRIPE_BITS = 4;

    /**
     * The stripe of a value that is in several stripes, or whose row group has no stripes. Real
     * stripes are counted from 1.
     */
    static final int ANY_STRIPE = 0;

    /** Marks the end of a run; it is greater than any value hash. */
    static final long END = Long.MAX_VALUE;

    private static final long TEXT_SEED = 0;
    private static final long NUMBER_SEED = 1;
    private static final long BOOLEAN_SEED = 2;
    private static final long TRACE_ID_SEED = 3;

    private ValueIndex() {}

    static long hash(byte[] text, int offset, int length) {
        return cut(XxHash64JavaHasher.hash(text, offset, length, TEXT_SEED));
    }

    /** Integers are hashed as floats, because {@code =} compares the two with each other. */
    static long hash(double number) {
        // Adding zero turns -0.0 into 0.0.
        return cut(XxHash64JavaHasher.hash(Double.doubleToLongBits(number + 0.0), NUMBER_SEED));
    }

    static long hash(boolean value) {
        return cut(XxHash64JavaHasher.hash(value ? 1L : 0L, BOOLEAN_SEED));
    }

    static long hash(TraceId id) {
        return cut(XxHash64JavaHasher.hash(id.toBytes(), 0, TraceId.BYTES, TRACE_ID_SEED));
    }

    private static long cut(long hash) {
        return hash >>> (Long.SIZE - HASH_BITS);
    }

    static long of(long hash, int rowGroup, int stripe) {
        return (hash << ROW_GROUP_BITS | rowGroup) << STRIPE_BITS | stripe;
    }

    static long hashOf(long valueHash) {
        return valueHash >>> (ROW_GROUP_BITS + STRIPE_BITS);
    }

    static int rowGroupOf(long valueHash) {
        return (int) (valueHash >>> STRIPE_BITS) & ((1 << ROW_GROUP_BITS) - 1);
    }

    static int stripeOf(long valueHash) {
        return (int) valueHash & ((1 << STRIPE_BITS) - 1);
    }
}
