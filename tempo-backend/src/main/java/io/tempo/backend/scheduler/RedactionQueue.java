package io.tempo.backend.scheduler;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.scheduler.BackendScheduler.Refresh;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.TenantBlocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/**
 * Finds the blocks that traces have to go from, and sees when nothing is left of them.
 *
 * <p>Which blocks are known to be without the traces is not written down: after a change of the
 * scheduler they are searched again. Thread-safe.
 */
final class RedactionQueue {

    private static final Logger LOG = LoggerFactory.getLogger(RedactionQueue.class);

    private final Ledger ledger;
    private final SchedulerContext context;
    private final RecentSpans recent;

    /** Blocks without the traces of each redaction. */
    private final Map<UUID, Set<UUID>> clean = new HashMap<>();

    /** Redactions whose queries were parsed. */
    private final Set<UUID> understood = ConcurrentHashMap.newKeySet();

    /** Redactions whose recent spans were in stored blocks before these were last listed. */
    private final Set<UUID> settled = ConcurrentHashMap.newKeySet();

    /** A block that may have traces which have to go. */
    record Search(Redaction redaction, BlockMeta block) {}

    RedactionQueue(Ledger ledger, SchedulerContext context, RecentSpans recent) {
        this.ledger = ledger;
        this.context = context;
        this.recent = recent;
    }

    private List<Redaction> open() {
        return ledger.state().redactions().stream().filter(r -> r.done() == null).toList();
    }

    private List<BlockMeta> live(TenantId tenant) {
        return context.blocks().blocks(tenant).live();
    }

    /**
     * The next block to be searched; null if there is none for now.
     *
     * @param excluded blocks that nothing can be done to for now
     */
    synchronized Search next(Set<UUID> excluded) {
        for (Redaction redaction : open()) {
            if (!understood.contains(redaction.id())
                    || (redaction.isSearching() && !settled.contains(redaction.id()))) {
                continue; // of whole traces, which are there only once recent spans are stored
            }
            Set<UUID> known = clean(redaction);
            for (BlockMeta block : live(redaction.tenant())) {
                if (!known.contains(block.blockId()) && !excluded.contains(block.blockId())) {
                    return new Search(redaction, block);
                }
            }
        }
        return null;
    }

    private Set<UUID> clean(Redaction redaction) {
        return clean.computeIfAbsent(redaction.id(), id -> new HashSet<>());
    }

    /** A block has nothing of the traces, or is about to be replaced by one without them. */
    synchronized void isClean(UUID redaction, UUID block) {
        clean.computeIfAbsent(redaction, id -> new HashSet<>()).add(block);
    }

    /** A block has taken the place of others: it has nothing that they did not have. */
    synchronized void replaced(Collection<UUID> inputs, UUID output) {
        for (Set<UUID> blocks : clean.values()) {
            if (blocks.containsAll(inputs)) {
                blocks.add(output);
            }
        }
    }

    // ---- now and then, by one thread ----

    /**
     * Goes on with what needs no worker.
     *
     * @param refresh lists the blocks anew
     * @throws IOException if it cannot be written down
     */
    void maintain(Refresh refresh) throws IOException {
        List<Redaction> open = open();
        List<UUID> ids = open.stream().map(Redaction::id).toList();
        synchronized (this) {
            clean.keySet().retainAll(ids);
        }
        understood.retainAll(ids);
        settled.retainAll(ids);
        for (Redaction redaction : open) {
            try {
                if (isUnderstood(redaction)) {
                    maintain(redaction, refresh);
                }
            } catch (IOException e) {
                LOG.warn("redaction {} goes on later: {}", redaction.id(), e.getMessage());
            }
        }
    }

    /** Whether this version understands the query, which another one may have accepted. */
    private boolean isUnderstood(Redaction redaction) throws IOException {
        if (understood.contains(redaction.id())) {
            return true;
        }
        try {
            redaction.traces().checkQuery();
        } catch (IllegalArgumentException e) {
            String problem = "this version does not understand it: " + e.getMessage();
            change(redaction, r -> r.failedAt(context.time().now(), problem));
            LOG.warn("redaction {} is given up: {}", redaction.id(), problem);
            return false;
        }
        understood.add(redaction.id());
        return true;
    }

    private void maintain(Redaction redaction, Refresh refresh) throws IOException {
        if (redaction.recent() == null) {
            String mark = recent.mark(redaction.tenant());
            change(redaction, r -> r.withRecent(mark));
            return;
        }
        if (!settled.contains(redaction.id())) {
            if (!recent.areStored(redaction.tenant(), redaction.recent())) {
                return;
            }
            refresh.run();
            settled.add(redaction.id());
        }
        passOver(redaction);
        // In this order: a commit is written down before its blocks count as clean.
        if (!isAllClean(redaction) || isCommitting(redaction)) {
            return;
        }
        Instant now = context.time().now();
        if (redaction.isSearching() && !redaction.dryRun()) {
            change(redaction, Redaction::afterSearch);
            synchronized (this) {
                clean.remove(redaction.id());
            }
            return;
        }
        if (redaction.hidden() == null && !redaction.dryRun()) {
            change(redaction, r -> r.hiddenAt(now));
            LOG.info("redaction {}: queries find nothing any more", redaction.id());
        } else if (redaction.dryRun() || !isLeft(redaction)) {
            for (UUID list : redaction.lists()) {
                context.store().delete(redaction.tenant(), list);
            }
            change(redaction, r -> r.doneAt(now));
            LOG.info("redaction {} is done: {} traces", redaction.id(), redaction.found());
        }
    }

    /** Blocks that cannot have the traces, by their times and bloom filters, need no job. */
    private void passOver(Redaction redaction) throws IOException {
        for (BlockMeta block : live(redaction.tenant())) {
            boolean known;
            synchronized (this) {
                known = clean(redaction).contains(block.blockId());
            }
            if (!known && !mayHave(block, redaction)) {
                isClean(redaction.id(), block.blockId());
            }
        }
    }

    private boolean mayHave(BlockMeta block, Redaction redaction) throws IOException {
        if (redaction.searched()) {
            return !redaction.lists().isEmpty();
        }
        if (!redaction.traces().mayBeIn(block)) {
            return false;
        }
        for (TraceId id : redaction.traces().traceIds()) {
            if (context.store().mayContain(block, id)) {
                return true;
            }
        }
        return redaction.traces().query() != null;
    }

    private synchronized boolean isAllClean(Redaction redaction) {
        Set<UUID> known = clean(redaction);
        return live(redaction.tenant()).stream().allMatch(b -> known.contains(b.blockId()));
    }

    /** Whether a block that has the traces is still about to be replaced. */
    private boolean isCommitting(Redaction redaction) {
        return ledger.state().commits().stream()
                .anyMatch(commit -> redaction.id().equals(commit.job().redaction()));
    }

    /** Whether a block is still there that others took the place of before the traces were gone. */
    private boolean isLeft(Redaction redaction) {
        TenantBlocks blocks = context.blocks().blocks(redaction.tenant());
        if (!blocks.unmarked().isEmpty()) {
            return true;
        }
        for (CompactedBlock block : blocks.compacted()) {
            if (!block.compactedTime().isAfter(redaction.hidden())) {
                return true;
            }
        }
        return false;
    }

    private void change(Redaction redaction, UnaryOperator<Redaction> change) throws IOException {
        ledger.change(state -> state.with(redaction.id(), change));
    }
}
