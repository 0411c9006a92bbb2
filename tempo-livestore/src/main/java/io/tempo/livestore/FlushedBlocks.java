package io.tempo.livestore;

import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Handover;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.UUID;

/** The blocks that an incarnation has published lately, for its {@link Handover}. Thread-safe. */
final class FlushedBlocks {
    private final ObjectStore store;
    private final UUID incarnation;
    private final Duration kept;

    /** Oldest first. Guarded by itself, as is {@link #changes}. */
    private final SequencedMap<UUID, Flush> blocks = new LinkedHashMap<>();

    private long changes;

    // Guarded by this.
    private long savedChanges = -1;
    private boolean complete;

    private record Flush(TenantId tenant, Instant time) {}

    /**
     * An empty list.
     *
     * @param keptAfterCopy how long other instances may take to list a new block
     */
    FlushedBlocks(ObjectStore store, UUID incarnation, Duration keptAfterCopy) {
        this.store = store;
        this.incarnation = incarnation;
        // Longer, so that a takeover also finds the blocks whose commit is still in the log.
        this.kept = keptAfterCopy.multipliedBy(2);
    }

    void add(TenantId tenant, UUID block, Instant now) {
        synchronized (blocks) {
            blocks.put(block, new Flush(tenant, now));
            while (blocks.firstEntry().getValue().time.isBefore(now.minus(kept))) {
                blocks.pollFirstEntry();
            }
            changes++;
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
        new Handover(tenants, complete).write(store, incarnation);
        savedChanges = saved;
    }

    /** Writes the handover of an instance that leaves. */
    synchronized void saveComplete() throws IOException {
        complete = true;
        savedChanges = -1;
        save();
    }
}
