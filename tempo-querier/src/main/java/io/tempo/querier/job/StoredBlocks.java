package io.tempo.querier.job;

import com.google.protobuf.ByteString;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Blocks whose spans a query gets from object storage, so that it does not want them from the span
 * log. Made once for a query and shared by its jobs. Immutable.
 *
 * <p>An instance among peers {@linkplain #since names} only the blocks of the last hour. A member
 * that holds older ones says which, and is asked again {@linkplain #withOlder with those}.
 *
 * <p>Over Kafka, too many blocks to name are {@linkplain #of(StoredSections) named on demand}.
 *
 * <p>As bytes, the ids one after the other: 16 bytes each, the most significant first, in ascending
 * order of the bytes.
 */
public final class StoredBlocks {

    /** None: all recent data is wanted. */
    public static final StoredBlocks NONE = new StoredBlocks(ByteString.EMPTY);

    private static final int ID_BYTES = 2 * Long.BYTES;

    private final ByteString bytes;
    private final ByteBuffer ids;
    private final int size;
    private final long sinceNanos;
    private final Predicate<UUID> older;
    private final Naming naming;

    /** Null except in a frontend that names the blocks on demand. */
    private final StoredSections onDemand;

    /** Which of the stored blocks are named. */
    public enum Naming {
        /** All that a live-store may hold. */
        ALL,
        /** Those that it is known to hold. Its result lists the sections that it has read. */
        HELD,
        /** None. A live-store that holds sections only lists them. */
        NOT_YET
    }

    private StoredBlocks(ByteString bytes) {
        this(bytes, 0, block -> false, Naming.ALL, null);
    }

    private StoredBlocks(
            ByteString bytes,
            long sinceNanos,
            Predicate<UUID> older,
            Naming naming,
            StoredSections onDemand) {
        this.naming = naming;
        this.onDemand = onDemand;
        this.sinceNanos = sinceNanos;
        this.older = older;
        this.bytes = bytes;
        this.ids = bytes.asReadOnlyByteBuffer();
        this.size = bytes.size() / ID_BYTES;
    }

    /** Blocks that are named only when a job is sent to another process. */
    public static StoredBlocks of(StoredSections sections) {
        return new StoredBlocks(ByteString.EMPTY, 0, sections::contains, Naming.ALL, sections);
    }

    /** Present if the blocks are still to be named. */
    public Optional<StoredSections> onDemand() {
        return Optional.ofNullable(onDemand);
    }

    public Naming naming() {
        return naming;
    }

    public StoredBlocks withNaming(Naming which) {
        return new StoredBlocks(bytes, sinceNanos, older, which, onDemand);
    }

    /** The blocks with these ids. */
    public static StoredBlocks of(Collection<UUID> blocks) {
        UUID[] sorted = blocks.toArray(UUID[]::new);
        Arrays.sort(sorted, StoredBlocks::compare);
        ByteBuffer ids = ByteBuffer.allocate(sorted.length * ID_BYTES);
        for (UUID id : sorted) {
            ids.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        }
        return new StoredBlocks(ByteString.copyFrom(ids.flip()));
    }

    /**
     * The blocks that bytes name.
     *
     * @throws IllegalArgumentException if they are no ids in ascending order
     */
    public static StoredBlocks of(ByteString bytes) {
        if (bytes.size() % ID_BYTES != 0) {
            throw new IllegalArgumentException(
                    "ids of stored blocks have " + ID_BYTES + " bytes each, got " + bytes.size());
        }
        StoredBlocks blocks = new StoredBlocks(bytes);
        for (int i = 1; i < blocks.size; i++) {
            if (compare(blocks.get(i), blocks.get(i - 1)) < 0) {
                throw new IllegalArgumentException(
                        "ids of stored blocks must ascend, number " + i + " does not");
            }
        }
        return blocks;
    }

    /**
     * The same, where only blocks that end at a time or later are named by their ids.
     *
     * @param nanos that time, in unix nanoseconds
     * @param older tells the other blocks; it is not sent to other processes
     */
    public StoredBlocks since(long nanos, Predicate<UUID> older) {
        return new StoredBlocks(bytes, nanos, older, naming, onDemand);
    }

    /** Blocks that end before this time, in unix nanoseconds, may be unnamed; 0 if none are. */
    public long sinceNanos() {
        return sinceNanos;
    }

    /** The same with those of some older blocks named that are stored; empty if none of them is. */
    public Optional<StoredBlocks> withOlder(Collection<UUID> candidates) {
        Set<UUID> all = new HashSet<>(candidates);
        all.removeIf(older.negate());
        if (all.isEmpty()) {
            return Optional.empty();
        }
        all.addAll(named());
        return Optional.of(of(all));
    }

    /** The ids that are named. */
    public List<UUID> named() {
        return IntStream.range(0, size).mapToObj(this::get).toList();
    }

    private UUID get(int index) {
        int at = ID_BYTES * index;
        return new UUID(ids.getLong(at), ids.getLong(at + Long.BYTES));
    }

    /** The order of the bytes; {@link UUID#compareTo} takes the halves for signed numbers. */
    private static int compare(UUID a, UUID b) {
        int order = Long.compareUnsigned(a.getMostSignificantBits(), b.getMostSignificantBits());
        return order != 0
                ? order
                : Long.compareUnsigned(a.getLeastSignificantBits(), b.getLeastSignificantBits());
    }

    /** Whether a block is one of them. */
    public boolean contains(UUID block) {
        int from = 0;
        int to = size - 1;
        while (from <= to) {
            int middle = (from + to) >>> 1;
            int order = compare(get(middle), block);
            if (order == 0) {
                return true;
            }
            if (order < 0) {
                from = middle + 1;
            } else {
                to = middle - 1;
            }
        }
        return older.test(block);
    }

    /** How many are named. */
    public int size() {
        return size;
    }

    /** Their ids as bytes. */
    public ByteString toBytes() {
        return bytes;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof StoredBlocks blocks
                && blocks.bytes.equals(bytes)
                && blocks.sinceNanos == sinceNanos
                && blocks.naming == naming
                && blocks.onDemand == onDemand;
    }

    @Override
    public int hashCode() {
        return bytes.hashCode();
    }

    @Override
    public String toString() {
        return size + " stored blocks";
    }
}
