package io.tempo.core.storage.blocks;

import com.google.common.collect.Maps;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;

import java.io.IOException;
import java.time.Clock;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * This process's list of all tenants' blocks: the last poll's result, plus the blocks that this
 * process has added or removed since. Its own changes are visible at once, and are applied again to
 * a poll's result that may have missed them. Thread-safe; results are snapshots.
 */
public final class BlockList {

    private static final long META_BYTES = 340;
    private static final long REPLACED_ID_BYTES = 22;
    private static final long CHECKSUM_BYTES = 20;

    /**
     * A poll may see less than the one before: one that reads the index that another process has
     * written, after one that has listed the blocks itself.
     */
    private static final Duration REMEMBERED = Duration.ofHours(1);

    private final Clock clock;

    /** Numbers the changes. The wall clock cannot order them, since it may be set back. */
    private final AtomicLong changeCount = new AtomicLong();

    private final Map<TenantId, State> tenants = new ConcurrentHashMap<>();
    private final List<Consumer<Set<TenantId>>> removalListeners = new CopyOnWriteArrayList<>();

    /**
     * The ages of the poll results; null while nothing polls, in which case the list has only what
     * this process adds.
     */
    private volatile PollAges ages;

    private volatile Refresh refresh = (tenant, gone) -> {};

    private volatile Runnable whenOutdated = () -> {};

    /** Looks for a tenant's blocks now, if the list still has some that are gone. */
    interface Refresh {
        void refresh(TenantId tenant, Set<UUID> gone) throws IOException;
    }

    /**
     * @param damaged the problems of blocks that the last poll had to leave out
     * @param changes this process's changes since that poll, and from shortly before it
     * @param compactedPolls for each compacted block without a successor, how many polls in a row
     *     found it so
     */
    private record State(
            Snapshot snapshot, List<String> damaged, List<Change> changes, Map<UUID, Integer> compactedPolls) {
        static final State NONE =
                new State(new Snapshot(TenantBlocks.NONE, List.of()), List.of(), List.of(), Map.of());

        TenantBlocks blocks() {
            return snapshot.get();
        }

        boolean hasBlocks() {
            return !blocks().isEmpty() || !damaged.isEmpty();
        }
    }

    /**
     * Blocks with changes that are applied when the blocks are next read. Applying visits all blocks,
     * and retention can expire or restore thousands of them one by one.
     */
    private static final class Snapshot {
        private TenantBlocks blocks;
        private List<Change> pending;

        Snapshot(TenantBlocks blocks, List<Change> pending) {
            this.blocks = blocks;
            this.pending = pending;
        }

        synchronized TenantBlocks get() {
            blocks = apply(blocks, pending);
            pending = List.of();
            return blocks;
        }

        synchronized Snapshot with(Change change) {
            List<Change> all = new ArrayList<>(pending);
            all.add(change);
            return new Snapshot(blocks, all);
        }
    }

    /**
     * @param time only decides how long a change is remembered after a poll has seen it
     */
    private record Change(
            long number,
            Instant time,
            List<BlockMeta> added,
            Set<UUID> removed,
            List<CompactedBlock> compacted,
            Set<UUID> compactedRemoved) {

        /** Returns this change without the added blocks that a later poll no longer found. */
        Change confirmedBy(TenantBlocks polled) {
            List<BlockMeta> live =
                    added.stream().filter(meta -> polled.isLive(meta.blockId())).toList();
            return new Change(number, time, live, removed, compacted, compactedRemoved);
        }
    }

    public BlockList(Clock clock) {
        this.clock = clock;
    }

    /** Tenants that have blocks. */
    public Set<TenantId> tenants() {
        Set<TenantId> having = new HashSet<>();
        tenants.forEach(
                (tenant, state) -> {
                    if (state.hasBlocks()) {
                        having.add(tenant);
                    }
                });
        return having;
    }

    /** Tenants that have blocks, or had some a while ago. */
    Set<TenantId> polledTenants() {
        return Set.copyOf(tenants.keySet());
    }

    /** The blocks of a tenant. */
    public TenantBlocks blocks(TenantId tenant) {
        return tenants.getOrDefault(tenant, State.NONE).blocks();
    }

    /** Heap bytes of the list, roughly; visits every live block. */
    public long memoryBytes() {
        long bytes = 0;
        for (State state : tenants.values()) {
            bytes += META_BYTES * state.blocks().compacted().size();
            for (BlockMeta meta : state.blocks().live()) {
                bytes += META_BYTES + REPLACED_ID_BYTES * meta.replaces().size();
                bytes += CHECKSUM_BYTES * meta.bloomChecksums().size();
            }
        }
        return bytes;
    }

    /** The blocks of a tenant, and what may be missing among them. */
    public KnownBlocks known(TenantId tenant) {
        // Before the blocks, which are at least as new then.
        PollAges current = ages;
        State state = tenants.getOrDefault(tenant, State.NONE);
        List<String> missing = new ArrayList<>(state.damaged);
        for (TenantBlocks.Overlap both : state.blocks().overlaps()) {
            missing.add(
                    "the spans of block %s count twice until blocks %s and %s are compacted"
                            .formatted(both.input(), both.first().blockId(), both.second().blockId()));
        }
        if (current != null) {
            Optional<String> outdated = current.missing(tenant, clock.instant());
            if (outdated.isPresent()) {
                missing.add(outdated.get());
                whenOutdated.run();
            }
        }
        Set<UUID> longCompacted = Maps.filterValues(state.compactedPolls, polls -> polls > 2).keySet();
        return new KnownBlocks(state.blocks(), missing, longCompacted);
    }

    /** Sets the source of the poll results' ages. */
    void aged(PollAges now) {
        ages = now;
        Set<TenantId> outdated = new HashSet<>(tenants.keySet());
        outdated.removeIf(this::isCurrent);
        if (!outdated.isEmpty()) {
            removalListeners.forEach(listener -> listener.accept(outdated));
        }
    }

    /** Whether a tenant's list is new enough to be relied on; if not, its blocks may be deleted. */
    public boolean isCurrent(TenantId tenant) {
        PollAges current = ages;
        return current == null || current.missing(tenant, clock.instant()).isEmpty();
    }

    /** Sets an action for each time that the list is found to be too old; it must not block. */
    void whenOutdated(Runnable action) {
        whenOutdated = action;
    }

    /** Sets the poller that refreshes this list on demand. */
    void refreshedBy(Refresh who) {
        refresh = who;
    }

    /**
     * Brings a tenant's list up to date, if it still has blocks that somebody could not read since
     * they were deleted. Blocks that it has afterwards are there, and lack objects.
     *
     * @throws IOException if the store cannot be asked; the list stays as it is
     */
    public void refresh(TenantId tenant, Set<UUID> gone) throws IOException {
        refresh.refresh(tenant, gone);
    }

    /** Adds a block that this process has written. */
    public void add(TenantId tenant, BlockMeta block) {
        update(tenant, List.of(block), Set.of(), List.of(), Set.of());
    }

    /**
     * Blocks were written, and others became something else.
     *
     * @param added new live blocks; not added if they are also in one of the other collections
     * @param removed blocks that are live no more
     * @param compacted blocks that are now marked as compacted
     * @param compactedRemoved compacted blocks that were deleted
     */
    public void update(
            TenantId tenant,
            Collection<BlockMeta> added,
            Collection<UUID> removed,
            Collection<CompactedBlock> compacted,
            Collection<UUID> compactedRemoved) {
        change(
                tenant,
                (t, state) -> {
                    Change change =
                            new Change(
                                    changeCount.incrementAndGet(),
                                    clock.instant(),
                                    List.copyOf(added),
                                    Set.copyOf(removed),
                                    List.copyOf(compacted),
                                    Set.copyOf(compactedRemoved));
                    State before = state == null ? State.NONE : state;
                    List<Change> changes = new ArrayList<>(before.changes);
                    changes.add(change);
                    return new State(
                            before.snapshot.with(change), before.damaged, List.copyOf(changes),
                            before.compactedPolls);
                });
    }

    /** How many changes this process has made so far; a listing that begins now sees them all. */
    long changeCount() {
        return changeCount.get();
    }

    /**
     * Applies the result of a poll.
     *
     * @param damaged one message for each block that is missing from the result
     * @param seenChanges the {@link #changeCount} up to which the result has seen the own changes;
     *     later ones are applied to it
     */
    void polled(TenantId tenant, TenantBlocks result, List<String> damaged, long seenChanges) {
        Instant time = clock.instant();
        change(
                tenant,
                (t, state) -> {
                    List<Change> remembered = new ArrayList<>();
                    List<Change> since = new ArrayList<>();
                    for (Change change : state == null ? List.<Change>of() : state.changes) {
                        if (change.number > seenChanges) {
                            remembered.add(change);
                            since.add(change);
                        } else if (Duration.between(change.time, time).abs().compareTo(REMEMBERED)
                                <= 0) {
                            remembered.add(change.confirmedBy(result));
                        }
                    }
                    State now =
                            new State(
                                    new Snapshot(result, since), damaged, List.copyOf(remembered),
                                    countCompacted(result, state == null ? Map.of() : state.compactedPolls));
                    return now.hasBlocks() || !remembered.isEmpty() ? now : null;
                });
    }

    private static Map<UUID, Integer> countCompacted(TenantBlocks polled, Map<UUID, Integer> before) {
        return polled.compacted().stream()
                .map(block -> block.meta().blockId())
                .filter(id -> !polled.isReplaced(id))
                .distinct()
                .collect(Collectors.toUnmodifiableMap(id -> id, id -> before.getOrDefault(id, 0) + 1));
    }

    /**
     * Registers a listener for tenants whose blocks are no longer live. It is called before that
     * change returns, and after each poll for tenants whose list is not {@linkplain #isCurrent
     * current}.
     */
    public void onRemoval(Consumer<Set<TenantId>> listener) {
        removalListeners.add(listener);
    }

    private void change(TenantId tenant, BiFunction<TenantId, State, State> change) {
        AtomicReference<State> before = new AtomicReference<>();
        State after =
                tenants.compute(
                        tenant,
                        (t, state) -> {
                            before.set(state);
                            return change.apply(t, state);
                        });
        if (before.get() == null || removalListeners.isEmpty()) {
            return;
        }
        TenantBlocks now = after == null ? TenantBlocks.NONE : after.blocks();
        if (!before.get().blocks().live().stream().allMatch(meta -> now.isLive(meta.blockId()))) {
            removalListeners.forEach(listener -> listener.accept(Set.of(tenant)));
        }
    }

    private static TenantBlocks apply(TenantBlocks base, List<Change> changes) {
        if (changes.isEmpty()) {
            return base;
        }
        Map<UUID, BlockMeta> live = new LinkedHashMap<>();
        for (BlockMeta meta : base.live()) {
            live.put(meta.blockId(), meta);
        }
        for (BlockMeta meta : base.unmarked()) {
            live.put(meta.blockId(), meta);
        }
        Map<UUID, CompactedBlock> compacted = new LinkedHashMap<>();
        for (CompactedBlock block : base.compacted()) {
            compacted.put(block.meta().blockId(), block);
        }
        for (Change change : changes) {
            Set<UUID> gone = new HashSet<>(change.removed);
            gone.addAll(change.compactedRemoved);
            for (CompactedBlock block : change.compacted) {
                gone.add(block.meta().blockId());
                compacted.put(block.meta().blockId(), block);
            }
            for (BlockMeta meta : change.added) {
                live.put(meta.blockId(), meta);
            }
            live.keySet().removeAll(gone);
            compacted.keySet().removeAll(change.compactedRemoved);
        }
        return new TenantBlocks(live.values(), compacted.values());
    }
}
