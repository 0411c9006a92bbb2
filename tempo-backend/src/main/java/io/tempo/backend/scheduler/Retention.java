package io.tempo.backend.scheduler;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.blocks.CompactedBlock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Lets go of blocks that were kept long enough: first they are marked as compacted, so that no new
 * query plans to read them, and later they are deleted. Not thread-safe.
 */
final class Retention {

    private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

    private final Ledger ledger;
    private final SchedulerContext context;
    private final BlockMarker marker;
    private final Orphans orphans;

    /** Whether it was said that blocks of earlier versions stay. */
    private boolean saidWhatStays;

    Retention(Ledger ledger, SchedulerContext context) {
        this.ledger = ledger;
        this.context = context;
        this.marker = new BlockMarker(ledger, context);
        this.orphans = new Orphans(ledger, context);
    }

    /**
     * Looks at all blocks once. What fails for one tenant is tried again the next time.
     *
     * @throws IOException if this process does not have the lease any more, or does not know
     */
    void run() throws IOException {
        long began = context.time().nanos();
        for (TenantId tenant : context.store().tenants()) {
            CompactionPolicy policy = context.policy().apply(tenant);
            if (policy.disabled()) {
                continue;
            }
            ledger.check();
            try {
                markReplaced(tenant);
                letGo(tenant, policy.retention());
                deleteCompacted(tenant);
                orphans.delete(tenant);
            } catch (IOException e) {
                context.metrics().retentionErrors.increment();
                LOG.warn("old blocks of tenant {} go later: {}", tenant, e.getMessage());
            }
        }
        context.metrics().retained(context.time().nanos() - began);
    }

    /**
     * Marks what a live block has replaced and no commit is about: a live store that was killed
     * before it had noted that a block is copied copies it again, maybe after it was merged.
     */
    private void markReplaced(TenantId tenant) throws IOException {
        Set<UUID> busy = ledger.state().busy();
        List<UUID> replaced =
                context.blocks().blocks(tenant).unmarked().stream()
                        .map(BlockMeta::blockId)
                        .filter(block -> !busy.contains(block))
                        .toList();
        if (!replaced.isEmpty()) {
            marker.replace(tenant, replaced, List.of());
        }
    }

    private void letGo(TenantId tenant, RetentionPolicy policy) throws IOException {
        Instant now = context.time().now();
        Instant since = ledger.state().retentionSince();
        Set<UUID> busy = ledger.state().busy();
        List<BlockMeta> old = new ArrayList<>();
        List<BlockMeta> spared = new ArrayList<>();
        for (BlockMeta block : context.blocks().blocks(tenant).live()) {
            if (policy.of(block, since).isOver(now)) {
                if (!busy.contains(block.blockId())) {
                    old.add(block);
                }
            } else if (policy.isSpared(block, since)
                    && block.endTime().plus(policy.blocks()).isBefore(now)) {
                spared.add(block);
            }
        }
        String time = GoDuration.format(policy.blocks());
        if (!spared.isEmpty() && !saidWhatStays) {
            saidWhatStays = true;
            LOG.info(
                    "{} blocks of tenant {} ({} bytes) are older than {}, the default of"
                            + " backend_worker.compaction.block_retention. They stay, since they"
                            + " were made by a version that kept everything; set this key to let"
                            + " them go",
                    spared.size(),
                    tenant,
                    bytes(spared),
                    time);
        }
        if (!old.isEmpty()) {
            marker.replace(tenant, old.stream().map(BlockMeta::blockId).toList(), List.of());
            context.metrics().markedForDeletion.increment(old.size());
            LOG.info(
                    "{} blocks of tenant {} ({} bytes) are let go: {} is {}{}",
                    old.size(),
                    tenant,
                    bytes(old),
                    policy.key().isEmpty()
                            ? "the default of backend_worker.compaction.block_retention"
                            : policy.key(),
                    time,
                    policy.traces().isEmpty() ? "" : ", and no trace_retention is longer");
        }
    }

    private static String bytes(Collection<BlockMeta> blocks) {
        return "%,d".formatted(blocks.stream().mapToLong(BlockMeta::size).sum());
    }

    private void deleteCompacted(TenantId tenant) throws IOException {
        Instant oldest = context.time().now().minus(context.settings().compactedRetention());
        Set<UUID> busy = ledger.state().busy();
        Set<UUID> old = new HashSet<>();
        for (CompactedBlock block : context.blocks().blocks(tenant).compacted()) {
            UUID id = block.meta().blockId();
            if (block.compactedTime().isBefore(oldest) && !busy.contains(id)) {
                old.add(id);
            }
        }
        if (old.isEmpty()) {
            return;
        }
        context.blocks().update(tenant, List.of(), Set.of(), List.of(), old);
        Concurrently.forEach(
                old,
                context.settings().retentionConcurrency(),
                block -> {
                    ledger.check();
                    context.store().delete(tenant, block);
                    context.metrics().deleted.increment();
                });
        LOG.debug("deleted {} compacted blocks of tenant {}", old.size(), tenant);
    }
}
