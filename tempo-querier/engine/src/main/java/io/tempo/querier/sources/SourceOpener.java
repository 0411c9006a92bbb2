package io.tempo.querier.sources;

import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Takes the snapshot of a tenant's recent data and stored blocks that one query reads. Thread-safe.
 */
public final class SourceOpener {

    private static final Logger log = LoggerFactory.getLogger(SourceOpener.class);

    private final RecentSource recent;
    private final BlockList blocks;
    private final RedundantBlocks redundant;
    private final Clock clock;

    /** Listed blocks with missing objects; they need no further poll. */
    private final Set<UUID> incomplete = ConcurrentHashMap.newKeySet();

    public SourceOpener(RecentSource recent, BlockList blocks, BlockStore store, Clock clock) {
        this.recent = recent;
        this.blocks = blocks;
        this.redundant = new RedundantBlocks(store);
        this.clock = clock;
    }

    /** The current blocks and recent data of a tenant. */
    public TenantSources open(TenantId tenant) throws InterruptedException {
        TenantSources sources = TenantSources.open(tenant, recent, blocks, clock.instant());
        try {
            return sources.without(redundant.among(sources.listed()));
        } catch (InterruptedException | RuntimeException | Error e) {
            sources.close();
            throw e;
        }
    }

    /** Whether a block is known to lack objects. */
    public boolean isIncomplete(UUID block) {
        return incomplete.contains(block);
    }

    /**
     * Polls again for blocks that lacked objects when a query read them.
     *
     * @return the blocks that appear not to be deleted, and so stay in the block list
     */
    public Set<UUID> lookFor(TenantId tenant, Set<UUID> gone) {
        boolean known = true;
        try {
            blocks.refresh(tenant, gone);
        } catch (IOException e) {
            known = false;
            log.warn("listing the blocks of tenant {} failed: {}", tenant, e.getMessage());
        }
        Set<UUID> listed = new HashSet<>(gone);
        listed.retainAll(blocks.blocks(tenant).ids());
        if (known) {
            incomplete.addAll(listed);
        }
        return listed;
    }
}
