package io.tempo.distributor;

import io.tempo.core.model.TenantId;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The read position of each tenant in one partition of a Kafka receiver, so that a throttled tenant
 * does not block the records behind its own.
 *
 * <p>When a tenant's backlog is full, its records are passed over and the tenant is
 * <em>behind</em>. The consumer then alternates between reading new records and going back for
 * those. Each tenant gets each of its records once, in order. The positions are committed as the
 * offset's metadata; a consumer that ignores them reads some records again, and misses none. Not
 * thread-safe.
 */
final class TenantOffsets {

    /** The consumer reads so much at one place before it goes to the other. */
    private static final long TURN_BYTES = 8 << 20;

    private static final String NEXT = " next=";

    private final String mapping;
    private final int maxMetadataLength;

    /** The first offset that has never been read. */
    private long next;

    /** For each tenant that is behind, the offset from which its records were passed over. */
    private final Map<TenantId, Long> behind = new HashMap<>();

    /** The tenants for which the consumer has gone back, while they have room. */
    private final Set<TenantId> catchingUp = new HashSet<>();

    private boolean rereading;
    private long turnBytes;

    /**
     * Resumes at a commit. The consumer must not poll before it has followed {@link #nextSeek}.
     *
     * @param mapping identifies how records are mapped to tenants; positions that were committed
     *     under another mapping are ignored
     * @param committed null if there is none
     */
    TenantOffsets(String mapping, int maxMetadataLength, OffsetAndMetadata committed) {
        this.maxMetadataLength = maxMetadataLength;
        this.mapping = mapping;
        if (committed != null && committed.metadata().startsWith(mapping + NEXT)) {
            restore(committed.metadata().substring(mapping.length() + NEXT.length()));
        }
    }

    private void restore(String positions) {
        try {
            String[] words = positions.split("[ =]", -1);
            Map<TenantId, Long> tenants = new HashMap<>();
            for (int i = 1; i < words.length; i += 2) {
                tenants.put(new TenantId(words[i]), Long.parseLong(words[i + 1]));
            }
            next = Long.parseLong(words[0]);
            behind.putAll(tenants);
            rereading = true;
        } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
            // Reading everything from the committed offset is always safe.
        }
    }

    /** Whether a record is read for the first time. */
    boolean isNew(long offset) {
        return !rereading || offset >= next;
    }

    /**
     * Decides on a record that was read.
     *
     * @param hasRoom whether the tenant's backlog can take it
     * @return whether the record goes into the backlog now
     */
    boolean take(TenantId tenant, long offset, int bytes, boolean hasRoom) {
        turnBytes += bytes;
        if (!rereading) {
            readUpTo(offset);
            next = offset + 1;
            if (!hasRoom) {
                behind.putIfAbsent(tenant, offset);
            }
            return !behind.containsKey(tenant);
        }
        if (offset >= next || !catchingUp.contains(tenant) || offset < behind.get(tenant)) {
            return false;
        }
        behind.put(tenant, hasRoom ? offset + 1 : offset);
        if (!hasRoom) {
            catchingUp.remove(tenant);
        }
        return hasRoom;
    }

    /** Notes the consumer's position after its records were offered to {@link #take}. */
    void readUpTo(long position) {
        if (!rereading) {
            if (position < next) {
                // The log was truncated: later offsets now belong to other records.
                behind.values().removeIf(offset -> offset >= position);
            }
            next = position;
        } else if (position >= next) {
            behind.keySet().removeAll(catchingUp);
            catchingUp.clear();
        } else {
            catchingUp.forEach(tenant -> behind.merge(tenant, position, Math::max));
        }
    }

    /**
     * Where the consumer must seek now; empty if it reads on.
     *
     * @param isDrained whether a tenant's backlog is empty
     * @param atEnd whether the consumer has reached the end of the partition
     */
    OptionalLong nextSeek(Predicate<TenantId> isDrained, boolean atEnd) {
        boolean turnIsOver = turnBytes >= TURN_BYTES;
        if (rereading) {
            if (!turnIsOver && !catchingUp.isEmpty()) {
                return OptionalLong.empty();
            }
            catchingUp.clear();
            return beginTurn(next, false);
        }
        if (turnIsOver || atEnd) {
            behind.keySet().stream().filter(isDrained).forEach(catchingUp::add);
        }
        return catchingUp.isEmpty()
                ? OptionalLong.empty()
                : beginTurn(catchingUp.stream().mapToLong(behind::get).min().orElseThrow(), true);
    }

    private OptionalLong beginTurn(long offset, boolean back) {
        rereading = back;
        turnBytes = 0;
        return OptionalLong.of(offset);
    }

    /** Whether a tenant has records that were passed over. */
    boolean anyBehind() {
        return !behind.isEmpty();
    }

    /**
     * What to commit: the first record that is not stored, and the position of each tenant.
     *
     * @param queued the offset of each tenant's first record in the backlog
     */
    OffsetAndMetadata toCommit(Map<TenantId, Long> queued) {
        Map<TenantId, Long> unstored = new TreeMap<>(behind);
        queued.forEach((tenant, offset) -> unstored.merge(tenant, offset, Math::min));
        if (unstored.isEmpty()) {
            return new OffsetAndMetadata(next);
        }
        StringBuilder metadata = new StringBuilder(mapping + NEXT + next);
        unstored.forEach((tenant, offset) -> metadata.append(" " + tenant.value() + "=" + offset));
        return new OffsetAndMetadata(
                Math.min(next, Collections.min(unstored.values())),
                metadata.length() <= maxMetadataLength ? metadata.toString() : "");
    }
}
