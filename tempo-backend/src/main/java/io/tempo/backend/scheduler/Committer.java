package io.tempo.backend.scheduler;

import io.tempo.backend.scheduler.retention.BlockMarker;
import io.tempo.backend.scheduler.retention.ExpiredBlocks;
import io.tempo.backend.scheduler.state.Commit;
import io.tempo.backend.scheduler.state.Ledger;
import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerState;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Replaces the inputs of a job: publishes the new block, then marks the inputs as compacted.
 *
 * <p>A commit stays in the ledger, and its blocks stay busy, until all steps are done. Every step
 * can be repeated after a failure or a crash.
 */
final class Committer {

    private final Ledger ledger;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;
    private final BlockMarker marker;

    /** The jobs of finished commits that are still in the ledger. */
    private final Set<UUID> finished = new HashSet<>();

    Committer(Ledger ledger, SchedulerContext context, ExpiredBlocks expired) {
        this.ledger = ledger;
        this.context = context;
        this.expired = expired;
        this.marker = new BlockMarker(ledger, context, expired);
    }

    /**
     * Finishes a commit.
     *
     * @return false if another thread just did
     * @throws IOException if a step failed; those before it are done
     */
    boolean finish(Commit commit) throws IOException {
        // Outside this object's lock, so that one write stores the commits of several workers.
        ledger.flushUnless(stored -> stored.hasCommit(commit.job().id()));
        return replaceInputs(commit);
    }

    private synchronized boolean replaceInputs(Commit commit) throws IOException {
        RunningJob job = commit.job();
        SchedulerState current = ledger.state();
        finished.removeIf(id -> !current.hasCommit(id));
        if (!current.hasCommit(job.id()) || finished.contains(job.id())) {
            return false;
        }
        List<BlockMeta> added = List.of();
        if (commit.block() != null) {
            Optional<ExpiredBlocks.Expiry> expiry = expiry(job);
            ledger.check();
            if (expiry.isPresent()) {
                expired.publish(job.tenant(), commit.block(), expiry.get());
            } else {
                context.store().publish(commit.block());
                added = List.of(commit.block());
            }
        }
        marker.replace(job.tenant(), job.inputs(), added);
        // Until that is stored the next lease holder would repeat these steps, so the new block
        // must stay busy.
        ledger.changeLater(state -> state.without(commit));
        finished.add(job.id());
        return true;
    }

    /** A redaction rewrites expired blocks, too. The new block is then expired in the same way. */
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
