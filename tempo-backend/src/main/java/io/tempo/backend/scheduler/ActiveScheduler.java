package io.tempo.backend.scheduler;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.scheduler.index.IndexScheduler;
import io.tempo.backend.scheduler.redaction.LocalRedactions;
import io.tempo.backend.scheduler.redaction.OtherProcessReports;
import io.tempo.backend.scheduler.redaction.RedactionQueue;
import io.tempo.backend.scheduler.redaction.RedactionRun;
import io.tempo.backend.scheduler.retention.BlockDeleter;
import io.tempo.backend.scheduler.retention.DiskSpaceGuard;
import io.tempo.backend.scheduler.retention.ExpiredBlocks;
import io.tempo.backend.scheduler.retention.PinRenewal;
import io.tempo.backend.scheduler.retention.RetentionEnforcer;
import io.tempo.backend.scheduler.retention.RetentionHolds;
import io.tempo.backend.scheduler.state.BlockFailure;
import io.tempo.backend.scheduler.state.BlockListRefresh;
import io.tempo.backend.scheduler.state.FinishedJobs;
import io.tempo.backend.scheduler.state.JobLock;
import io.tempo.backend.scheduler.state.PendingJobCommit;
import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerState;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Assigns jobs and takes their results while this process holds the lease. Thread-safe.
 *
 * <p>A commit is stored in the {@link SchedulerStateStore} before any block changes. An assignment
 * that a crash loses costs only the job's work: the next lease holder refuses its result.
 */
final class ActiveScheduler {

    private static final Logger LOG = LoggerFactory.getLogger(ActiveScheduler.class);

    /** A worker without a heartbeat for this long counts as dead. */
    static final Duration SILENCE = JobSource.HEARTBEAT_INTERVAL.multipliedBy(5);

    /**
     * How long a no-compact flag is respected. Older flags were left behind by a crashed
     * block-builder.
     */
    private static final Duration FLAGS_COUNT = Duration.ofDays(1);

    private final JobLock jobLock = new JobLock();
    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final FinishedJobs finished;
    private final JobCommitter committer;
    private final MergeQueue merges;
    private final BlockListRefresh refresh;
    private final IndexScheduler indexes;
    private final RedactionQueue redactions;
    private final long since;
    private final RetentionEnforcer retention;
    private final RetentionHolds holds;
    private final ExpiredBlocks expired;
    private final DiskSpaceGuard disk;
    private final PinRenewal pins;
    private volatile boolean ready;

    /** The last heartbeat of each job; none for jobs that the previous lease holder assigned. */
    private final Map<UUID, Long> heartbeatNanos = new ConcurrentHashMap<>();

    /** The merges that this scheduler has assigned, by job. Guarded by the job lock. */
    private final Map<UUID, Assigned> assigned = new HashMap<>();

    /** An assigned merge, and the disk space that its output may take. */
    private record Assigned(MergeQueue.Merge merge, long bytes) {}

    ActiveScheduler(
            SchedulerStateStore stateStore,
            SchedulerContext context,
            FinishedJobs finished,
            LocalRedactions local,
            BlockListRefresh refresh) {
        this.stateStore = stateStore;
        this.context = context;
        this.finished = finished;
        this.refresh = refresh;
        this.expired = new ExpiredBlocks(stateStore, context, jobLock);
        this.committer = new JobCommitter(stateStore, context, expired);
        this.holds = new RetentionHolds(stateStore, context);
        this.merges = new MergeQueue(context, holds);
        this.indexes =
                new IndexScheduler(
                        new IndexScheduler.Parts(
                                context.indexes(),
                                context.blocks(),
                                context.sizes(),
                                new PendingCompactions(stateStore, context, merges, jobLock),
                                context.clocks(),
                                context.quietAfter(),
                                SILENCE));
        this.redactions =
                new RedactionQueue(
                        new RedactionRun.Parts(
                                stateStore,
                                context,
                                expired,
                                new BlockDeleter(stateStore, context, expired),
                                indexes,
                                local,
                                new OtherProcessReports(stateStore, context),
                                refresh,
                                jobLock));
        this.retention = new RetentionEnforcer(stateStore, context, expired, holds, redactions);
        this.disk = new DiskSpaceGuard(stateStore, context, expired);
        this.pins = new PinRenewal(stateStore, context, expired, redactions);
        this.since = context.clocks().nanos();
    }

    SchedulerStateStore stateStore() {
        return stateStore;
    }

    boolean isReady() {
        return ready;
    }

    /** Enables or disables jobs. Enable them only with an up-to-date block list. */
    void setReady(boolean value) {
        ready = value;
    }

    // ---- jobs ----

    /**
     * Implements {@link JobSource#next}.
     *
     * @throws IOException if the assignment cannot be stored
     */
    Optional<BlockJob> next(String worker) throws IOException {
        for (Optional<BlockJob> next = reserve(worker); next.isPresent(); next = reserve(worker)) {
            if (confirm(next.get())) {
                return next;
            }
        }
        return Optional.empty();
    }

    /** Checks a reserved job's blocks in the store and stores the job, or else withdraws it. */
    private boolean confirm(BlockJob job) throws IOException {
        RunningJob running = stateStore.state().job(job.id()).orElse(null);
        if (running == null) {
            return false;
        }
        boolean confirmed = false;
        try {
            if (running.redaction() != null
                    || (areReplaceable(job.tenant(), job.inputs(), job.kind())
                            && areOriginalsLive(job))) {
                stateStore.flushIfCheap();
                confirmed = true;
                context.metrics().created(running);
                LOG.debug("assigned to worker {}: {}", running.worker(), running);
            }
            return confirmed;
        } finally {
            if (!confirmed) {
                context.metrics().dropped(job.tenant(), job.kind());
                stateStore.changeNowStoreLater(state -> state.without(running));
                heartbeatNanos.remove(job.id());
            }
        }
    }

    /**
     * Marks the blocks of the next job as busy. For a merge, this needs no request to the store.
     */
    private Optional<BlockJob> reserve(String worker) throws IOException {
        synchronized (jobLock) {
            if (!ready) {
                return Optional.empty();
            }
            Optional<BlockJob> redaction = nextRedaction(worker);
            if (redaction.isPresent()) {
                return redaction;
            }
            for (MergeQueue.Merge merge = merges.next(stateStore.state());
                    merge != null;
                    merge = merges.next(stateStore.state())) {
                long bytes = context.sizes().of(merge.inputs());
                Optional<BlockJob.Operation> operation =
                        disk.hasRoomFor(bytes + bytesOfRunningMerges()) && areIdle(merge.inputs())
                                ? merges.operation(merge, stateStore.state().busy())
                                : Optional.empty();
                if (operation.isPresent()) {
                    BlockJob job = begin(merge, operation.get(), worker);
                    assigned.put(job.id(), new Assigned(merge, bytes));
                    return Optional.of(job);
                }
                context.metrics().dropped(merge.tenant(), merge.kind());
            }
            context.metrics().notFound(worker);
            return Optional.empty();
        }
    }

    private long bytesOfRunningMerges() {
        assigned.keySet()
                .retainAll(stateStore.state().jobs().stream().map(RunningJob::id).toList());
        return assigned.values().stream().mapToLong(Assigned::bytes).sum();
    }

    /** Implements {@link JobSource#nextIndexJob}. */
    Optional<BlockJob> nextIndexJob(String worker) throws IOException {
        return ready && disk.hasRoomFor(0) ? indexes.next(worker) : Optional.empty();
    }

    private Optional<BlockJob> nextRedaction(String worker) throws IOException {
        Set<UUID> excluded = stateStore.state().excluded(context.clocks().now());
        for (RedactionQueue.Step step = redactions.next(excluded);
                step != null;
                step = redactions.next(excluded)) {
            TenantId tenant = step.redaction().tenant();
            List<BlockMeta> block = List.of(step.block());
            if (areReplaceable(tenant, block, JobKind.REDACTION)) {
                BlockJob job =
                        new BlockJob(
                                UUID.randomUUID(),
                                JobKind.REDACTION,
                                tenant,
                                inputs(tenant, block),
                                UUID.randomUUID(),
                                step.operation());
                return Optional.of(begin(job, worker, step.redaction().id()));
            }
            excluded.add(step.block().blockId());
        }
        return Optional.empty();
    }

    private List<BlockMeta> inputs(TenantId tenant, List<BlockMeta> blocks) {
        return context.blocks().blocks(tenant).asInputs(blocks, context.clocks().now());
    }

    private BlockJob begin(MergeQueue.Merge merge, BlockJob.Operation operation, String worker)
            throws IOException {
        return begin(
                new BlockJob(
                        UUID.randomUUID(),
                        merge.kind(),
                        merge.tenant(),
                        inputs(merge.tenant(), merge.inputs()),
                        UUID.randomUUID(),
                        operation),
                worker,
                null);
    }

    private BlockJob begin(BlockJob job, String worker, UUID redaction) throws IOException {
        RunningJob running = RunningJob.of(job, worker, context.clocks().now(), redaction);
        stateStore.changeNowStoreLater(state -> state.with(running));
        heartbeatNanos.put(job.id(), context.clocks().nanos());
        return job;
    }

    private boolean areIdle(List<BlockMeta> blocks) {
        return blocks.stream()
                .map(BlockMeta::blockId)
                .noneMatch(stateStore.state().busy()::contains);
    }

    /** Whether blocks still exist and may be replaced. */
    private boolean areReplaceable(TenantId tenant, List<BlockMeta> blocks, JobKind kind)
            throws IOException {

        for (BlockMeta block : blocks) {
            UUID id = block.blockId();
            if (!exists(tenant, id, kind)
                    || (block.compactionLevel() == 0 && isFlagged(tenant, id))) {
                return false;
            }
        }
        return true;
    }

    /** The spans of an original that was replaced may now be only in the job's input. */
    private boolean areOriginalsLive(BlockJob job) throws IOException {
        if (job.operation() instanceof BlockJob.DropDuplicates(List<BlockMeta> originals)) {
            for (BlockMeta original : originals) {
                if (!exists(job.tenant(), original.blockId(), job.kind())) {
                    merges.changed();
                    return false;
                }
            }
        }
        return true;
    }

    /** Whether a block is live. A redaction covers expired blocks, too: they may be restored. */
    private boolean exists(TenantId tenant, UUID block, JobKind kind) throws IOException {
        if (context.store().has(tenant, block, BlockStore.META)
                || (kind == JobKind.REDACTION && expired.read(tenant, block).isPresent())) {
            return true;
        }
        // Only a listing marks the list as incomplete if the block has merely lost its meta.
        if (context.blocks().blocks(tenant).isLive(block)) {
            context.blocks().refresh(tenant, Set.of(block));
        }
        context.blocks().update(tenant, List.of(), Set.of(block), List.of(), Set.of());
        return false;
    }

    /** Whether a block-builder may still overwrite the block. */
    private boolean isFlagged(TenantId tenant, UUID block) throws IOException {
        String flag = BlockStore.key(tenant, block, BlockStore.NO_COMPACT_FLAG);
        try {
            Instant flagged = context.store().objects().stat(flag).modified();
            return flagged.isAfter(context.clocks().now().minus(FLAGS_COUNT));
        } catch (NoSuchObjectException none) {
            return false;
        }
    }

    /** Implements {@link JobSource#isWanted}. */
    boolean isWanted(UUID id) {
        if (stateStore.state().job(id).isEmpty()) {
            return indexes.isWanted(id);
        }
        heartbeatNanos.put(id, context.clocks().nanos());
        return true;
    }

    // ---- results ----

    /** Implements {@link JobSource#report}. */
    boolean report(UUID id, BlockJobResult result) throws IOException {
        if (indexes.report(id, result)) {
            return true;
        }
        Optional<UUID> gone =
                result instanceof BlockJobResult.Rewritten ? goneInput(id) : Optional.empty();
        Optional<PendingJobCommit> commit = Optional.empty();
        synchronized (jobLock) {
            RunningJob job = stateStore.state().job(id).orElse(null);
            if (job == null) {
                return stateStore.state().hasCommit(id) || finished.hasSucceeded(id);
            }
            switch (result) {
                case BlockJobResult.Rewritten(BlockMeta block) -> {
                    commit = begin(new PendingJobCommit(job, block), gone);
                    if (commit.isEmpty()) {
                        return false;
                    }
                }
                case BlockJobResult.Unchanged(long found) -> unchanged(job, found);
                case BlockJobResult.PartlySearched search -> partlySearched(job, search);
                case BlockJobResult.Damaged(UUID input, String reason) ->
                        fail(job, List.of(input), "block " + input + " cannot be read: " + reason);
                case BlockJobResult.Oversized(List<UUID> inputs, String reason) ->
                        keepApart(job, inputs, reason);
                case BlockJobResult.Failed(String reason) -> fail(job, job.inputs(), reason);
                case BlockJobResult.Indexed _ ->
                        fail(
                                job,
                                List.of(),
                                "the worker returned an index for a job that is not an index job");
                case BlockJobResult.Returned _ -> giveBack(job);
            }
        }
        stateStore.flushIfCheap();
        commit.ifPresent(this::finish);
        return true;
    }

    /**
     * Returns an input of a running job that another program has deleted. Busy blocks need no lock.
     */
    private Optional<UUID> goneInput(UUID id) throws IOException {
        RunningJob job = stateStore.state().job(id).orElse(null);
        for (UUID input : job == null ? List.<UUID>of() : job.inputs()) {
            if (!exists(job.tenant(), input, job.kind())) {
                return Optional.of(input);
            }
        }
        return Optional.empty();
    }

    /** Records a commit; empty if the job's result is unusable. */
    private Optional<PendingJobCommit> begin(PendingJobCommit commit, Optional<UUID> gone)
            throws IOException {
        RunningJob job = commit.job();
        BlockMeta block = commit.block();
        if (block != null
                && !(block.blockId().equals(job.output())
                        && block.tenantId().equals(job.tenant().value()))) {
            String found = block.tenantId() + "/" + block.blockId();
            fail(job, List.of(), "expected block " + job.output() + ", the worker wrote " + found);
            return Optional.empty();
        }
        if (gone.isPresent()) {
            fail(job, List.of(), "block " + gone.get() + " no longer exists");
            return Optional.empty();
        }
        if (job.redaction() == null) {
            stateStore.changeNowStoreLater(state -> state.committing(commit));
            redactions.replaced(job.inputs(), job.output());
            if (job.kind() == JobKind.RETENTION) {
                LOG.info(
                        "trace_retention rewrote block {} of tenant {}: {}",
                        job.inputs().getFirst(),
                        job.tenant(),
                        outcome(block));
            }
            return Optional.of(commit);
        }
        long found = traces(job) - (block == null ? 0 : block.totalObjects());
        stateStore.change(state ->
                state.committing(commit)
                        .with(job.redaction(), r -> r.withFound(Math.max(1, found))));
        context.metrics().redacted(job.tenant(), false, Math.max(1, found));
        redactions.markClean(job.redaction(), job.output());
        redactions.replaced(job.inputs(), job.output());
        return Optional.of(commit);
    }

    private long traces(RunningJob job) throws IOException {
        return expired.withLive(job.tenant(), context.blocks().blocks(job.tenant())).stream()
                .filter(block -> job.inputs().contains(block.blockId()))
                .mapToLong(BlockMeta::totalObjects)
                .sum();
    }

    /** Ends a job that has written nothing. */
    private void unchanged(RunningJob job, long found) throws IOException {
        if (found == 0 || job.redaction() == null) {
            stateStore.changeNowStoreLater(state -> state.without(job));
        } else {
            // Only searches report traces without rewriting a block.
            stateStore.change(state ->
                    state.without(job).with(job.redaction(), r -> r.withList(job.output(), found)));
        }
        if (stateStore.state().openRedactions().stream()
                .anyMatch(r -> r.dryRun() && r.id().equals(job.redaction()))) {
            context.metrics().redacted(job.tenant(), true, found);
        }
        for (UUID input : job.inputs()) {
            if (job.redaction() != null) {
                redactions.markClean(job.redaction(), input);
            } else if (assigned.containsKey(job.id())) {
                merges.partlyExpired().isClean(input, assigned.get(job.id()).merge.expired());
            }
        }
        ended(job, true, "%,d traces found, nothing written".formatted(found));
    }

    /** Ends a search that is done with its input, but could not read some neighbouring blocks. */
    private void partlySearched(RunningJob job, BlockJobResult.PartlySearched search)
            throws IOException {
        // Many searches meet the same block, which must not lengthen its back-off each time.
        List<UUID> newlyFailed = new ArrayList<>(search.unreadable());
        newlyFailed.removeAll(stateStore.state().excluded(context.clocks().now()));
        List<BlockFailure> failures = failures(job, newlyFailed, search.reason());
        stateStore.change(state -> state.with(failures));
        redactions.markUnsearched(job.redaction(), search.unreadable());
        unchanged(job, search.found());
    }

    /** Ends a merge that was refused. Its other inputs are planned again without back-off. */
    private void keepApart(RunningJob job, List<UUID> blocks, String reason) throws IOException {
        stateStore.change(state -> state.without(job));
        merges.keepApart(blocks);
        ended(job, true, "not compacted: " + reason);
        LOG.info(
                "blocks {} of tenant {} will not be compacted further: {}; queries still read them",
                blocks,
                job.tenant(),
                reason);
    }

    /** False if it has failed. */
    private boolean finish(PendingJobCommit commit) {
        try {
            if (committer.finish(commit)) {
                ended(commit.job(), true, outcome(commit.block()));
                stateStore.flushIfCheap();
                merges.changed(); // the new block was busy until now
            }
            return true;
        } catch (IOException e) {
            String failure =
                    "committing a block of tenant %s that replaces %d others failed, will retry: %s"
                            .formatted(
                                    commit.job().tenant(),
                                    commit.job().inputs().size(),
                                    FileFailure.describe(e));
            LOG.warn("{}", failure);
            context.metrics().compaction.failed(failure);
            return false;
        }
    }

    private static String outcome(BlockMeta block) {
        return block == null
                ? "no trace is left"
                : "a block of %,d traces, %,d bytes".formatted(block.totalObjects(), block.size());
    }

    private void giveBack(RunningJob job) throws IOException {
        stateStore.change(state -> state.without(job));
        context.metrics().retried(job);
        heartbeatNanos.remove(job.id());
        merges.changed();
    }

    /**
     * Ends a failed job.
     *
     * @param blamed blocks to exclude from jobs for a while
     */
    private void fail(RunningJob job, List<UUID> blamed, String reason) throws IOException {
        List<BlockFailure> failures = failures(job, blamed, reason);
        stateStore.change(state -> state.without(job).with(failures));
        ended(job, false, reason);
        if (job.kind() == JobKind.RETENTION) {
            context.metrics().retentionErrors.increment();
        }
        LOG.warn(
                "{} of {} blocks of tenant {} failed: {}",
                job.kind().text(),
                job.inputs().size(),
                job.tenant(),
                reason);
        for (BlockFailure failure : failures) {
            LOG.warn(
                    "block {} of tenant {} is excluded from compaction until {}; queries still read"
                            + " it",
                    failure.block(),
                    failure.tenant(),
                    failure.until());
        }
    }

    private List<BlockFailure> failures(RunningJob job, List<UUID> blamed, String reason) {
        Instant now = context.clocks().now();
        List<BlockFailure> failures = new ArrayList<>();
        for (UUID block : blamed) {
            BlockFailure before = stateStore.state().failure(block).orElse(null);
            failures.add(BlockFailure.after(before, job.tenant(), block, now, reason));
        }
        return failures;
    }

    private void ended(RunningJob job, boolean succeeded, String outcome) {
        FinishedJobs.Finished end =
                new FinishedJobs.Finished(job, context.clocks().now(), succeeded, outcome);
        finished.add(end);
        context.metrics().ended(end);
        heartbeatNanos.remove(job.id());
        merges.changed();
    }

    // ---- periodic work ----

    /** Gives up the jobs of dead workers, and retries unfinished commits. */
    void maintain() throws IOException {
        if (stateStore.state().retention().since() == null) {
            spareBlocksBefore(context.clocks().now());
        }
        giveUpLostJobs();
        boolean committed = true;
        for (PendingJobCommit commit : stateStore.state().commits()) {
            committed &= finish(commit);
        }
        Instant now = context.clocks().now();
        if (committed) {
            context.metrics().compaction.ended(repeatedFailure(now));
        }
        if (stateStore.state().failures().stream().anyMatch(f -> f.isForgotten(now))) {
            stateStore.change(state -> state.withoutFailures(f -> f.isForgotten(now)));
        }
        context.metrics().watch(stateStore.state(), context.blocks().tenants(), now);
        for (TenantId tenant : context.blocks().tenants()) {
            context.metrics().unmerged(tenant, merges.unmergedAge(tenant));
            synchronized (jobLock) {
                context.metrics()
                        .outstanding(tenant, merges.mergeable(tenant, stateStore.state()).size());
            }
        }
        if (merges.deduplication().settle(refresh)) {
            merges.changed();
        }
    }

    /** Describes a live block whose job has failed again, and has not succeeded since. */
    private Optional<String> repeatedFailure(Instant now) {
        SchedulerState state = stateStore.state();
        return state.failures().stream()
                .filter(f -> f.failures() > 1)
                .filter(f -> f.setsAside(now) || state.busy().contains(f.block()))
                .filter(f -> context.blocks().blocks(f.tenant()).isLive(f.block()))
                .map(f ->
                        "%d jobs on block %s of tenant %s have failed, will retry: %s"
                                .formatted(f.failures(), f.block(), f.tenant(), f.reason()))
                .findFirst();
    }

    /** Exempts the blocks that end before a time from the default retention. */
    void spareBlocksBefore(Instant time) throws IOException {
        Instant before = stateStore.state().retention().since();
        if (before == null || time.isAfter(before)) {
            stateStore.change(state -> state.with(state.retention().withSince(time)));
        }
    }

    /** Advances the open redactions. */
    void redact() throws IOException {
        if (!stateStore.state().openRedactions().isEmpty()) {
            stateStore.flush(); // they wait for the blocks of finished commits
        }
        redactions.maintain();
        context.metrics()
                .redaction
                .ended(
                        stateStore.state().openRedactions().stream()
                                .filter(Redaction::isBlocked)
                                .map(r -> "redaction " + r.id() + " is " + r.waitingFor())
                                .findFirst());
    }

    /** Shows in the open redactions why they are paused. */
    void pauseRedactions(String reason) throws IOException {
        redactions.showObstacle(reason);
    }

    /** Deletes blocks if the disk is nearly full. */
    void makeRoom() throws IOException {
        disk.makeRoom();
    }

    /** Runs one retention pass, after copying the spans that pins must keep. */
    void retain() throws IOException {
        pins.run();
        retention.run();
    }

    /** Deletes the index files whose blocks are gone. */
    void maintainIndexes() throws IOException {
        indexes.maintain();
    }

    /** The text of the status page. */
    String status() {
        return SchedulerStatusPage.of(context, stateStore.state(), finished, expired, holds)
                + "\nIndexes\n"
                + indexes.status()
                + "\n";
    }

    private void giveUpLostJobs() throws IOException {
        synchronized (jobLock) {
            Instant oldest = context.clocks().now().minus(context.settings().deadJobTimeout());
            for (RunningJob job : stateStore.state().jobs()) {
                if (context.clocks()
                        .hasPassed(SILENCE, heartbeatNanos.getOrDefault(job.id(), since))) {
                    fail(
                            job,
                            job.inputs(),
                            "worker " + job.worker() + " stopped sending heartbeats");
                } else if (job.began().isBefore(oldest)) {
                    fail(
                            job,
                            job.inputs(),
                            "it took longer than backend_scheduler.work.dead_job_timeout");
                }
            }
        }
    }
}
