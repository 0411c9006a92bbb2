package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.retention.ExpiredBlocks.Expired;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TenantId;
import io.tempo.core.retry.Backoff;
import io.tempo.core.storage.DiskCapacity;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Keeps space free on the local disk that holds the blocks. {@link #hasRoomFor} is thread-safe, and
 * {@link #makeRoom} is not.
 */
public final class DiskSpaceGuard {

    private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceGuard.class);

    /** A disk is nearly full with less free space than this, or than a tenth of a small disk. */
    private static final long MAX_RESERVED = 2L << 30;

    /**
     * Deletion pauses after this many consecutive blocks freed no space. A single such case may be
     * due to other writers.
     */
    private static final int FUTILE_DELETIONS = 2;

    /** A deletion is effective if free space grows by this fraction of the deleted bytes. */
    private static final double FREED_SHARE = 0.25;

    /**
     * Ends a pass after this many failures, so that failing deletions do not expire every block.
     */
    private static final int MAX_FAILURES = 8;

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;
    private final BlockDeleter deleter;
    private final Backoff pause = new Backoff(Duration.ofMinutes(10), Duration.ofDays(1));
    private int futile;

    /**
     * A pause ends early at this much free space, since some file systems free space with a delay.
     */
    private long resumeAtBytes;

    public DiskSpaceGuard(
            SchedulerStateStore stateStore, SchedulerContext context, ExpiredBlocks expired) {
        this.stateStore = stateStore;
        this.context = context;
        this.expired = expired;
        this.deleter = new BlockDeleter(stateStore, context, expired);
    }

    /** Whether a block of this size fits without making the disk nearly full. */
    public boolean hasRoomFor(long bytes) throws IOException {
        DiskCapacity.Room room = context.disk().room();
        return room.usable() - bytes >= reserved(room);
    }

    private long reserved(DiskCapacity.Room room) {
        return Math.max(
                Math.min(MAX_RESERVED, room.total() / 10), context.settings().leastFreeBytes());
    }

    private long usable() throws IOException {
        return context.disk().room().usable();
    }

    /**
     * Frees space on a nearly full disk. First deletes compacted blocks early; queries that are
     * reading them start over. Then deletes the oldest blocks of tenants that allow it.
     */
    public void makeRoom() throws IOException {
        if (hasRoomFor(0)) {
            return;
        }
        RetentionFailures failed = new RetentionFailures();
        deleteCompacted(failed);
        if (futile > 0 && usable() >= resumeAtBytes) {
            futile = 0;
            pause.succeeded();
        }
        if (!hasRoomFor(0) && pause.isDue(context.clocks().monotonic())) {
            deleteOldest(reserved(context.disk().room()), failed);
        }
        failed.report();
    }

    private void deleteCompacted(RetentionFailures failed) throws IOException {
        for (TenantId tenant : context.blocks().tenants()) {
            if (!context.policy().apply(tenant).disabled()) {
                List<BlockMeta> blocks = new ArrayList<>();
                deleter.obsolete(tenant, failed).forEach(block -> blocks.add(block.meta()));
                for (Expired block : expired.of(tenant, context.blocks().blocks(tenant), failed)) {
                    if (!stateStore.state().retention().isHeld(block.expiry().hold())) {
                        blocks.add(block.meta());
                    }
                }
                deleter.delete(tenant, blocks, failed);
            }
        }
    }

    private void deleteOldest(long reserved, RetentionFailures failed) throws IOException {
        int failures = 0;
        for (BlockMeta block : candidates(reserved, failed)) {
            long before = usable();
            if (before >= reserved + reserved / 2 || failures == MAX_FAILURES) {
                return;
            }
            if (failed.holdBack(block)) {
                continue;
            }
            TenantId tenant = new TenantId(block.tenantId());
            failed.attempt(block.blockId(), () -> expire(tenant, block));
            long deleted = deleter.delete(tenant, List.of(block), failed);
            failures += failed.holdBack(block) ? 1 : 0;
            if (deleted > 0) {
                LOG.info(
                        "the disk has only {} bytes free: deleted block {} of tenant {}, which"
                                + " ended at {}",
                        "%,d".formatted(before),
                        block.blockId(),
                        tenant,
                        block.endTime());
                if (!mayContinue(before + (long) (deleted * FREED_SHARE))) {
                    return;
                }
            }
        }
    }

    private void expire(TenantId tenant, BlockMeta block) throws IOException {
        if (expired.expire(tenant, block, new ExpiredBlocks.Expiry("the disk is full", null))) {
            context.metrics().markedForDeletion.increment();
        }
    }

    /**
     * Returns false, and starts a pause, if deletions repeatedly fail to raise the free bytes to
     * {@code expected}.
     */
    private boolean mayContinue(long expected) throws IOException {
        if (usable() >= expected) {
            futile = 0;
            pause.succeeded();
            return true;
        }
        resumeAtBytes = expected;
        if (++futile < FUTILE_DELETIONS) {
            return true;
        }
        context.metrics().retentionErrors.increment();
        LOG.error(
                "the disk is nearly full, but deleting blocks frees no space; check for snapshots"
                        + " and hard links. No more blocks are deleted for {}",
                GoDuration.format(pause.failed(context.clocks().monotonic())));
        return false;
    }

    /**
     * The blocks that may be deleted, oldest first. The newest {@code reserved} bytes stay in any
     * case, since other programs may be filling the disk.
     */
    private List<BlockMeta> candidates(long reserved, RetentionFailures failed) throws IOException {
        List<BlockMeta> all = new ArrayList<>();
        for (TenantId tenant : context.blocks().tenants()) {
            CompactionPolicy policy = context.policy().apply(tenant);
            if (!policy.disabled() && policy.retention().yieldsToFullDisk()) {
                Collection<BlockMeta> blocks =
                        expired.withLive(tenant, context.blocks().blocks(tenant), failed);
                context.sizes().measure(tenant, blocks);
                all.addAll(blocks);
            }
        }
        List<BlockMeta> byAge = RetentionPlan.oldestFirst(all);
        int older = byAge.size();
        for (long kept = 0; older > 0 && kept < reserved; older--) {
            kept += context.sizes().of(byAge.get(older - 1));
        }
        Instant newest = context.clocks().now().minus(context.settings().linked());
        return byAge.subList(0, older).stream().filter(b -> b.endTime().isBefore(newest)).toList();
    }
}
