package io.tempo.backend.scheduler.redaction;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionSelectorStore;
import io.tempo.backend.scheduler.retention.OpenRedactions;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Manages the open redactions: hands out their jobs, receives the results, and begins and ends
 * their {@linkplain RedactionRun runs}. Only one thread may call {@link #maintain}; the rest is
 * thread-safe.
 */
public final class RedactionQueue implements OpenRedactions {

    private static final Logger LOG = LoggerFactory.getLogger(RedactionQueue.class);

    private final RedactionRun.Parts parts;
    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final RedactionSelectorStore selectors;
    private final Map<UUID, RedactionRun> runs = new ConcurrentHashMap<>();

    /** A job that a redaction needs. */
    public record Step(Redaction redaction, BlockMeta block, BlockJob.Operation operation) {}

    public RedactionQueue(RedactionRun.Parts parts) {
        this.parts = parts;
        this.stateStore = parts.stateStore();
        this.context = parts.context();
        this.selectors = new RedactionSelectorStore(context.store().objects());
    }

    /**
     * The next job; null if there is none for now.
     *
     * @param excluded blocks that cannot be in a job now
     */
    public Step next(Set<UUID> excluded) throws IOException {
        for (Redaction redaction : stateStore.state().openRedactions()) {
            RedactionRun run = runs.get(redaction.id());
            BlockMeta block = run == null ? null : run.nextBlock(redaction, excluded).orElse(null);
            if (block != null) {
                return new Step(redaction, block, run.operation(redaction, block));
            }
        }
        return null;
    }

    /**
     * Records that a redaction's job is done with a block. Jobs of an earlier lease holder count as
     * well: a redaction takes its next step only when it has no jobs.
     */
    public void markClean(UUID redaction, UUID block) {
        RedactionRun run = runs.get(redaction);
        if (run != null) {
            run.clean().add(block);
        }
    }

    /** Records that a redaction's search has left out the fragments in some blocks. */
    public void markUnsearched(UUID redaction, Collection<UUID> blocks) {
        RedactionRun run = runs.get(redaction);
        if (run != null) {
            run.unsearched().addAll(blocks);
        }
    }

    /**
     * Records that a block has replaced others. It is free of redacted traces if all of them were.
     */
    public void replaced(Collection<UUID> inputs, UUID output) {
        runs.values().forEach(run -> run.replaced(inputs, output));
    }

    @Override
    public boolean isOpen(TenantId tenant) {
        return removals(tenant).findAny().isPresent();
    }

    @Override
    public boolean allowsRestoring(TenantId tenant, UUID block) {
        return removals(tenant)
                .filter(redaction -> redaction.rewritten() != null || redaction.found() > 0)
                .map(redaction -> runs.get(redaction.id()))
                .allMatch(run -> run != null && run.clean().contains(block));
    }

    private Stream<Redaction> removals(TenantId tenant) {
        return stateStore.state().openRedactions().stream()
                .filter(redaction -> redaction.tenant().equals(tenant) && !redaction.dryRun());
    }

    /**
     * Advances all open redactions.
     *
     * @throws IOException if the scheduler's state cannot be written
     */
    public void maintain() throws IOException {
        List<Redaction> open = stateStore.state().openRedactions();
        runs.keySet().retainAll(open.stream().map(Redaction::id).toList());
        parts.local().retain(open);
        if (open.isEmpty()) {
            parts.others().idle();
        }
        for (Redaction redaction : open) {
            String obstacle;
            try {
                obstacle = advance(redaction).orElse(null);
            } catch (IOException e) {
                obstacle = "a step failed, will retry: " + FileFailure.describe(e);
            }
            showObstacle(redaction, obstacle);
        }
    }

    /** Shows in all open redactions why none of them advances. */
    public void showObstacle(String obstacle) throws IOException {
        for (Redaction redaction : stateStore.state().openRedactions()) {
            showObstacle(redaction, obstacle);
        }
    }

    private void showObstacle(Redaction redaction, String obstacle) throws IOException {
        if (!Objects.equals(obstacle, redaction.waitingFor())) {
            change(redaction, r -> r.withWaitingFor(obstacle));
            if (obstacle != null) {
                LOG.info("redaction {} is waiting: {}", redaction.id(), obstacle);
            }
        }
    }

    private Optional<String> advance(Redaction redaction) throws IOException {
        RedactionRun run = runs.get(redaction.id());
        if (redaction.erased()) {
            deleteOwnObjects(redaction);
            change(redaction, r -> r.doneAt(context.clocks().now()));
            LOG.info(
                    redaction.dryRun()
                            ? "dry run of redaction {} has counted {} traces, and removed nothing"
                            : "redaction {} is done: {} traces",
                    redaction.id(),
                    redaction.found());
        } else if (run != null) {
            return run.advance(redaction);
        } else {
            begin(redaction);
        }
        return Optional.empty();
    }

    private void begin(Redaction redaction) throws IOException {
        RedactionSelector traces = selectors.get(redaction).orElse(null);
        if (traces == null) {
            fail(redaction, "its ids or its query are missing from the store; submit it again");
            return;
        }
        try {
            traces.checkQuery();
        } catch (IllegalArgumentException e) {
            fail(
                    redaction,
                    "this backend-scheduler cannot parse the redaction: "
                            + FileFailure.describe(e));
            return;
        }
        if (redaction.traces() != null) { // submitted by a version that kept them in the state
            selectors.put(redaction, traces);
            change(redaction, r -> r.withTraces(null));
        }
        if (redaction.dryRun() && redaction.found() > 0) { // all blocks are counted again
            change(redaction, Redaction::withoutLists);
            deleteLists(redaction);
        }
        runs.put(redaction.id(), new RedactionRun(parts, redaction, traces));
    }

    private void fail(Redaction redaction, String problem) throws IOException {
        change(redaction, r -> r.failedAt(context.clocks().now(), problem));
        LOG.warn("redaction {} failed: {}", redaction.id(), problem);
        deleteOwnObjects(redaction);
    }

    private void deleteLists(Redaction redaction) throws IOException {
        for (UUID list : redaction.lists()) {
            context.store().delete(redaction.tenant(), list);
        }
    }

    private void deleteOwnObjects(Redaction redaction) throws IOException {
        deleteLists(redaction);
        new PreRedactionBlocks(context.store().objects(), redaction).delete();
        selectors.delete(redaction);
    }

    private void change(Redaction redaction, UnaryOperator<Redaction> change) throws IOException {
        stateStore.change(state -> state.with(redaction.id(), change));
    }
}
