package io.tempo.livestore;

import io.tempo.core.model.TenantId;
import io.tempo.core.peers.BlockHandover;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * The blocks that an incarnation has published lately, for its {@link BlockHandover}. Thread-safe.
 */
final class FlushedBlocks {
    private final ObjectStore store;
    private final UUID incarnation;
    private final Duration keptAfterCopy;
    private final LongSupplier nanoTime;

    /** The flushed blocks, oldest first. Its lock guards it and {@link #changes}. */
    private final SequencedMap<UUID, Flush> blocks = new LinkedHashMap<>();

    private long changes;

    // Guarded by this.
    private long savedChanges = -1;
    private boolean complete;

    private record Flush(TenantId tenant, long nanos) {}

    /**
     * An empty list.
     *
     * @param keptAfterCopy how long other instances may take to list a new block
     * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
     */
    FlushedBlocks(
            ObjectStore store, UUID incarnation, Duration keptAfterCopy, LongSupplier nanoTime) {
        this.store = store;
        this.incarnation = incarnation;
        this.keptAfterCopy = keptAfterCopy;
        this.nanoTime = nanoTime;
    }

    void add(TenantId tenant, UUID block) {
        // Longer, so that a takeover also finds the blocks whose commit is still in the log.
        long kept = keptAfterCopy.multipliedBy(2).toNanos();
        synchronized (blocks) {
            long now = nanoTime.getAsLong();
            blocks.put(block, new Flush(tenant, now));
            while (now - blocks.firstEntry().getValue().nanos > kept) {
                blocks.pollFirstEntry();
            }
            changes++;
        }
    }

    /** Whether other instances may not have listed a block yet, by running time. */
    boolean isRecent(UUID block) {
        synchronized (blocks) {
            Flush flush = blocks.get(block);
            return flush != null && nanoTime.getAsLong() - flush.nanos < keptAfterCopy.toNanos();
        }
    }

    /** Writes the handover if it has changed. */
    synchronized void save() throws IOException {
        Map<UUID, TenantId> tenants = new LinkedHashMap<>();
        long saved;
        synchronized (blocks) {
            if (changes == savedChanges) {
                return;
            }
            saved = changes;
            blocks.forEach((block, flush) -> tenants.put(block, flush.tenant));
        }
        new BlockHandover(tenants, complete).write(store, incarnation);
        savedChanges = saved;
    }

    /** Writes the handover of an instance that leaves. */
    synchronized void saveComplete() throws IOException {
        complete = true;
        savedChanges = -1;
        save();
    }
}
