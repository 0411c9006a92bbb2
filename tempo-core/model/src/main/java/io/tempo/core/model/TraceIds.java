package io.tempo.core.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A set of trace ids in ascending order, in 16 bytes each. Immutable. */
public final class TraceIds {
    public static final TraceIds NONE = new TraceIds(new long[0]);

    /** The high and the low half of each id. */
    private final long[] halves;

    private TraceIds(long[] halves) {
        this.halves = halves;
    }

    /** The distinct ids of a collection in any order. */
    public static TraceIds of(Collection<TraceId> ids) {
        Builder sorted = new Builder();
        ids.stream().sorted().distinct().forEach(sorted::add);
        return sorted.build();
    }

    /**
     * Wraps an array, which must not be changed afterwards.
     *
     * @param halves the high and the low half of each id
     * @throws IllegalArgumentException if the ids do not ascend
     */
    public static TraceIds ofSorted(long[] halves) {
        TraceIds ids = new TraceIds(halves);
        for (int i = 1; i < ids.size(); i++) {
            if (ids.compare(i - 1, halves[2 * i], halves[2 * i + 1]) >= 0) {
                throw new IllegalArgumentException(
                        "trace ids must ascend, found %s after %s"
                                .formatted(ids.get(i), ids.get(i - 1)));
            }
        }
        return ids;
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws IllegalArgumentException if the bytes are not ascending ids
     */
    public static TraceIds fromBytes(ByteBuffer bytes) {
        if (bytes.remaining() % TraceId.BYTES != 0) {
            throw new IllegalArgumentException(
                    "trace ids have 16 bytes each, got " + bytes.remaining());
        }
        long[] halves = new long[bytes.remaining() / Long.BYTES];
        bytes.asLongBuffer().get(halves);
        return ofSorted(halves);
    }

    /** The ids that are in any of some sets. */
    public static TraceIds union(List<TraceIds> sets) {
        if (sets.size() <= 1) {
            return sets.isEmpty() ? NONE : sets.getFirst();
        }
        int middle = sets.size() / 2;
        return union(sets.subList(0, middle)).union(union(sets.subList(middle, sets.size())));
    }

    public TraceIds union(TraceIds other) {
        long[] both = new long[halves.length + other.halves.length];
        int length = 0;
        for (int a = 0, b = 0; a < size() || b < other.size(); length += 2) {
            int order =
                    a == size()
                            ? 1
                            : b == other.size()
                                    ? -1
                                    : compare(a, other.halves[2 * b], other.halves[2 * b + 1]);
            long[] from = order <= 0 ? halves : other.halves;
            int at = 2 * (order <= 0 ? a : b);
            both[length] = from[at];
            both[length + 1] = from[at + 1];
            a += order <= 0 ? 1 : 0;
            b += order >= 0 ? 1 : 0;
        }
        return new TraceIds(Arrays.copyOf(both, length));
    }

    /** The ids that are in both sets. */
    public TraceIds intersection(TraceIds other) {
        long[] both = new long[Math.min(halves.length, other.halves.length)];
        int length = 0;
        for (int a = 0, b = 0; a < size() && b < other.size(); ) {
            int order = compare(a, other.halves[2 * b], other.halves[2 * b + 1]);
            if (order == 0) {
                both[length++] = halves[2 * a];
                both[length++] = halves[2 * a + 1];
            }
            a += order <= 0 ? 1 : 0;
            b += order >= 0 ? 1 : 0;
        }
        return new TraceIds(Arrays.copyOf(both, length));
    }

    /** Compares IDs like {@link TraceId#compareTo}, without allocating. */
    private int compare(int index, long high, long low) {
        int order = Long.compareUnsigned(halves[2 * index], high);
        return order != 0 ? order : Long.compareUnsigned(halves[2 * index + 1], low);
    }

    public int size() {
        return halves.length / 2;
    }

    public boolean isEmpty() {
        return halves.length == 0;
    }

    public TraceId get(int index) {
        return new TraceId(halves[2 * index], halves[2 * index + 1]);
    }

    public TraceId last() {
        return get(size() - 1);
    }

    public Stream<TraceId> stream() {
        return IntStream.range(0, size()).mapToObj(this::get);
    }

    /**
     * The index of an id; if it is absent, the complement ({@code ~}) of the index it would get.
     */
    public int indexOf(TraceId id) {
        int from = 0;
        int to = size();
        while (from < to) {
            int middle = (from + to) >>> 1;
            int order = compare(middle, id.high(), id.low());
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                from = middle + 1;
            } else {
                to = middle;
            }
        }
        return ~from;
    }

    public boolean contains(TraceId id) {
        return indexOf(id) >= 0;
    }

    /** The ids from one index to before another. */
    public TraceIds slice(int from, int to) {
        return new TraceIds(Arrays.copyOfRange(halves, 2 * from, 2 * to));
    }

    /** The ids in a range, both ends included. */
    public TraceIds between(TraceId first, TraceId last) {
        int from = indexOf(first);
        int to = indexOf(last);
        return slice(from < 0 ? ~from : from, to < 0 ? ~to : to + 1);
    }

    public TraceIds filter(Predicate<TraceId> wanted) {
        Builder kept = new Builder();
        stream().filter(wanted).forEach(kept::add);
        return kept.build();
    }

    /** The ids one after the other, big-endian. */
    public byte[] toBytes() {
        byte[] bytes = new byte[Long.BYTES * halves.length];
        ByteBuffer.wrap(bytes).asLongBuffer().put(halves);
        return bytes;
    }

    public long memoryBytes() {
        return (long) Long.BYTES * halves.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TraceIds ids && Arrays.equals(halves, ids.halves);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(halves);
    }

    @Override
    public String toString() {
        return size() + " traces";
    }

    /** Collects ids that are added in ascending order. Not thread-safe. */
    public static final class Builder {
        private long[] halves = new long[16];
        private int length;

        public void add(TraceId id) {
            if (length == halves.length) {
                halves = Arrays.copyOf(halves, 2 * length);
            }
            halves[length++] = id.high();
            halves[length++] = id.low();
        }

        public TraceIds build() {
            return ofSorted(Arrays.copyOf(halves, length));
        }
    }
}
