package io.tempo.backend.scheduler;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.scheduler.retention.RetentionHolds;
import io.tempo.backend.scheduler.state.BlockExpiry;
import io.tempo.backend.scheduler.state.Clocks;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerState;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The planned merges of all tenants. The plan is renewed once all merges were handed out and the
 * blocks have changed.
 *
 * <p>Blocks of received data join the plan only every few minutes. A process that makes a block
 * every half minute would otherwise merge them in pairs, and write each span twice as often. With
 * tiered limits they also join as soon as they fill a merge. Not thread-safe.
 */
final class MergeQueue {

    private final SchedulerContext context;
    private final RetentionHolds holds;
    private final Deque<Merge> waiting = new ArrayDeque<>();

    /** Blocks of received data that may be merged. */
    private final Set<UUID> takenIn = new HashSet<>();

    /**
     * Blocks with a large fragment of an oversized trace, which are merged no further. Not stored:
     * the workers of a new lease holder find them again without writing anything.
     */
    private final Set<UUID> keptApart = new HashSet<>();

    private long takenInAt;
    private long plannedAt;
    private long countedAt;
    private boolean begun;
    private boolean hasManyBlocks;
    private volatile boolean changed;

    private final PartlyExpiredBlocks partlyExpired = new PartlyExpiredBlocks();
    private final DeduplicationPlanner deduplication;

    /**
     * Blocks of a tenant to be merged, or one that is to be rewritten.
     *
     * @param expired traces to drop; null if all stay
     * @param dropsDuplicates whether the only input loses the spans that its originals have too
     */
    record Merge(
            TenantId tenant,
            List<BlockMeta> inputs,
            ExpiredTraces expired,
            boolean dropsDuplicates) {

        Merge(TenantId tenant, List<BlockMeta> inputs, ExpiredTraces expired) {
            this(tenant, inputs, expired, false);
        }

        /** Creates a merge that drops no traces. */
        static Merge of(TenantId tenant, List<BlockMeta> inputs) {
            return new Merge(tenant, inputs, null);
        }

        JobKind kind() {
            return inputs.size() == 1 && expired != null ? JobKind.RETENTION : JobKind.COMPACTION;
        }
    }

    /** The possible merges of a tenant. */
    private record Offer(TenantId tenant, List<Merge> merges, int blocks) {

        /** Tenants with many blocks, whose queries suffer most, come first. */
        int urgency() {
            return blocks + merges.stream().mapToInt(merge -> merge.inputs.size()).sum();
        }
    }

    MergeQueue(SchedulerContext context, RetentionHolds holds) {
        this.context = context;
        this.holds = holds;
        this.deduplication = new DeduplicationPlanner(context);
    }

    DeduplicationPlanner deduplication() {
        return deduplication;
    }

    /** The operation of a merge that begins now; empty if it cannot. */
    Optional<BlockJob.Operation> operation(Merge merge, Set<UUID> busy) {
        if (merge.dropsDuplicates) {
            return deduplication.operation(merge.tenant, merge.inputs.getFirst(), busy);
        }
        if (merge.expired == null) {
            return Optional.of(new BlockJob.Merge());
        }
        KnownBlocks known = context.blocks().known(merge.tenant);
        if (!known.missing().isEmpty()) {
            // A block that the list lacks may have the span for which a trace is kept.
            return Optional.empty();
        }
        List<BlockMeta> others = BlockJob.others(merge.inputs, known.blocks().live());
        return Optional.of(new BlockJob.Drop(merge.expired, others));
    }

    PartlyExpiredBlocks partlyExpired() {
        return partlyExpired;
    }

    /** Excludes blocks from merges; retention and redaction still rewrite them singly. */
    void keepApart(List<UUID> blocks) {
        keptApart.addAll(blocks);
    }

    /** Notes that the blocks have changed; callable from any thread. */
    void changed() {
        changed = true;
    }

    /**
     * Returns the next merge; null if there is none for now. Another job may have taken its blocks
     * since it was planned.
     */
    Merge next(SchedulerState state) {
        takeInFullMerges();
        if (waiting.isEmpty() && isDue()) {
            plan(state);
        }
        Merge next = waiting.poll();
        if (next != null) {
            context.metrics().pending(next.tenant(), next.kind(), -1);
        }
        return next;
    }

    private boolean isDue() {
        Clocks clocks = context.clocks();
        Duration interval = context.settings().receivedBlocksInterval();
        if (!begun || clocks.hasPassed(interval, takenInAt)) {
            takeIn();
            return true;
        }
        return changed && clocks.hasPassed(context.settings().minCycleInterval(), plannedAt);
    }

    private void takeInFullMerges() {
        if (context.settings().limits().tiered()
                && context.clocks().hasPassed(context.settings().minCycleInterval(), countedAt)) {
            countedAt = context.clocks().nanos();
            context.blocks().tenants().forEach(this::takeInFullMerges);
        }
    }

    private void takeInFullMerges(TenantId tenant) {
        List<UUID> received =
                context.blocks().blocks(tenant).live().stream()
                        .filter(block ->
                                block.compactionLevel() == 0 && !takenIn.contains(block.blockId()))
                        .sorted(Comparator.comparing(BlockMeta::endTime))
                        .map(BlockMeta::blockId)
                        .toList();
        int rest = received.size() % context.settings().limits().maxInputs();
        if (takenIn.addAll(received.subList(0, received.size() - rest))) {
            changed = true;
            postponeLaterTiers(tenant);
        }
    }

    /**
     * Leaves the merges of merged blocks and the removal of duplicates to the next plan, which has
     * them after those of new blocks. Each takes minutes, in which new blocks would pile up where
     * people query most.
     */
    private void postponeLaterTiers(TenantId tenant) {
        for (Iterator<Merge> merges = waiting.iterator(); merges.hasNext(); ) {
            Merge merge = merges.next();
            if (merge.tenant.equals(tenant)
                    && merge.expired == null
                    && (merge.dropsDuplicates
                            || merge.inputs.stream()
                                    .allMatch(input -> input.compactionLevel() > 0))) {
                merges.remove();
                context.metrics().pending(tenant, merge.kind(), -1);
            }
        }
    }

    private void takeIn() {
        begun = true;
        takenInAt = context.clocks().nanos();
        countedAt = takenInAt;
        takenIn.clear();
        Set<UUID> all = new HashSet<>();
        for (TenantId tenant : context.blocks().tenants()) {
            for (BlockMeta block : context.blocks().blocks(tenant).live()) {
                all.add(block.blockId());
                if (block.compactionLevel() == 0) {
                    takenIn.add(block.blockId());
                }
            }
        }
        partlyExpired.retain(all);
        keptApart.retainAll(all);
        hasManyBlocks = all.size() > context.settings().manyBlocks();
    }

    /**
     * Plans the merges, taking one of each tenant in turn, so that a large tenant does not delay
     * the others.
     */
    private void plan(SchedulerState state) {
        plannedAt = context.clocks().nanos();
        changed = false;
        Set<UUID> excluded = state.excluded(context.clocks().now());
        Set<UUID> busy = state.busy();
        List<Offer> offers = new ArrayList<>();
        for (TenantId tenant : context.blocks().tenants()) {
            offers.add(offer(tenant, excluded, busy, state.retention().since()));
        }
        offers.sort(Comparator.comparingInt(Offer::urgency).reversed());
        for (int i = 0; i < context.settings().maxJobsPerTenant(); i++) {
            int before = waiting.size();
            for (Offer offer : offers) {
                if (i < offer.merges.size()) {
                    waiting.add(offer.merges.get(i));
                    context.metrics().pending(offer.tenant, offer.merges.get(i).kind(), 1);
                }
            }
            if (waiting.size() == before) {
                return;
            }
        }
    }

    private Offer offer(
            TenantId tenant, Set<UUID> excluded, Set<UUID> busy, Instant retentionSince) {
        CompactionPolicy policy = context.policy().apply(tenant);
        List<BlockMeta> live = context.blocks().blocks(tenant).live();
        List<BlockMeta> free = new ArrayList<>();
        for (BlockMeta block : live) {
            boolean known = block.compactionLevel() > 0 || takenIn.contains(block.blockId());
            if (known && !excluded.contains(block.blockId())) {
                free.add(block);
            }
        }
        // Also without compaction: the spans count twice until then, and redactions wait.
        List<Merge> merges = mergesOfOverlaps(tenant, free);
        if (policy.disabled()) {
            return new Offer(tenant, merges, live.size());
        }
        Instant asOf = holds.trustedTime(tenant, policy);
        Set<BlockMeta> merged = new HashSet<>();
        List<BlockMeta> mergeable = mergeable(tenant, free);
        Predicate<List<BlockMeta>> isPremature =
                MergeSelector.premature(
                        live.stream().filter(block -> busy.contains(block.blockId())).toList(),
                        limits(policy));
        for (List<BlockMeta> inputs : select(live, mergeable, policy, retentionSince)) {
            merged.addAll(inputs);
            if (isPremature.test(inputs)) {
                changed = true; // a commit can end without a notice
                continue;
            }
            BlockMeta last = Collections.max(inputs, Comparator.comparing(BlockMeta::endTime));
            BlockExpiry lifetime = policy.retention().of(last, retentionSince);
            merges.add(new Merge(tenant, inputs, lifetime.expired(asOf)));
        }
        for (BlockMeta block : free) {
            BlockExpiry lifetime = policy.retention().of(block, retentionSince);
            if (!merged.contains(block) && partlyExpired.test(block, lifetime, asOf)) {
                merges.add(new Merge(tenant, List.of(block), lifetime.expired(asOf)));
            } else if (!merged.contains(block)
                    && DedicatedColumns.hasRepeatedName(block.dedicatedColumns())) {
                // Tempo misreads such a block; the rewritten one has one column for each name.
                merges.add(Merge.of(tenant, List.of(block)));
            }
        }
        for (BlockMeta block : deduplication.blocks(tenant)) {
            if (!excluded.contains(block.blockId())) {
                merges.add(new Merge(tenant, List.of(block), null, true));
            }
        }
        return new Offer(tenant, merges, live.size());
    }

    /**
     * Merges of blocks that have the same spans, whatever their sizes and times; a merge keeps each
     * span once. Takes all such blocks out of {@code free}.
     */
    private List<Merge> mergesOfOverlaps(TenantId tenant, List<BlockMeta> free) {
        List<Merge> merges = new ArrayList<>();
        List<TenantBlocks.Overlap> overlaps = context.blocks().blocks(tenant).overlaps();
        for (TenantBlocks.Overlap both : overlaps) {
            List<BlockMeta> inputs = List.of(both.first(), both.second());
            if (free.containsAll(inputs)
                    && inputs.stream().map(BlockMeta::blockId).noneMatch(keptApart::contains)) {
                merges.add(Merge.of(tenant, inputs));
                free.removeAll(inputs);
            }
        }
        overlaps.forEach(both -> free.removeAll(List.of(both.first(), both.second())));
        return merges;
    }

    /** Blocks that may share spans are merged only after the duplicates are removed. */
    private List<BlockMeta> mergeable(TenantId tenant, List<BlockMeta> blocks) {
        Set<UUID> apart = new HashSet<>(keptApart);
        for (PossiblyDuplicateBlock candidate :
                context.blocks().blocks(tenant).possibleDuplicates()) {
            candidate.blocks().forEach(block -> apart.add(block.blockId()));
        }
        return blocks.stream().filter(block -> !apart.contains(block.blockId())).toList();
    }

    /** The blocks of a tenant that would be merged now if all had joined the plan. */
    List<UUID> mergeable(TenantId tenant, SchedulerState state) {
        CompactionPolicy policy = context.policy().apply(tenant);
        if (policy.disabled()) {
            return List.of();
        }
        Set<UUID> excluded = state.excluded(context.clocks().now());
        List<BlockMeta> live = context.blocks().blocks(tenant).live();
        List<BlockMeta> free =
                mergeable(tenant, live).stream()
                        .filter(b -> !excluded.contains(b.blockId()))
                        .toList();
        return select(live, free, policy, state.retention().since()).stream()
                .flatMap(List::stream)
                .map(BlockMeta::blockId)
                .toList();
    }

    /** Returns a tenant's {@link MergeSelector#unmergedAge}; may be called from any thread. */
    Duration unmergedAge(TenantId tenant) {
        CompactionPolicy policy = context.policy().apply(tenant);
        List<BlockMeta> live = context.blocks().blocks(tenant).live();
        return policy.disabled()
                ? Duration.ZERO
                : MergeSelector.unmergedAge(live, limits(policy), context.clocks().now());
    }

    private MergeLimits limits(CompactionPolicy policy) {
        MergeLimits limits = context.settings().limits();
        return policy.window().isZero() ? limits : limits.withWindow(policy.window());
    }

    /** Selects merges of those of a tenant's live blocks that are free. */
    private List<List<BlockMeta>> select(
            List<BlockMeta> live, List<BlockMeta> free, CompactionPolicy policy, Instant since) {
        MergeLimits limits = limits(policy);
        Instant now = context.clocks().now();
        List<List<BlockMeta>> merges = new ArrayList<>();
        List<BlockMeta> large = free;
        if (hasManyBlocks) {
            WideCompactionWindows windows = WideCompactionWindows.of(limits, policy.retention());
            List<BlockMeta> small = free.stream().filter(windows::isSmall).toList();
            large = free.stream().filter(block -> !windows.isSmall(block)).toList();
            merges.addAll(MergeSelector.selectSmall(small, limits, windows, since, now));
        }
        CompactionRanges ranges = CompactionRanges.of(live, limits);
        merges.addAll(MergeSelector.select(large, limits, ranges, since, now));
        Set<UUID> freeIds = free.stream().map(BlockMeta::blockId).collect(Collectors.toSet());
        List<BlockMeta> changing = new ArrayList<>(live);
        changing.removeIf(block -> freeIds.contains(block.blockId()));
        merges.forEach(changing::addAll);
        merges.addAll(MergeSelector.selectLeftovers(large, changing, limits, ranges, since, now));
        return merges;
    }
}
