package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.retention.ExpiredBlocks.Expired;
import io.tempo.backend.scheduler.retention.ExpiredBlocks.Expiry;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.RetentionState;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.DeletedBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Applies retention by age and size. Blocks that no policy keeps expire: queries stop reading them.
 * They are restored if a policy keeps them again before their files are deleted. Not thread-safe.
 */
public final class RetentionEnforcer {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionEnforcer.class);

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;

    private final RetentionHolds holds;
    private final OpenRedactions redactions;
    private final CompactedBlockMarker marker;
    private final BlockDeleter deleter;
    private final OrphanFolderCleaner orphans;

    /** Tenants for which {@link #logSpared} has already logged its message. */
    private final Set<TenantId> spareLogged = new HashSet<>();

    /** Tenants that have or had blocks, and therefore metrics. */
    private final Set<TenantId> measured = new HashSet<>();

    /** Tenants whose deletion has failed. The next pass retries it, not only the next interval. */
    private final Set<TenantId> undeleted = new HashSet<>();

    /** The last failure of the current pass. */
    private Optional<String> failure = Optional.empty();

    private boolean deletionIsDue = true;
    private long deletedAt;

    public RetentionEnforcer(
            SchedulerStateStore stateStore,
            SchedulerContext context,
            ExpiredBlocks expired,
            RetentionHolds holds,
            OpenRedactions redactions) {
        this.stateStore = stateStore;
        this.context = context;
        this.expired = expired;

        this.holds = holds;
        this.redactions = redactions;
        this.marker = new CompactedBlockMarker(stateStore, context, expired);
        this.deleter = new BlockDeleter(stateStore, context, expired);
        this.orphans = new OrphanFolderCleaner(stateStore, context);
    }

    /**
     * Runs one pass: restores and expires blocks, and deletes files if the retention interval has
     * passed. A tenant that fails is retried in a later pass.
     *
     * @throws IOException if the blocks or the scheduler's state cannot be read or written
     */
    public void run() throws IOException {
        long began = context.clocks().nanos();
        failure = Optional.empty();
        deletionIsDue |= holds.countDown();
        deletionIsDue |=
                context.clocks().hasPassed(context.settings().retentionInterval(), deletedAt);
        Set<TenantId> unreadable = new HashSet<>();
        List<RetentionPlan.Tenant> tenants = tenants(unreadable);
        // Read the time before checking the clock, so that the check sees any jump in it.
        Instant now = context.clocks().now();
        boolean steady = holds.isClockSteady();
        RetentionPlan plan =
                new RetentionPlan(
                        tenants,
                        context.sizes(),
                        context.settings().maxBytes(),
                        stateStore.state().retention().since(),
                        now,
                        steady,
                        tenant ->
                                unreadable.contains(tenant)
                                        || !context.blocks().known(tenant).missing().isEmpty());
        holds.begin(tenants, plan, now, steady, deletionIsDue);
        boolean deletes = deletionIsDue && steady;
        for (RetentionPlan.Tenant tenant : tenants) {
            if (unreadable.contains(tenant.id())) {
                continue;
            }
            stateStore.check();
            if (deletes) {
                undeleted.add(tenant.id());
            }
            try {
                apply(tenant, plan, steady && undeleted.contains(tenant.id()));
                undeleted.remove(tenant.id());
            } catch (IOException e) {
                failed("retention of tenant " + tenant.id() + " failed", e);
            }
        }
        context.metrics().retentionPasses.ended(failure);
        if (deletes) {
            deletionIsDue = false;
            deletedAt = context.clocks().nanos();
            context.metrics().retained(deletedAt - began);
            new DeletedBlocks(context.store().objects()).prune(now);
            context.store().pins().deleteAbandoned(context.clocks().monotonic());
        }
    }

    private void failed(String what, IOException cause) {
        failure = Optional.of(what + ", will retry: " + FileFailure.describe(cause));
        context.metrics().retentionErrors.increment();
        LOG.warn("{}", failure.get());
    }

    /** The tenants of the store; adds those whose sizes cannot be read to {@code unreadable}. */
    private List<RetentionPlan.Tenant> tenants(Set<TenantId> unreadable) throws IOException {
        List<RetentionPlan.Tenant> tenants = new ArrayList<>();
        for (TenantId tenant : context.store().tenants()) {
            adoptStranded(tenant);
            TenantBlocks blocks = context.blocks().blocks(tenant);
            CompactionPolicy policy = context.policy().apply(tenant);
            RetentionFailures failed = new RetentionFailures();
            List<Expired> restorable = expired.of(tenant, blocks, failed);
            try {
                if (context.settings().maxBytes() > 0 || policy.retention().maxBytes() > 0) {
                    context.sizes().measure(tenant, expired.withLive(tenant, blocks, failed));
                    if (!context.sizes().hasIndexes(tenant)) {
                        context.sizes()
                                .indexed(tenant, context.indexes().readCatalog(tenant), blocks);
                    }
                }
            } catch (IOException e) {
                unreadable.add(tenant);
                failed(
                        "cannot read the block sizes of tenant %s, so its retention is skipped"
                                .formatted(tenant),
                        e);
            }
            tenants.add(
                    new RetentionPlan.Tenant(tenant, policy, blocks.live(), restorable, failed));
        }
        context.sizes().retain(tenants.stream().map(RetentionPlan.Tenant::id).toList());
        return tenants;
    }

    private void adoptStranded(TenantId tenant) {
        try {
            expired.adoptStranded(tenant);
        } catch (IOException e) {
            failed("restoring blocks of tenant " + tenant + " failed", e);
        }
    }

    private void apply(RetentionPlan.Tenant tenant, RetentionPlan plan, boolean deletes)
            throws IOException {
        restore(tenant, plan);
        markReplaced(tenant.id(), tenant.failed());
        expire(tenant, plan);
        if (tenant.failed().isEmpty()) {
            // Otherwise a block with an unreadable marker may still need its hold.
            holds.endIfUnused(tenant, plan);
        }
        measureHolds(tenant, plan);
        if (deletes && !tenant.policy().disabled()) {
            logSpared(tenant);
            delete(tenant, plan);
            orphans.delete(tenant.id(), tenant.failed());
        }
        tenant.failed().report();
    }

    private void restore(RetentionPlan.Tenant tenant, RetentionPlan plan) throws IOException {
        List<BlockMeta> restored = new ArrayList<>();
        for (Expired block : tenant.expired()) {
            // Stranded blocks are always restored. If too old, they then expire with the usual
            // delays.
            if ((block.isStranded() || plan.keeps(block.meta()))
                    && redactions.allowsRestoring(tenant.id(), block.meta().blockId())) {
                stateStore.check();
                tenant.failed()
                        .attempt(
                                block.meta().blockId(),
                                () -> {
                                    if (expired.restore(tenant.id(), block.meta())) {
                                        restored.add(block.meta());
                                        context.metrics().restored.increment();
                                    }
                                });
            }
        }
        if (!restored.isEmpty()) {
            LOG.info(
                    "restored {} expired blocks of tenant {} ({} bytes): retention keeps them"
                            + " again",
                    restored.size(),
                    tenant.id(),
                    bytes(restored));
        }
        if (tenant.expired().stream()
                .anyMatch(b -> b.isStranded() && restored.contains(b.meta()))) {
            // Query results are partial until the block list is refreshed.
            context.blocks().refresh(tenant.id(), Set.of(restored.getFirst().blockId()));
        }
    }

    /**
     * Marks blocks as compacted if a live block replaces them and no job will mark them. This
     * happens when a live-store is killed before it records a flush, and uploads the block again
     * after it was merged.
     */
    private void markReplaced(TenantId tenant, RetentionFailures failed) throws IOException {
        Set<UUID> busy = stateStore.state().busy();
        TenantBlocks blocks = context.blocks().blocks(tenant);
        for (BlockMeta block : blocks.unmarked()) {
            UUID id = block.blockId();
            if (!busy.contains(id)) {
                Optional<UUID> successor =
                        Stream.concat(blocks.live().stream(), blocks.unmarked().stream())
                                .filter(other -> other.replaces().contains(id))
                                .map(BlockMeta::blockId)
                                .findFirst();
                stateStore.check();
                failed.attempt(id, () -> marker.replace(tenant, List.of(id), successor, List.of()));
            }
        }
    }

    private void expire(RetentionPlan.Tenant tenant, RetentionPlan plan) throws IOException {
        UUID hold = holds.current(tenant.id());
        Map<String, List<BlockMeta>> byReason = new LinkedHashMap<>();
        for (BlockMeta block : tenant.live()) {
            String reason = plan.reason(block);
            if (reason != null && !tenant.failed().holdBack(block)) {
                stateStore.check();
                tenant.failed()
                        .attempt(
                                block.blockId(),
                                () -> {
                                    if (expired.expire(
                                            tenant.id(), block, new Expiry(reason, hold))) {
                                        byReason.computeIfAbsent(reason, _ -> new ArrayList<>())
                                                .add(block);
                                        context.metrics().markedForDeletion.increment();
                                    }
                                });
            }
        }
        byReason.forEach((reason, blocks) ->
                LOG.info(
                        "retention marked {} blocks of tenant {} ({} bytes) for deletion:" + " {}",
                        blocks.size(),
                        tenant.id(),
                        bytes(blocks),
                        reason));
    }

    private void measureHolds(RetentionPlan.Tenant planned, RetentionPlan plan) throws IOException {
        TenantId tenant = planned.id();
        if (context.blocks().blocks(tenant).isEmpty() && !measured.contains(tenant)) {
            return; // the folder may be another program's
        }
        measured.add(tenant);
        List<Expired> blocks =
                expired.of(tenant, context.blocks().blocks(tenant), planned.failed());
        for (RetentionState.Cause cause : RetentionState.Cause.values()) {
            Set<BlockMeta> held = new HashSet<>();
            Duration remaining = Duration.ZERO;
            for (RetentionState.Hold hold : stateStore.state().retention().holds(tenant)) {
                if (hold.cause() == cause) {
                    remaining = holds.remaining(hold);
                    blocks.stream()
                            .filter(block -> hold.id().equals(block.expiry().hold()))
                            .forEach(block -> held.add(block.meta()));
                    held.addAll(holds.unrewritten(planned, plan, hold));
                }
            }
            context.metrics().held(tenant, cause, held.size(), context.sizes().of(held), remaining);
        }
    }

    private void logSpared(RetentionPlan.Tenant tenant) {
        RetentionPolicy policy = tenant.policy().retention();
        Instant oldest = context.clocks().now().minus(policy.blocks());
        List<BlockMeta> spared =
                tenant.live().stream()
                        .filter(block ->
                                policy.isSpared(block, stateStore.state().retention().since()))
                        .filter(block -> block.endTime().isBefore(oldest))
                        .toList();
        if (!spared.isEmpty() && spareLogged.add(tenant.id())) {
            LOG.info(
                    "{} blocks of tenant {} ({} bytes) are older than {}, the default"
                            + " retention. They are kept because an earlier version or Tempo wrote"
                            + " them; set backend_worker.compaction.block_retention to delete them",
                    spared.size(),
                    tenant.id(),
                    bytes(spared),
                    GoDuration.format(policy.blocks()));
        }
    }

    private String bytes(Collection<BlockMeta> blocks) {
        return "%,d".formatted(context.sizes().of(blocks));
    }

    private void delete(RetentionPlan.Tenant tenant, RetentionPlan plan) throws IOException {
        List<CompactedBlock> blocks =
                new ArrayList<>(deleter.obsolete(tenant.id(), tenant.failed()));
        if (redactions.isOpen(tenant.id())) {
            // Keep blocks without a successor: they tell live-stores to hide their local copy.
            TenantBlocks listed = context.blocks().blocks(tenant.id());
            blocks.removeIf(block -> !listed.isReplaced(block.meta().blockId()));
        }
        for (Expired block : tenant.expired()) {
            if (!block.isStranded()
                    && !plan.keeps(block.meta())
                    && !stateStore.state().retention().isHeld(block.expiry().hold())) {
                blocks.add(block.block());
            }
        }
        List<BlockMeta> due =
                blocks.stream().filter(deleter::isDue).map(CompactedBlock::meta).toList();
        deleter.delete(tenant.id(), due, tenant.failed());
    }
}
