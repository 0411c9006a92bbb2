package io.tempo.backend.scheduler;

import io.tempo.backend.scheduler.retention.CompactedBlockMarker;
import io.tempo.backend.scheduler.retention.ExpiredBlocks;
import io.tempo.backend.scheduler.state.PendingJobCommit;
import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerState;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Replaces the inputs of a job: publishes the new block, then marks the inputs as compacted.
 *
 * <p>A commit stays in the state store, and its blocks stay busy, until all steps are done. Every
 * step can be repeated after a failure or a crash. Commits share no blocks, so they run side by
 * side.
 */
final class JobCommitter {

    private static final Logger LOG = LoggerFactory.getLogger(JobCommitter.class);

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;
    private final CompactedBlockMarker marker;

    /** The jobs of the state store's commits that a thread is finishing, or has finished. */
    private final Set<UUID> taken = new HashSet<>();

    JobCommitter(SchedulerStateStore stateStore, SchedulerContext context, ExpiredBlocks expired) {
        this.stateStore = stateStore;
        this.context = context;
        this.expired = expired;
        this.marker = new CompactedBlockMarker(stateStore, context, expired);
    }

    /**
     * Finishes a commit.
     *
     * @return false if another thread does, or just did, or if the commit was given up
     * @throws IOException if a step failed; those before it are done
     */
    boolean finish(PendingJobCommit commit) throws IOException {
        UUID job = commit.job().id();
        stateStore.flushUnless(stored -> stored.hasCommit(job));
        if (!take(job)) {
            return false;
        }
        try {
            if (commit.block() != null && !context.store().hasAllData(commit.block())) {
                abandon(commit);
                return false;
            }
            replaceInputs(commit);
            return true;
        } catch (IOException | RuntimeException | Error e) {
            release(job);
            throw e;
        }
    }

    /**
     * Gives up a commit whose block is incomplete. A bucket can acknowledge an upload that it has
     * not stored, and a restored copy of the store can have the commit without the block.
     */
    private void abandon(PendingJobCommit commit) throws IOException {
        RunningJob job = commit.job();
        // If an earlier attempt has published the block, retention withdraws it.
        if (!context.store().hasMeta(job.tenant(), job.output())) {
            stateStore.check();
            context.store().delete(job.tenant(), job.output());
        }
        stateStore.change(state -> state.without(commit));
        LOG.warn(
                "abandoning job {}: the data file of its new block {} is missing from object"
                        + " storage, or does not have {} bytes",
                job.id(),
                job.output(),
                commit.block().size());
    }

    private synchronized boolean take(UUID job) {
        SchedulerState current = stateStore.state();
        taken.removeIf(id -> !current.hasCommit(id));
        return current.hasCommit(job) && taken.add(job);
    }

    private synchronized void release(UUID job) {
        taken.remove(job);
    }

    private void replaceInputs(PendingJobCommit commit) throws IOException {
        RunningJob job = commit.job();
        List<BlockMeta> added = List.of();
        if (commit.block() != null) {
            Optional<ExpiredBlocks.Expiry> expiry = expiry(job);
            stateStore.check();
            if (expiry.isPresent()) {
                expired.publish(job.tenant(), commit.block(), expiry.get());
            } else {
                context.store().publish(commit.block());
                added = List.of(commit.block());
            }
        }
        Optional<UUID> successor = Optional.ofNullable(commit.block()).map(BlockMeta::blockId);
        marker.replace(job.tenant(), job.inputs(), successor, added);
        // Until that is stored the next lease holder would repeat these steps, so the new block
        // must stay busy.
        stateStore.changeLater(state -> state.without(commit));
    }

    /**
     * Returns the expiry that a job's output inherits. A redaction also rewrites expired blocks,
     * and their replacements stay expired.
     */
    private Optional<ExpiredBlocks.Expiry> expiry(RunningJob job) throws IOException {
        UUID input = job.inputs().getFirst();
        if (job.redaction() == null || context.store().has(job.tenant(), input, BlockStore.META)) {
            return Optional.empty();
        }
        Optional<ExpiredBlocks.Expiry> ofInput = expired.read(job.tenant(), input);
        // An earlier attempt may have moved the marker already.
        return ofInput.isPresent() ? ofInput : expired.read(job.tenant(), job.output());
    }
}
