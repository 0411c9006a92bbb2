package io.tempo.backend.scheduler.redaction;

import com.google.common.collect.Comparators;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.FoundTraces;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.job.TraceIdListFile;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.Redaction.Search;
import io.tempo.backend.redaction.RedactionSelectorStore;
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

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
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
 * <p>A damaged block or pin holds up steps 4 and 5. Steps 2 and 3 go on without it, and are
 * repeated when it is repaired or gone.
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

    /** How many distinct found traces a dry run can count, in a third of the heap. */
    private static final long MAX_DISTINCT_TRACES = Runtime.getRuntime().maxMemory() / 256;

    private final Parts parts;
    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final UUID id;
    private final TenantId tenant;
    private final RedactionSelector traces;

    /** Blocks that the current step is done with: searched, or without the traces. */
    private final Set<UUID> clean = ConcurrentHashMap.newKeySet();

    /** Blocks that the search could not read. Their jobs remain searches in the later steps. */
    private final Set<UUID> unsearched = ConcurrentHashMap.newKeySet();

    /** How many blocks and pins the last search has left out. */
    private int gaps;

    /** Stays empty and incomplete unless the redaction has {@code keepLaterSpans}. */
    private final PreRedactionBlocks earlier;

    /** Whether the block list was refreshed after all recent spans were stored. */
    private volatile boolean settled;

    private long settledAt;

    private final RedactedPins pins;
    private boolean hasSearchedPins;

    /** Whether the pins of the traces found so far were deleted while the redaction is blocked. */
    private boolean hasDeletedPins;

    /** Why the last search of pins is incomplete. */
    private List<String> unreadablePins = List.of();

    /** The live-stores to wait for; null until the recent spans are marked. */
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
            OtherProcessReports others,
            BlockListRefresh refresh,
            JobLock jobLock) {}

    RedactionRun(Parts parts, Redaction redaction, RedactionSelector traces) throws IOException {
        this.parts = parts;
        this.stateStore = parts.stateStore();
        this.context = parts.context();
        this.id = redaction.id();
        this.tenant = redaction.tenant();
        this.traces = traces;
        this.pins = new RedactedPins(context.store(), tenant, traces);
        this.earlier = new PreRedactionBlocks(context.store().objects(), redaction);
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

    /**
     * Records that a block has replaced others. It is free of redacted traces if all of them were.
     */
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

    Set<UUID> unsearched() {
        return unsearched;
    }

    private boolean isSearching(Redaction redaction) {
        return (traces.needsSearch() || redaction.dryRun()) && redaction.search() == Search.OPEN;
    }

    /** The next block that needs a job; empty if there is none for now. */
    Optional<BlockMeta> nextBlock(Redaction redaction, Set<UUID> excluded) throws IOException {
        // Queries are about whole traces, and counts must be complete.
        if (redaction.erased() || (!settled && isSearching(redaction))) {
            return Optional.empty();
        }
        // Without its meta, nothing tells which traces have further spans in a missing block.
        if (!context.blocks().known(tenant).missing().isEmpty()
                && (isSearching(redaction) || !unsearched.isEmpty())
                && !redaction.dryRun()
                && traces.relatesSpans()) {
            return Optional.empty();
        }
        return unexamined(context.blocks().blocks(tenant)).stream()
                .filter(b -> !excluded.contains(b.blockId()) && !earlier.isLater(b.blockId()))
                .findFirst();
    }

    /** The job that a block needs in the current step. */
    BlockJob.Operation operation(Redaction redaction, BlockMeta block) throws IOException {
        if (isSearching(redaction) || unsearched.contains(block.blockId())) {
            RedactionSelector selector = selectorFor(block, redaction);
            List<BlockMeta> all =
                    selector.needsWholeTraces()
                            ? parts.expired().withLive(tenant, context.blocks().blocks(tenant))
                            : List.of();
            return new BlockJob.Search(selector, BlockJob.others(List.of(block), all));
        }
        return new BlockJob.Drop(
                traces.needsSearch() ? new FoundTraces(redaction.lists()) : traces);
    }

    /** Older blocks keep the plain selector, since a sender's clock may date a trace later. */
    private RedactionSelector selectorFor(BlockMeta block, Redaction redaction) {
        Instant until = redaction.searchedUntil();
        return until != null && block.endTime().isAfter(until) ? traces.until(until) : traces;
    }

    private List<BlockMeta> unexamined(TenantBlocks blocks) throws IOException {
        return parts.expired().withLive(tenant, blocks).stream()
                .filter(block -> !clean.contains(block.blockId()))
                .toList();
    }

    /**
     * Performs the next step that needs no worker.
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
        if (!hasSearchedPins && isSearching(redaction)) {
            searchPins(redaction);
            return Optional.empty();
        }
        if (!unreadablePins.isEmpty() && redaction.search() == Search.INCOMPLETE) {
            unreadablePins = pins.search(redaction).unreadable();
        }
        KnownBlocks known;
        List<BlockFailure> failed;
        boolean examined;
        synchronized (parts.jobLock()) {
            // One snapshot: a block that goes missing or returns is either listed or missing in it.
            known = context.blocks().known(tenant);
            List<BlockMeta> left = unexamined(known.blocks());
            failed = failures(left);
            // A job that has ended since the redaction was read may have found more.
            examined =
                    left.size() == failed.size()
                            && !stateStore.state().hasWorkOf(id)
                            && stateStore.state().redactions().contains(redaction)
                            && (redaction.dryRun() || !changeStep(redaction, known, failed));
        }
        if (examined && redaction.dryRun()) {
            finishCount(redaction, known, failed);
            return Optional.empty();
        }
        Optional<String> damage = damage(known, failed, examined);
        if (examined && damage.isPresent() && !hasDeletedPins && redaction.rewritten() == null) {
            deletePins(redaction, false);
            hasDeletedPins = true;
        }
        // Other processes may know the missing blocks, and find the traces there.
        if (known.missing().isEmpty()) {
            if (examined) {
                noteEarlierBlocks();
            }
            if (context.recent().isMonolithic() && (examined || redaction.rewritten() != null)) {
                deleteBlocksWithoutSuccessor();
            }
        }
        if (damage.isPresent()) {
            return Optional.of(Redaction.BLOCKED + damage.get());
        }
        if (!examined) {
            // Blocks of new spans are examined all the time; that does not change the obstacle.
            return Optional.ofNullable(
                    redaction.rewritten() == null ? null : redaction.waitingFor());
        }
        return redaction.hidden() == null || redaction.rewritten() == null
                ? hide(redaction)
                : erase(redaction, own);
    }

    /** Describes a block or pin that cannot be read or rewritten. */
    private Optional<String> damage(
            KnownBlocks known, List<BlockFailure> failed, boolean examined) {
        if (!known.missing().isEmpty()) {
            return Optional.of(describe(known.missing()));
        }
        if (!failed.isEmpty()) {
            return Optional.of(
                    "a job on block %s failed, will retry: %s"
                            .formatted(failed.getFirst().block(), failed.getFirst().reason()));
        }
        return examined ? unreadablePins.stream().findFirst() : Optional.empty();
    }

    /** Adds the matching pinned traces to those found in blocks, so that both lose them all. */
    private void searchPins(Redaction redaction) throws IOException {
        RedactedPins.Found found = pins.search(redaction);
        if (redaction.dryRun() && !found.unreadable().isEmpty()) {
            warn(redaction, found.unreadable().getFirst());
        }
        if (!found.traces().isEmpty()) {
            UUID list = UUID.randomUUID();
            TraceIdListFile.write(context.store().objects(), tenant, list, found.traces());
            change(r -> r.withList(list, found.traces().size()));
        }
        unreadablePins = found.unreadable();
        hasSearchedPins = true;
    }

    /**
     * Deletes the pins that the redaction covers. If there were any, its state returns to {@code
     * rewriting}.
     */
    private void deletePins(Redaction redaction, boolean keepsCommitted) throws IOException {
        stateStore.check();
        int found = pins.delete(redaction, keepsCommitted);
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

    /** Called while all readable blocks are clean, and before replaced ones may be deleted. */
    private void noteEarlierBlocks() {
        if (traces.keepLaterSpans() && !earlier.isComplete()) {
            earlier.addAll(context.blocks().blocks(tenant), clean);
        }
    }

    private boolean mayHave(BlockMeta block, Redaction redaction) {
        if (unsearched.contains(block.blockId())) {
            return true;
        }
        if (isSearching(redaction)
                ? !selectorFor(block, redaction).isNear(block)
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
     * Ends the search, or begins it again if something that it left out is readable or gone. The
     * caller holds the job lock, and the current step is done with all but the failed blocks.
     *
     * @return whether the step has changed
     */
    private boolean changeStep(Redaction redaction, KnownBlocks known, List<BlockFailure> failed)
            throws IOException {
        List<UUID> failedBlocks = failed.stream().map(BlockFailure::block).toList();
        int otherGaps = known.missing().size() + unreadablePins.size();
        if (isSearching(redaction)) {
            unsearched.addAll(failedBlocks);
            gaps = unsearched.size() + otherGaps;
            // A block without its meta may end even later, if a clock was wrong. Its traces are
            // then missed, which is accepted only if the request asks to keep later spans.
            boolean hasEnd = known.missing().isEmpty() || traces.keepLaterSpans();
            if (gaps > 0 && redaction.searchedUntil() == null && hasEnd) {
                Instant until = endOfSearch(known.blocks());
                change(r -> r.withSearchedUntil(until));
            }
            continueWith(gaps == 0 ? Search.COMPLETE : Search.INCOMPLETE);
            return true;
        }
        long remaining = failedBlocks.stream().filter(unsearched::contains).count() + otherGaps;
        if (redaction.search() == Search.INCOMPLETE && (remaining == 0 || remaining < gaps)) {
            continueWith(Search.OPEN);
            unsearched.clear();
            hasSearchedPins = false;
            return true;
        }
        return false;
    }

    /** The current time, or the end of the newest block if this process's clock is behind. */
    private Instant endOfSearch(TenantBlocks blocks) throws IOException {
        return parts.expired().withLive(tenant, blocks).stream()
                .map(BlockMeta::endTime)
                .reduce(context.clocks().now(), Comparators::max);
    }

    private void continueWith(Search step) throws IOException {
        clean.clear();
        hasDeletedPins = false;
        change(r -> r.withSearch(step));
    }

    /** Ends a dry run. Its searches have counted a trace once for each block or pin that has it. */
    private void finishCount(Redaction redaction, KnownBlocks known, List<BlockFailure> failed)
            throws IOException {
        Set<UUID> skipped = new LinkedHashSet<>(unsearched);
        failed.forEach(failure -> skipped.add(failure.block()));
        if (!skipped.isEmpty()) {
            UUID first = skipped.iterator().next();
            String reason =
                    stateStore
                            .state()
                            .failure(first)
                            .map(BlockFailure::reason)
                            .orElse("it could not be read");
            warn(
                    redaction,
                    "%d of the blocks could not be counted, such as %s: %s"
                            .formatted(skipped.size(), first, reason));
        }
        if (!known.missing().isEmpty()) {
            warn(redaction, describe(known.missing()));
        }
        if (redaction.found() > MAX_DISTINCT_TRACES) {
            warn(
                    redaction,
                    "with over %,d matches, a trace counts once for each block that has it; for an exact count, choose a shorter time range"
                            .formatted(MAX_DISTINCT_TRACES));
            change(Redaction::asErased);
            return;
        }
        int distinct = new RedactionSelectorStore(context.store().objects()).countFound(redaction);
        change(r -> r.withFound(distinct - r.found()).asErased());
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
            deletePins(redaction, false);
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
            deletePins(redaction, traces.keepLaterSpans());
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
