package io.tempo.backend.scheduler;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.CompactedBlock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Lets go of the oldest blocks where there are more than is allowed, or than the disk has room for.
 * Not thread-safe.
 */
final class SizeLimits {

    private static final Logger LOG = LoggerFactory.getLogger(SizeLimits.class);

    /** A disk is nearly full if it has less left than this, or a tenth of it if that is less. */
    private static final long MOST_RESERVED = 2L << 30;

    private final Ledger ledger;
    private final SchedulerContext context;
    private final BlockMarker marker;

    SizeLimits(Ledger ledger, SchedulerContext context) {
        this.ledger = ledger;
        this.context = context;
        this.marker = new BlockMarker(ledger, context);
    }

    // ---- what the configuration allows ----

    /** Lets go of what is too much, of each tenant and of all together. */
    void keep() throws IOException {
        List<BlockMeta> all = new ArrayList<>();
        List<BlockMeta> mayGo = new ArrayList<>();
        for (TenantId tenant : context.blocks().tenants()) {
            CompactionPolicy policy = context.policy().apply(tenant);
            List<BlockMeta> live = context.blocks().blocks(tenant).live();
            if (!policy.disabled()) {
                long most = policy.retention().maxBytes();
                if (most > 0) {
                    letGo(live, bytes(live) - most, "compaction.max_bytes of tenant " + tenant);
                    live = context.blocks().blocks(tenant).live();
                }
                mayGo.addAll(live);
            }
            all.addAll(live);
        }
        long most = context.settings().maxBytes();
        if (most > 0) {
            letGo(mayGo, bytes(all) - most, "backend_worker.compaction.max_bytes");
        }
    }

    /**
     * Lets go of the oldest of some blocks.
     *
     * @param tooMany bytes
     * @param because what makes them go
     */
    private void letGo(List<BlockMeta> blocks, long tooMany, String because) throws IOException {
        if (tooMany <= 0) {
            return;
        }
        List<BlockMeta> oldest = new ArrayList<>();
        Set<UUID> busy = ledger.state().busy();
        long rest = tooMany;
        for (BlockMeta block : byAge(blocks)) {
            // The merge that has it will be over soon; until then nothing newer goes in its place.
            if (rest <= 0 || busy.contains(block.blockId())) {
                break;
            }
            oldest.add(block);
            rest -= bytes(block);
        }
        letGo(oldest, because);
    }

    private void letGo(List<BlockMeta> blocks, String because) throws IOException {
        if (blocks.isEmpty()) {
            return;
        }
        for (TenantId tenant : context.blocks().tenants()) {
            List<UUID> ids =
                    blocks.stream()
                            .filter(block -> block.tenantId().equals(tenant.value()))
                            .map(BlockMeta::blockId)
                            .toList();
            if (!ids.isEmpty()) {
                marker.replace(tenant, ids, List.of());
                context.metrics().markedForDeletion.increment(ids.size());
            }
        }
        LOG.info(
                "{} blocks ({} bytes) that ended until {} are let go: {}",
                blocks.size(),
                "%,d".formatted(bytes(blocks)),
                blocks.getLast().endTime(),
                because);
    }

    private static List<BlockMeta> byAge(Collection<BlockMeta> blocks) {
        return blocks.stream().sorted(Comparator.comparing(BlockMeta::endTime)).toList();
    }

    private static long bytes(Collection<BlockMeta> blocks) {
        return blocks.stream().mapToLong(SizeLimits::bytes).sum();
    }

    /** What a block takes in the store, about. */
    static long bytes(BlockMeta block) {
        return block.size() + (long) block.bloomShardCount() * BlockSpec.DEFAULT_BLOOM_SHARD_BYTES;
    }

    // ---- what the disk has room for ----

    /** Whether the disk has room for a block of this size, and is not nearly full afterwards. */
    boolean haveRoomFor(long bytes) throws IOException {
        Disk.Room room = context.disk().room();
        return room.usable() - bytes >= reserved(room);
    }

    private long reserved(Disk.Room room) {
        return Math.max(
                Math.min(MOST_RESERVED, room.total() / 10), context.settings().leastFreeBytes());
    }

    /**
     * Makes room on a disk that is nearly full: deletes blocks that others have replaced, then the
     * oldest ones of tenants that allow it. As much as is kept free is left of them in any case: it
     * may be others who fill the disk.
     */
    void makeRoom() throws IOException {
        Disk.Room room = context.disk().room();
        long reserved = reserved(room);
        if (room.usable() >= reserved) {
            return;
        }
        deleteReplaced();
        room = context.disk().room();
        long missing = reserved + reserved / 2 - room.usable();
        List<BlockMeta> mayGo = new ArrayList<>();
        Instant newest = context.time().now().minus(context.settings().linked());
        Set<UUID> busy = ledger.state().busy();
        for (BlockMeta block : allButNewest(reserved)) {
            CompactionPolicy policy = context.policy().apply(new TenantId(block.tenantId()));
            if (!policy.disabled()
                    && policy.retention().yieldsToFullDisk()
                    && block.endTime().isBefore(newest)
                    && !busy.contains(block.blockId())) {
                mayGo.add(block);
            }
        }
        letGo(mayGo, missing, "the disk has only %,d bytes left".formatted(room.usable()));
        deleteReplaced();
    }

    /** The live blocks of all tenants, but for the newest ones that have so many bytes. */
    private List<BlockMeta> allButNewest(long bytes) {
        List<BlockMeta> all = new ArrayList<>();
        for (TenantId tenant : context.blocks().tenants()) {
            all.addAll(context.blocks().blocks(tenant).live());
        }
        List<BlockMeta> byAge = byAge(all);
        int older = byAge.size();
        for (long kept = 0; older > 0 && kept < bytes; older--) {
            kept += bytes(byAge.get(older - 1));
        }
        return byAge.subList(0, older);
    }

    /** At once: queries that have begun with such a block begin anew without it. */
    private void deleteReplaced() throws IOException {
        Set<UUID> busy = ledger.state().busy();
        for (TenantId tenant : context.blocks().tenants()) {
            for (CompactedBlock block : context.blocks().blocks(tenant).compacted()) {
                UUID id = block.meta().blockId();
                if (!busy.contains(id)) {
                    ledger.check();
                    context.blocks().update(tenant, List.of(), Set.of(), List.of(), Set.of(id));
                    context.store().delete(tenant, id);
                    context.metrics().deleted.increment();
                }
            }
        }
    }
}
