package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.Ledger;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.DamagedBlockException;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Links each merged or rewritten block to the block that has its spans: {@value #MARKER} in its
 * folder has that block's id. A copy of the store that was taken during a merge can lack the
 * successor. The inputs are then not deleted, but become live again.
 *
 * <p>A successor is deleted only after the markers that name it, so one that is missing was not
 * removed on purpose. Blocks without a marker need no successor. Thread-safe.
 */
final class Successors {
    static final String MARKER = "successor";

    private static final Logger LOG = LoggerFactory.getLogger(Successors.class);

    private final Ledger ledger;
    private final SchedulerContext context;
    private final BlockStore store;

    /** Compacted blocks that were found to have no marker. */
    private final Map<TenantId, Set<UUID>> unlinked = new ConcurrentHashMap<>();

    Successors(Ledger ledger, SchedulerContext context) {
        this.ledger = ledger;
        this.context = context;
        this.store = context.store();
    }

    /** Names the successor of a block that is about to be marked as compacted. */
    void link(TenantId tenant, UUID block, UUID successor) throws IOException {
        store.objects()
                .put(
                        BlockStore.key(tenant, block, MARKER),
                        successor.toString().getBytes(StandardCharsets.US_ASCII));
    }

    /** Ensures that a block does not become live again for lack of a successor. */
    void unlink(TenantId tenant, UUID block) throws IOException {
        // Deleting a missing object would add a delete marker to a versioned bucket.
        if (store.has(tenant, block, MARKER)) {
            store.objects().delete(BlockStore.key(tenant, block, MARKER));
        }
    }

    /** Unlinks the blocks that were replaced by one that is about to be deleted. */
    void unlinkPredecessors(TenantId tenant, BlockMeta block) throws IOException {
        if (block.replaces().isEmpty()) {
            return;
        }
        KnownBlocks known = context.blocks().known(tenant);
        Set<UUID> listed = known.blocks().ids();
        for (UUID replaced : block.replaces()) {
            if (listed.contains(replaced) || !known.missing().isEmpty()) {
                unlink(tenant, replaced);
            }
        }
    }

    private Optional<UUID> read(TenantId tenant, UUID block) throws IOException {
        String key = BlockStore.key(tenant, block, MARKER);
        try {
            return Optional.of(
                    UUID.fromString(
                            new String(store.objects().get(key), StandardCharsets.US_ASCII)));
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            throw new IOException(key + " is damaged: expected a block id; delete it", e);
        }
    }

    private boolean hasMeta(TenantId tenant, UUID block) throws IOException {
        return store.has(tenant, block, BlockStore.META)
                || store.has(tenant, block, BlockStore.COMPACTED_META);
    }

    /** An interrupted copy can leave a file out, or cut it short. */
    private boolean hasAllData(TenantId tenant, UUID block) throws IOException {
        try {
            BlockMeta meta =
                    store.has(tenant, block, BlockStore.META)
                            ? store.meta(tenant, block)
                            : store.compactedMeta(tenant, block);
            String data = BlockStore.key(tenant, block, BlockStore.DATA);
            return store.objects().stat(data).size() == meta.size();
        } catch (NoSuchObjectException | DamagedBlockException incomplete) {
            return false;
        }
    }

    /** Whether the store has the successor of a compacted block now, or the block needs none. */
    boolean allowDeleting(TenantId tenant, UUID block) throws IOException {
        UUID successor = read(tenant, block).orElse(null);
        if (successor == null) {
            return true;
        }
        if (hasMeta(tenant, successor)) {
            return hasAllData(tenant, successor);
        }
        // A later merge may have the spans.
        TenantBlocks listed = context.blocks().blocks(tenant);
        return !listed.isLive(successor) && listed.isReplaced(block);
    }

    /** Makes the blocks of a tenant live again whose successor is missing. */
    void restoreStranded(TenantId tenant) throws IOException {
        TenantBlocks listed = context.blocks().blocks(tenant);
        Set<UUID> checked = unlinked.computeIfAbsent(tenant, _ -> ConcurrentHashMap.newKeySet());
        checked.removeIf(id -> !listed.isCompacted(id));
        Set<UUID> skipped = new HashSet<>(ledger.state().busy());
        skipped.addAll(checked);
        listed.compacted().forEach(block -> skipped.addAll(block.meta().replaces()));
        Concurrently.forEach(
                listed.compacted().stream()
                        .map(CompactedBlock::meta)
                        .filter(
                                b ->
                                        !skipped.contains(b.blockId())
                                                && !listed.isReplaced(b.blockId()))
                        .toList(),
                context.settings().retentionConcurrency(),
                block -> {
                    Optional<UUID> successor = read(tenant, block.blockId());
                    if (successor.isEmpty()) {
                        checked.add(block.blockId());
                    } else if (!hasMeta(tenant, successor.get())) {
                        restore(tenant, block, successor.get());
                    }
                });
    }

    private void restore(TenantId tenant, BlockMeta block, UUID successor) throws IOException {
        UUID id = block.blockId();
        ledger.check();
        store.objects()
                .rename(
                        BlockStore.key(tenant, id, BlockStore.COMPACTED_META),
                        BlockStore.key(tenant, id, BlockStore.META));
        context.blocks().update(tenant, List.of(), Set.of(), List.of(), Set.of(id));
        context.blocks().add(tenant, block);
        context.metrics().restored.increment();
        LOG.warn(
                "block {} of tenant {} is live again: it was merged into block {}, which is"
                        + " missing",
                id,
                tenant,
                successor);
        unlink(tenant, id);
    }
}
