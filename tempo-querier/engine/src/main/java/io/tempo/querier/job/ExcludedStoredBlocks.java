package io.tempo.querier.job;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The blocks that a query reads from object storage, and whose spans live-stores must therefore
 * leave out. It is built once for a query and shared by its jobs. Immutable.
 *
 * <p>An instance among peers {@linkplain #since names} only the blocks of the last hour. A member
 * that holds older ones says which, and is asked again {@linkplain #withOlder with those}.
 *
 * <p>Over Kafka, too many blocks to name are {@linkplain #of(StoredSections) named on demand}.
 *
 * <p>As bytes, the ids one after the other: 16 bytes each, the most significant first, in ascending
 * order of the bytes.
 */
public final class ExcludedStoredBlocks {

    /** Excludes no block, so that all recent data is returned. */
    public static final ExcludedStoredBlocks NONE = new ExcludedStoredBlocks(List.of());

    private static final int ID_BYTES = 2 * Long.BYTES;

    private final List<UUID> named;
    private final long sinceNanos;
    private final Predicate<UUID> older;
    private final Naming naming;

    /** Lists the blocks if there are too many to send with each job; otherwise null. */
    private final StoredSections onDemand;

    /** Which of the stored blocks a job lists. */
    public enum Naming {
        /** All blocks that a live-store may hold. */
        ALL,
        /**
         * The blocks that the live-store is known to hold. Its result lists the sections that it
         * has read.
         */
        HELD,
        /** No blocks yet. A live-store that holds sections only lists them. */
        NOT_YET
    }

    private ExcludedStoredBlocks(List<UUID> named) {
        this(named, 0, block -> false, Naming.ALL, null);
    }

    private ExcludedStoredBlocks(
            List<UUID> named,
            long sinceNanos,
            Predicate<UUID> older,
            Naming naming,
            StoredSections onDemand) {
        this.naming = naming;
        this.onDemand = onDemand;
        this.sinceNanos = sinceNanos;
        this.older = older;
        this.named = named;
    }

    /** Blocks that are named only when a job is sent to another process. */
    public static ExcludedStoredBlocks of(StoredSections sections) {
        return new ExcludedStoredBlocks(List.of(), 0, sections::contains, Naming.ALL, sections);
    }

    /** Present if the blocks are still to be named. */
    public Optional<StoredSections> onDemand() {
        return Optional.ofNullable(onDemand);
    }

    public Naming naming() {
        return naming;
    }

    public ExcludedStoredBlocks withNaming(Naming which) {
        return new ExcludedStoredBlocks(named, sinceNanos, older, which, onDemand);
    }

    /** The blocks with these ids. */
    public static ExcludedStoredBlocks of(Collection<UUID> blocks) {
        return new ExcludedStoredBlocks(
                blocks.stream().sorted(ExcludedStoredBlocks::compare).toList());
    }

    /**
     * The blocks that bytes name.
     *
     * @throws IllegalArgumentException if they are no ids in ascending order
     */
    public static ExcludedStoredBlocks of(ByteString bytes) {
        if (bytes.size() % ID_BYTES != 0) {
            throw new IllegalArgumentException(
                    "ids of stored blocks have " + ID_BYTES + " bytes each, got " + bytes.size());
        }
        ByteBuffer ids = bytes.asReadOnlyByteBuffer();
        List<UUID> named = new ArrayList<>();
        while (ids.hasRemaining()) {
            named.add(new UUID(ids.getLong(), ids.getLong()));
        }
        if (!Comparators.isInOrder(named, ExcludedStoredBlocks::compare)) {
            throw new IllegalArgumentException("ids of stored blocks must ascend");
        }
        return new ExcludedStoredBlocks(List.copyOf(named));
    }

    /**
     * Returns a copy that lists by ID only the blocks that end at a given time or later.
     *
     * @param nanos that time, in unix nanoseconds
     * @param older tells the other blocks; it is not sent to other processes
     */
    public ExcludedStoredBlocks since(long nanos, Predicate<UUID> older) {
        return new ExcludedStoredBlocks(named, nanos, older, naming, onDemand);
    }

    /** Blocks that end before this time, in unix nanoseconds, may be unnamed; 0 if none are. */
    public long sinceNanos() {
        return sinceNanos;
    }

    /**
     * Returns a copy that also lists those of some older blocks that are stored; empty if none of
     * them is.
     */
    public Optional<ExcludedStoredBlocks> withOlder(Collection<UUID> candidates) {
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
        return named;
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
        return Collections.binarySearch(named, block, ExcludedStoredBlocks::compare) >= 0
                || older.test(block);
    }

    /** Returns the number of listed blocks. */
    public int size() {
        return named.size();
    }

    /** Returns the listed block IDs as bytes. */
    public ByteString toBytes() {
        ByteBuffer ids = ByteBuffer.allocate(named.size() * ID_BYTES);
        for (UUID id : named) {
            ids.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        }
        return ByteString.copyFrom(ids.flip());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ExcludedStoredBlocks blocks
                && blocks.named.equals(named)
                && blocks.sinceNanos == sinceNanos
                && blocks.naming == naming
                && blocks.onDemand == onDemand;
    }

    @Override
    public int hashCode() {
        return named.size(); // hashing thousands of ids would cost each lookup of a scope
    }

    @Override
    public String toString() {
        return size() + " stored blocks";
    }
}
