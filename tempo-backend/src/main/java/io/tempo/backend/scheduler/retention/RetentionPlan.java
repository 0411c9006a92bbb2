package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.retention.ExpiredBlocks.Expired;
import io.tempo.backend.scheduler.state.BlockSizes;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.RetentionState;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TenantId;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Decides which blocks exceed their retention, by age and then by size. Live and expired blocks are
 * evaluated together, so the same plan decides what expires and what is restored.
 */
public final class RetentionPlan {

    private final Map<UUID, String> reasons = new HashMap<>();
    private final BlockSizes sizes;
    private final Predicate<TenantId> isIncomplete;

    /**
     * The policy and the blocks of a tenant.
     *
     * @param failed the failures of this pass; a block with an unreadable marker is missing from
     *     {@code expired}
     */
    record Tenant(
            TenantId id,
            CompactionPolicy policy,
            List<BlockMeta> live,
            List<Expired> expired,
            RetentionFailures failed) {

        /** Live and expired blocks. A block whose rename was interrupted is both. */
        Set<BlockMeta> blocks() {
            Set<BlockMeta> all = new HashSet<>(live);
            expired.forEach(block -> all.add(block.meta()));
            return all;
        }
    }

    /**
     * Plans a retention pass.
     *
     * @param maxBytes the limit for all tenants together; 0 for none. Tenants with compaction
     *     disabled are not counted, since their excess would expire other tenants' blocks
     * @param since see {@link RetentionState#since}
     * @param clockIsSteady if false, no live block expires by age
     * @param lacksData whether blocks of a tenant, or their sizes, are unknown
     */
    public RetentionPlan(
            List<Tenant> tenants,
            BlockSizes sizes,
            long maxBytes,
            Instant since,
            Instant now,
            boolean clockIsSteady,
            Predicate<TenantId> lacksData) {
        this.sizes = sizes;
        // With a shared limit, one tenant's bytes decide about the blocks of the others.
        boolean lacksShared = maxBytes > 0 && tenants.stream().map(Tenant::id).anyMatch(lacksData);
        this.isIncomplete = lacksData.or(_ -> lacksShared);
        List<BlockMeta> keptOfAll = new ArrayList<>();
        for (Tenant tenant : tenants) {
            if (tenant.policy().disabled()) {
                continue;
            }
            RetentionPolicy policy = tenant.policy().retention();
            Set<BlockMeta> spared = clockIsSteady ? Set.of() : new HashSet<>(tenant.live());
            List<BlockMeta> kept = new ArrayList<>();
            String reason = ageReason(policy);
            for (BlockMeta block : tenant.blocks()) {
                if (policy.of(block, since).isOver(now) && !spared.contains(block)) {
                    reasons.put(block.blockId(), reason);
                } else {
                    kept.add(block);
                }
            }
            keptOfAll.addAll(limit(kept, policy.maxBytes(), "the tenant's compaction.max_bytes"));
        }
        limit(keptOfAll, maxBytes, "backend_worker.compaction.max_bytes");
    }

    private static String ageReason(RetentionPolicy policy) {
        return "%s is %s%s"
                .formatted(
                        policy.key().isEmpty()
                                ? "the default of backend_worker.compaction.block_retention"
                                : policy.key(),
                        GoDuration.format(policy.blocks()),
                        policy.traces().isEmpty() ? "" : ", and no trace_retention is longer");
    }

    /**
     * Plans to expire the oldest blocks until the rest fit into {@code maxBytes}, and returns the
     * rest.
     */
    private List<BlockMeta> limit(List<BlockMeta> blocks, long maxBytes, String key) {
        long excess = sizes.of(blocks) - maxBytes;
        if (maxBytes == 0 || excess <= 0) {
            return blocks;
        }
        String reason = "%s is %,d bytes".formatted(key, maxBytes);
        List<BlockMeta> byAge = oldestFirst(blocks);
        int next = 0;
        for (; excess > 0; next++) {
            reasons.put(byAge.get(next).blockId(), reason);
            excess -= sizes.of(byAge.get(next));
        }
        return byAge.subList(next, byAge.size());
    }

    /** Whether a later pass may expire more of a tenant's blocks, once all are known. */
    boolean isIncomplete(TenantId tenant) {
        return isIncomplete.test(tenant);
    }

    boolean keeps(BlockMeta block) {
        return !reasons.containsKey(block.blockId());
    }

    /** The limit that a block exceeds; null if it is kept. */
    String reason(BlockMeta block) {
        return reasons.get(block.blockId());
    }

    /** Sorts by end time; ties are broken by id, so that all passes agree. */
    public static List<BlockMeta> oldestFirst(Collection<BlockMeta> blocks) {
        return blocks.stream()
                .sorted(Comparator.comparing(BlockMeta::endTime).thenComparing(BlockMeta::blockId))
                .toList();
    }
}
