package io.tempo.backend.scheduler.redaction;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.FoundTraces;
import io.tempo.backend.job.TraceList;
import io.tempo.backend.job.TraceSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.Redaction.Search;
import io.tempo.backend.scheduler.index.IndexScheduler;
import io.tempo.backend.scheduler.redaction.LocalRedactions.Report;
import io.tempo.backend.scheduler.retention.BlockDeleter;
import io.tempo.backend.scheduler.retention.ExpiredBlocks;
import io.tempo.backend.scheduler.state.BlockFailure;
import io.tempo.backend.scheduler.state.BlockListRefresh;
import io.tempo.backend.scheduler.state.JobLock;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.storage.pins.Pin;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Carries out one redaction. Each step is reported only after it was verified:
 *
 * <ol>
 *   <li>the spans that were recent at the time of the request are in stored blocks;
 *   <li>a query or a time range is evaluated on whole traces, in blocks and in pins, and the ids of
 *       the matching traces are stored;
 *   <li>all live and expired blocks are without the traces, and their pins are deleted;
 *   <li>all processes know the new blocks: the state is {@code deleting};
 *   <li>no block, index or day file has the traces: the state is {@code done}.
 * </ol>
 *
 * <p>Step 5 also waits for as long as live-stores normally keep a block, because their reports of
 * dropped spans can be incomplete. A live-store in a new consumer group reads old records again.
 *
 * <p>The set of clean blocks is not stored, so a new lease holder examines all blocks again. With
 * {@code keepLaterSpans}, it examines only the blocks that existed before step 4, which the object
 * {@code <tenant>/<id>/earlier-blocks} lists. {@link #advance} is for one thread; the other methods
 * are thread-safe.
 */
public final class RedactionRun {

    private static final Logger LOG = LoggerFactory.getLogger(RedactionRun.class);

    private final Parts parts;
    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final UUID id;
    private final TenantId tenant;
    private final TraceSelector traces;

    /** Blocks that the current step is done with: searched, counted, or without the traces. */
    private final Set<UUID> clean = ConcurrentHashMap.newKeySet();

    /** Stays empty and incomplete unless the redaction has {@code keepLaterSpans}. */
    private final EarlierBlocks earlier;

    /** Whether the block list was refreshed after all recent spans were stored. */
    private volatile boolean settled;

    private long settledAt;

    private final RedactedPins pins;
    private boolean hasSearchedPins;

    /** Why the last search of pins is incomplete. */
    private List<String> unreadablePins = List.of();

    /** Null until the recent spans are marked. */
    private AwaitedLiveStores liveStores;

    private boolean hasCountedLiveStores;

    /** The {@link Redaction#rewritten} that the next two fields belong to. */
    private Instant round;

    private long roundBegan;
    private RedactionLeftovers leftovers;

    /**
     * The collaborators that all runs share.
     *
     * @param jobLock held while jobs begin and end
     */
    public record Parts(
            SchedulerStateStore stateStore,
            SchedulerContext context,
            ExpiredBlocks expired,
            BlockDeleter deleter,
            IndexScheduler indexes,
            LocalRedactions local,
            OtherProcesses others,
            BlockListRefresh refresh,
            JobLock jobLock) {}

    RedactionRun(Parts parts, Redaction redaction, TraceSelector traces) throws IOException {
        this.parts = parts;
        this.stateStore = parts.stateStore();
        this.context = parts.context();
        this.id = redaction.id();
        this.tenant = redaction.tenant();
        this.traces = traces;
        this.pins = new RedactedPins(context.store(), tenant, traces);
        this.earlier = new EarlierBlocks(context.store().objects(), redaction);
        if (traces.keepLaterSpans()) {
            earlier.load();
            if (redaction.hidden() != null && !earlier.isComplete()) {
                // The set is damaged, or version 0.10 stored none. It took all live blocks for
                // clean.
                TenantBlocks blocks = context.blocks().blocks(tenant);
                earlier.addAll(
                        blocks,
                        blocks.live().stream().map(BlockMeta::blockId).collect(Collectors.toSet()));
                earlier.store();
            }
        }
    }

    /** A block has replaced others; it is clean if all of them were. */
    void replaced(Collection<UUID> inputs, UUID output) {
        if (clean.containsAll(inputs)) {
            clean.add(output);
        } else if (!clean.contains(output)) {
            earlier.merged(inputs.stream().filter(id -> !clean.contains(id)).toList(), output);
        }
    }

    Set<UUID> clean() {
        return clean;
    }

    boolean isSearching(Redaction redaction) {
        return traces.needsSearch() && redaction.search() == Search.OPEN;
    }

    /** The next block that needs a job; empty if there is none for now. */
    Optional<BlockMeta> nextBlock(Redaction redaction, Set<UUID> excluded) throws IOException {
        // Queries are about whole traces, and counts must be complete.
        if (redaction.erased() || (!settled && (isSearching(redaction) || redaction.dryRun()))) {
            return Optional.empty();
        }
        return unexamined(context.blocks().blocks(tenant)).stream()
                .filter(b -> !excluded.contains(b.blockId()) && !earlier.isLater(b.blockId()))
                .findFirst();
    }

    /** The job that a block needs in the current step. */
    BlockJob.Operation operation(Redaction redaction, BlockMeta block) throws IOException {
        if (isSearching(redaction)) {
            List<BlockMeta> all =
                    traces.needsWholeTraces()
                            ? parts.expired().withLive(tenant, context.blocks().blocks(tenant))
                            : List.of();
            return new BlockJob.Search(traces, BlockJob.others(List.of(block), all));
        }
        if (traces.needsSearch()) {
            return new BlockJob.Drop(new FoundTraces(redaction.lists()));
        }
        return redaction.dryRun() ? new BlockJob.Count(traces) : new BlockJob.Drop(traces);
    }

    private List<BlockMeta> unexamined(TenantBlocks blocks) throws IOException {
        return parts.expired().withLive(tenant, blocks).stream()
                .filter(block -> !clean.contains(block.blockId()))
                .toList();
    }

    /**
     * Takes the next step that needs no worker.
     *
     * @return the obstacle, for operators; empty while the redaction makes progress
     */
    Optional<String> advance(Redaction redaction) throws IOException {
        if (earlier.isComplete()) {
            earlier.store(); // a merge may have added a block
        }
        Report own = parts.local().advance(redaction);
        watchLiveStores(redaction);
        Optional<String> obstacle = settle(redaction, own);
        skipUnaffected(redaction);
        if (obstacle.isPresent()) {
            return obstacle;
        }
        if (!hasSearchedPins && (isSearching(redaction) || redaction.dryRun())) {
            searchPins(redaction);
            return Optional.empty();
        }
        if (!unreadablePins.isEmpty() && redaction.search() == Search.INCOMPLETE) {
            unreadablePins = pins.search().unreadable();
        }
        KnownBlocks known;
        boolean examined;
        synchronized (parts.jobLock()) {
            // One snapshot: a block that goes missing or returns is either listed or missing in it.
            known = context.blocks().known(tenant);
            examined = isExamined(redaction, known);
        }
        if (!known.missing().isEmpty()) {
            // Other processes may know the missing blocks, and find the traces there.
            return Optional.of(Redaction.BLOCKED + describe(known.missing()));
        }
        if (examined && !unreadablePins.isEmpty()) {
            return Optional.of(Redaction.BLOCKED + unreadablePins.getFirst());
        }
        if (examined) {
            noteEarlierBlocks();
        }
        if (context.recent().isMonolithic() && (examined || redaction.rewritten() != null)) {
            deleteBlocksWithoutSuccessor();
        }
        if (!examined) {
            // Blocks of new spans are examined all the time; that does not change the obstacle.
            String before = redaction.rewritten() == null ? null : redaction.waitingFor();
            return failures(unexamined(known.blocks())).stream()
                    .findFirst()
                    .map(failure ->
                            "%sa job on block %s failed, will retry: %s"
                                    .formatted(
                                            Redaction.BLOCKED, failure.block(), failure.reason()))
                    .or(() -> Optional.ofNullable(before));
        }
        return redaction.hidden() == null || redaction.rewritten() == null
                ? hide(redaction)
                : erase(redaction, own);
    }

    /** Adds the matching pinned traces to those found in blocks, so that both lose them all. */
    private void searchPins(Redaction redaction) throws IOException {
        RedactedPins.Found found = pins.search();
        if (redaction.dryRun()) {
            if (!found.unreadable().isEmpty()) {
                warn(redaction, found.unreadable().getFirst());
            }
            change(r -> r.withFound(found.traces().size()));
        } else if (!found.traces().isEmpty()) {
            UUID list = UUID.randomUUID();
            TraceList.write(context.store().objects(), tenant, list, found.traces());
            change(r -> r.withList(list));
        }
        unreadablePins = found.unreadable();
        hasSearchedPins = true;
    }

    /** If there were such pins, the state is {@code rewriting} again. */
    private void deletePins(Redaction redaction, Predicate<Pin> which) throws IOException {
        stateStore.check();
        int found = pins.delete(redaction, which);
        if (found > 0) {
            change(r -> r.withFound(found));
        }
    }

    private void watchLiveStores(Redaction redaction) {
        Optional<String> mark = parts.local().mark(redaction);
        if (mark.isPresent() && !redaction.dryRun()) {
            if (liveStores == null) {
                liveStores =
                        new AwaitedLiveStores(
                                context.recent().holders(mark.get()), context.clocks());
            }
            liveStores.look();
        }
    }

    static String describe(List<String> missing) {
        String more = missing.size() > 1 ? " (and %d more)".formatted(missing.size() - 1) : "";
        return "the block list is incomplete: " + Collections.min(missing) + more;
    }

    private Optional<String> settle(Redaction redaction, Report own) throws IOException {
        Optional<String> obstacle =
                parts.others().await(redaction, Report::stored, "flushed its recent spans");
        if (!own.stored()) {
            String detail = own.obstacle() == null ? "" : ": " + own.obstacle();
            obstacle = Optional.of("recent spans are not in blocks yet" + detail);
        }
        if (obstacle.isPresent()) {
            settled = false;
        } else if (!settled) {
            parts.refresh().run();
            settledAt = context.clocks().nanos();
            settled = true;
        }
        return obstacle;
    }

    /** Blocks that cannot have the traces, by their times and bloom filters, need no job. */
    private void skipUnaffected(Redaction redaction) throws IOException {
        for (BlockMeta block : unexamined(context.blocks().blocks(tenant))) {
            if (earlier.isLater(block.blockId()) || !mayHave(block, redaction)) {
                clean.add(block.blockId());
            }
        }
    }

    /** Called while all live blocks are clean, and before replaced ones may be deleted. */
    private void noteEarlierBlocks() {
        if (traces.keepLaterSpans() && !earlier.isComplete()) {
            earlier.addAll(context.blocks().blocks(tenant), clean);
        }
    }

    private boolean mayHave(BlockMeta block, Redaction redaction) {
        if (isSearching(redaction)
                ? !traces.isNear(block)
                : traces.needsSearch() && redaction.lists().isEmpty()) {
            return false;
        }
        if (traces.query() != null) {
            return true;
        }
        try {
            for (TraceId trace : traces.traceIds()) {
                if (context.store().mayContain(block, trace)) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            return true; // a job reads the block without its bloom filter
        }
    }

    /**
     * Whether all blocks are without the traces. Ends a search or a count that is complete. The
     * caller holds the job lock.
     */
    private boolean isExamined(Redaction redaction, KnownBlocks known) throws IOException {
        List<BlockMeta> left = unexamined(known.blocks());
        List<BlockFailure> skipped = redaction.dryRun() ? failures(left) : List.of();
        // A job that has ended since the redaction was read may have found more.
        if (left.size() > skipped.size()
                || stateStore.state().hasWorkOf(id)
                || !stateStore.state().redactions().contains(redaction)) {
            return false;
        }
        List<String> missing = known.missing();
        boolean isComplete = missing.isEmpty() && unreadablePins.isEmpty();
        if (redaction.dryRun()) {
            if (!skipped.isEmpty()) {
                warn(
                        redaction,
                        "%d of the blocks could not be counted, such as %s: %s"
                                .formatted(
                                        skipped.size(),
                                        skipped.getFirst().block(),
                                        skipped.getFirst().reason()));
            }
            change(r -> (missing.isEmpty() ? r : r.withWarning(describe(missing))).asErased());
        } else if (isSearching(redaction)) {
            continueWith(isComplete ? Search.COMPLETE : Search.INCOMPLETE);
        } else if (redaction.search() == Search.INCOMPLETE && isComplete) {
            hasSearchedPins = false;
            continueWith(Search.OPEN);
        } else {
            return true;
        }
        return false;
    }

    private void continueWith(Search step) throws IOException {
        clean.clear();
        change(r -> r.withSearch(step));
    }

    /** The failures of those blocks that are excluded from jobs for now. */
    private List<BlockFailure> failures(List<BlockMeta> blocks) {
        return blocks.stream()
                .flatMap(block -> stateStore.state().failure(block.blockId()).stream())
                .filter(failure -> failure.setsAside(context.clocks().now()))
                .toList();
    }

    private Optional<String> hide(Redaction redaction) throws IOException {
        boolean immediate = context.recent().isMonolithic();
        if (redaction.rewritten() == null) {
            // First, or other processes could cache a day file again after their last poll.
            Optional<String> obstacle = parts.indexes().erase(tenant, clean);
            if (obstacle.isPresent()) {
                return obstacle;
            }
            deletePins(redaction, _ -> true);
            parts.local().addLaterCopies(redaction);
            parts.refresh().run(); // writes the tenant index that other processes read
            change(r -> r.rewrittenAt(context.clocks().now()));
            return Optional.empty();
        }
        beginRound(redaction);
        Duration wait = context.settings().listPropagation();
        if (!immediate && redaction.found() > 0 && !context.clocks().hasPassed(wait, roundBegan)) {
            return Optional.of(
                    "other processes learn of the new blocks within %s (4 times storage.trace.blocklist_poll)"
                            .formatted(GoDuration.format(wait)));
        }
        Optional<String> obstacle =
                parts.others()
                        .await(
                                redaction,
                                report -> round.equals(report.refreshed()),
                                "refreshed its block list");
        if (obstacle.isEmpty()) {
            if (context.recent().hasReplicas()) {
                // A replica may have joined and flushed during the last refresh.
                parts.refresh().run();
            }
            if (traces.keepLaterSpans()) {
                earlier.store();
            }
            change(r -> round.equals(r.rewritten()) ? r.hiddenAt(context.clocks().now()) : r);
            LOG.info("redaction {}: queries no longer find the traces", id);
        }
        return obstacle;
    }

    /**
     * Lookups by trace id read such blocks for a while, in case their successor is not listed. A
     * replaced block becomes one of them later if its successor expires or is merged.
     */
    private void deleteBlocksWithoutSuccessor() throws IOException {
        TenantBlocks listed = context.blocks().blocks(tenant);
        List<CompactedBlock> blocks = new ArrayList<>(parts.deleter().obsolete(tenant));
        blocks.removeIf(block -> listed.isReplaced(block.meta().blockId()));
        blocks.removeIf(block -> clean.contains(block.meta().blockId()));
        parts.deleter().delete(tenant, blocks);
    }

    private void beginRound(Redaction redaction) {
        if (!redaction.rewritten().equals(round)) {
            round = redaction.rewritten();
            roundBegan = context.clocks().nanos();
            leftovers = null;
        }
    }

    private Optional<String> erase(Redaction redaction, Report own) throws IOException {
        beginRound(redaction);
        if (leftovers == null) {
            leftovers = new RedactionLeftovers(context, parts.deleter(), tenant);
        }
        Optional<String> inLiveStores = awaitLiveStores(redaction);
        if (inLiveStores.isPresent()) {
            return inLiveStores;
        }
        Optional<String> inStore = leftovers.delete(clean);
        Optional<String> elsewhere =
                parts.others().await(redaction, Report::purged, "deleted its own copies");
        Optional<String> obstacle =
                Optional.ofNullable(own.obstacle()).or(() -> elsewhere).or(() -> inStore);
        if (obstacle.isEmpty() && own.purged()) {
            obstacle = parts.indexes().erase(tenant, clean);
        }
        if (obstacle.isEmpty() && own.purged()) {
            // A process that crashed while it was pinning may have left spans since.
            deletePins(redaction, pin -> !traces.keepLaterSpans() || !pin.isCommitted());
            change(r -> round.equals(r.rewritten()) ? r.asErased() : r);
        }
        return obstacle;
    }

    private Optional<String> awaitLiveStores(Redaction redaction) throws IOException {
        // The fixed wait covers live-stores that start now, and read recent records again.
        Duration wait = context.liveStoreCopies();
        boolean hasWaited = context.clocks().hasPassed(wait, settledAt);
        Optional<String> obstacle = liveStores.obstacle(hasWaited);
        if (obstacle.isPresent()) {
            return obstacle;
        }
        if (!hasWaited) {
            return Optional.of(
                    "live-stores delete their copies within %s, mostly live_store.complete_block_timeout"
                            .formatted(GoDuration.format(wait)));
        }
        for (String name : liveStores.lost()) {
            warn(
                    redaction,
                    "live-store %s did not answer, so its disk was not covered; it deletes its copies when it runs again"
                            .formatted(name));
        }
        if (!hasCountedLiveStores
                && liveStores.lost().isEmpty()
                && context.recent().lacksLiveStores()) {
            warn(
                    redaction,
                    "no live-store was found, so none has confirmed that its copies are deleted. If"
                        + " any are running, grant the backend-scheduler DESCRIBE on their consumer"
                        + " groups");
        }
        hasCountedLiveStores = true;
        return Optional.empty();
    }

    private void warn(Redaction redaction, String warning) throws IOException {
        if (redaction.warning() == null || !redaction.warning().contains(warning)) {
            change(r -> r.withWarning(warning));
            LOG.warn("redaction {}: {}", id, warning);
        }
    }

    private void change(UnaryOperator<Redaction> change) throws IOException {
        stateStore.change(state -> state.with(id, change));
    }
}
