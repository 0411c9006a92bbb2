package io.tempo.core.model;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * A range of trace ID hashes. The hash is the upper half of the one that chooses a trace's Kafka
 * partition, so the blocks of different partitions have disjoint ranges. Immutable.
 *
 * @param seed of the hash function, which differs by tenant. Ranges with different seeds say
 *     nothing about each other
 * @param min inclusive, from 0
 * @param max inclusive, below 2^32
 */
public record HashRange(long seed, long min, long max) {

    private static final int BITS = 32;
    private static final long SIZE = 1L << BITS;
    private static final Pattern TEXT = Pattern.compile("[0-9a-f]{16}:[0-9a-f]{8}-[0-9a-f]{8}");

    /** The range of data whose hashes are unknown. It contains every trace. */
    public static final HashRange ALL = new HashRange(0, 0, SIZE - 1);

    public HashRange {
        if (min < 0 || min > max || max >= SIZE) {
            throw new IllegalArgumentException(
                    "expected a range of 32-bit hashes, got " + min + " to " + max);
        }
    }

    /** Returns the seed of a tenant: the 64-bit FNV-1a hash of its ID. */
    public static long seedOf(String tenant) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : tenant.getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xFF)) * 0x100000001b3L;
        }
        return hash;
    }

    /** Returns the 64-bit hash of a trace ID, given as its big-endian halves. */
    public static long hash(long seed, long idHigh, long idLow) {
        return mix(mix(seed ^ idHigh) ^ idLow);
    }

    /** One step of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014). */
    public static long mix(long value) {
        long z = value + 0x9e3779b97f4a7c15L;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }

    /** Returns one of {@code 2^bits} equal parts of all hashes, numbered from 0. */
    public static HashRange part(long seed, int bits, long number) {
        return bits == 0
                ? ALL
                : new HashRange(seed, number << (BITS - bits), ((number + 1) << (BITS - bits)) - 1);
    }

    /** Returns whether the hash of a trace is in this range. */
    public boolean contains(TraceId id) {
        long hash = hash(seed, id.high(), id.low()) >>> BITS;
        return min <= hash && hash <= max;
    }

    /** Returns those of some traces that are in this range. */
    public TraceIds select(TraceIds ids) {
        return equals(ALL) ? ids : ids.filter(this::contains);
    }

    /** Returns false only if no trace can be in both ranges. */
    public boolean overlaps(HashRange other) {
        return seed != other.seed || (min <= other.max && other.min <= max);
    }

    /** Returns how often all hashes must be halved to be about as wide as this range. */
    public int bits() {
        return Math.getExponent(Math.sqrt(2) * SIZE / (double) (max - min + 1));
    }

    /**
     * Returns the {@linkplain #part part} of {@code 2^maxBits} that this range belongs to, or a
     * wider part if this range is wider. It only serves to group work: a range may reach beyond it.
     */
    public HashRange nearestPart(int maxBits) {
        int bits = Math.min(maxBits, bits());
        // Not the middle or an end: these lie on the borders of parts, and measured ranges vary.
        long point = min + (long) (0.382 * (double) (max - min));
        return part(seed, bits, point >>> (BITS - bits));
    }

    /** Returns the range as text, since many JSON readers round 64-bit numbers. */
    public String toText() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(seed)
                + ':'
                + hex.toHexDigits((int) min)
                + '-'
                + hex.toHexDigits((int) max);
    }

    /** Parses {@link #toText}. Any other text gives {@link #ALL}, which hides no trace. */
    public static HashRange ofText(String text) {
        if (!TEXT.matcher(text).matches()) {
            return ALL;
        }
        long min = HexFormat.fromHexDigitsToLong(text, 17, 25);
        long max = HexFormat.fromHexDigitsToLong(text, 26, 34);
        return min > max
                ? ALL
                : new HashRange(HexFormat.fromHexDigitsToLong(text, 0, 16), min, max);
    }

    /** Measures the range of some traces. Not thread-safe. */
    public static final class Builder {
        private final long seed;
        private long min = SIZE;
        private long max = -1;

        /** Begins the range of some traces of a tenant. */
        public Builder(String tenant) {
            seed = seedOf(tenant);
        }

        /** Adds a trace ID, given as its big-endian halves. */
        public void add(long idHigh, long idLow) {
            long hash = hash(seed, idHigh, idLow) >>> BITS;
            min = Math.min(min, hash);
            max = Math.max(max, hash);
        }

        /** Returns the smallest range with all added traces; {@link #ALL} if there are none. */
        public HashRange build() {
            return max < 0 ? ALL : new HashRange(seed, min, max);
        }
    }
}
