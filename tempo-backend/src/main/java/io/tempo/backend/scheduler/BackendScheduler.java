package io.tempo.backend.scheduler;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.scheduler.redaction.LocalRedactions;
import io.tempo.backend.scheduler.state.BlockListRefresh;
import io.tempo.backend.scheduler.state.FinishedJobs;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.split.NeighbourBlocks;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.LeaseLostException;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Schedules compaction, retention and redaction for the blocks of a store.
 *
 * <p>Only the scheduler that holds the lease of {@value #STATE} is active; the others are standbys.
 * Thread-safe.
 */
public final class BackendScheduler implements JobSource, AutoCloseable {

    /** The object with the lease and the state that the next holder resumes from. */
    public static final String STATE = "backend-scheduler.json";

    private static final Logger LOG = LoggerFactory.getLogger(BackendScheduler.class);

    private static final Duration REDACTION_INTERVAL = Duration.ofSeconds(1);

    /** How often the disk is checked, since spans can fill it by a gigabyte a minute. */
    private static final Duration DISK_WATCH = Duration.ofSeconds(2);

    private static final String PAUSED =
            "Tempo's own backend-scheduler is running; it has recently written "
                    + ForeignSchedulerDetector.STATE;

    private final SchedulerContext context;
    private final BlockListRefresh refresh;
    private final SharedState shared;
    private final RedactionManager.State state = new StateAccess();
    private final LocalRedactions local;
    private final FinishedJobs finished;
    private final PeriodicTask leaseKeeper;
    private final PeriodicTask maintainer;
    private final PeriodicTask redactor;
    private final PeriodicTask reporter;
    private final PeriodicTask diskWatch;

    /** Maintenance, redactions and the disk watch change the same blocks, so they take turns. */
    private final Object turn = new Object();

    /** The active scheduler; null while another process has the lease, or may have it. */
    private volatile ActiveScheduler active;

    /** Whether Tempo's own scheduler is working on the store. */
    private volatile boolean paused;

    /** When this process last reported to the lease holder. */
    private Instant reportedAt = Instant.MIN;

    /**
     * Creates a scheduler, which is idle until it is {@linkplain #start started}.
     *
     * @param name this process's name in logs and on the status page
     * @param refresh polls the blocks at once, and marks the lists of failing tenants as incomplete
     */
    public BackendScheduler(SchedulerContext context, String name, BlockListRefresh refresh) {
        this.context = context;
        this.refresh = refresh;
        this.shared =
                new SharedState(
                        context.store().objects(),
                        STATE,
                        name,
                        context.clocks().clock(),
                        context.clocks().nanoTime());
        this.local = new LocalRedactions(context, refresh);
        this.finished = new FinishedJobs(context.settings().rememberedJobs());
        MeterRegistry registry = context.metrics().registry();
        this.leaseKeeper =
                new PeriodicTask(
                        "scheduler-lease",
                        "compaction and retention are not running: cannot use " + STATE,
                        registry,
                        this::acquireOrRenew);
        this.maintainer =
                inTurn(
                        "block-maintenance",
                        "block maintenance failed, will retry",
                        this::maintainBlocks);
        this.redactor =
                inTurn(
                        "redactions",
                        "advancing redactions failed, will retry",
                        this::advanceRedactions);
        this.reporter =
                inTurn(
                        "redaction-reports",
                        "reporting redaction progress failed, so redactions may not cover this"
                                + " process's recent spans; will retry",
                        () -> local.report(state));
        this.diskWatch =
                inTurn(
                        "disk-watch",
                        "cannot check or free space on the disk of the blocks",
                        this::makeRoom);
        Gauge.builder("tempo_backend_scheduler_active", this, s -> s.isActive() ? 1 : 0)
                .register(registry);
    }

    private PeriodicTask inTurn(String name, String failureMessage, PeriodicTask.Work work) {
        return new PeriodicTask(
                name,
                failureMessage,
                context.metrics().registry(),
                () -> {
                    synchronized (turn) {
                        work.run();
                    }
                });
    }

    /** Starts competing for the lease, and works once it has it. */
    public void start() {
        leaseKeeper.wake();
        leaseKeeper.start(Lease.RENEWAL);
        maintainer.start(context.settings().maintenanceInterval());
        redactor.wake();
        redactor.start(REDACTION_INTERVAL);
        diskWatch.start(DISK_WATCH);
    }

    /** Whether this process holds the lease. */
    public boolean isActive() {
        return active != null;
    }

    // ---- the lease ----

    /** Delegates to {@link SharedState#isRenewedByAnother}. */
    public boolean isLeaseRenewedByAnother() {
        return shared.isRenewedByAnother();
    }

    /** Why the last attempt to take or renew the lease failed; empty if it did not. */
    public Optional<String> leaseProblem() {
        return leaseKeeper
                .problem()
                .map(reason -> "the backend-scheduler cannot use its lease: " + reason);
    }

    private void acquireOrRenew() throws IOException {
        ActiveScheduler now = active;
        try {
            if (now == null) {
                Optional<Lease> lease = shared.tryAcquire();
                if (lease.isPresent()) {
                    takeOver(lease.get());
                }
            } else {
                now.stateStore().renew();
            }
        } catch (LeaseLostException e) {
            active = null;
            context.metrics().idle();
            LOG.warn(
                    "lost the backend-scheduler lease, now on standby: {}",
                    FileFailure.describe(e));
        }
    }

    private void takeOver(Lease lease) throws IOException {
        try {
            active =
                    new ActiveScheduler(
                            new SchedulerStateStore(
                                    lease, context.store().objects().limitsRewrites()),
                            context,
                            finished,
                            local,
                            refresh);
            LOG.info(
                    "acquired the backend-scheduler lease; this process now runs compaction and"
                            + " retention");
            maintainer.wake();
        } catch (IOException e) {
            lease.close();
            throw e;
        }
    }

    private void maintainBlocks() throws IOException {
        ActiveScheduler now = active;
        if (now == null) {
            return;
        }

        now.maintain();
        if (context.recent().isMonolithic()) {
            local.register(state, now.stateStore().document());
            local.dropObsolete(state, now.stateStore().document());
        }
        if (isTempoAtWork(now)) {
            now.setReady(false);
            now.pauseRedactions(PAUSED);
        } else if (!now.isReady()) {
            refresh.run();
            now.setReady(true);
        }
        if (now.isReady()) {
            now.retain();
        }
        // Also while paused: Tempo deletes blocks, but not their day files.
        now.maintainIndexes();
    }

    /** Advances redactions; runs often because users wait for them. */
    private void advanceRedactions() throws IOException {
        ActiveScheduler now = active;
        if (now == null) {
            reportToLeaseHolder();
        } else if (now.isReady()) {

            now.redact();
        }
    }

    private void reportToLeaseHolder() {
        Instant now = context.clocks().monotonic();
        if (!context.recent().isMonolithic() || now.isBefore(reportedAt.plus(Lease.RENEWAL))) {
            return;
        }
        reportedAt = now;
        reporter.runOnce();
    }

    /** Frees disk space before the live-store has to refuse spans. */
    private void makeRoom() throws IOException {
        ActiveScheduler now = active;
        if (now != null && now.isReady()) {

            now.makeRoom();
        }
    }

    private boolean isTempoAtWork(ActiveScheduler now) throws IOException {
        boolean before = paused;
        Optional<Instant> seen = ForeignSchedulerDetector.lastSeen(context.store().objects());
        Instant silentSince = context.clocks().now().minus(ForeignSchedulerDetector.SILENCE);
        paused = seen.filter(silentSince::isBefore).isPresent();
        if (seen.isPresent() && !paused) {
            // Tempo may only be down, and its retention may be longer than the default.
            now.spareBlocksBefore(seen.get());
        }
        if (paused && !before) {
            LOG.warn("compaction and retention are paused: {}", PAUSED);
        }
        return paused;
    }

    // Tests with simulated time call these methods to run a periodic task once.

    void keepLease() {
        leaseKeeper.runOnce();
    }

    void maintain() {
        maintainer.runOnce();
    }

    void redact() {
        redactor.runOnce();
    }

    void watchDisk() {
        diskWatch.runOnce();
    }

    // ---- workers ----

    @Override
    public Optional<BlockJob> next(String worker) throws IOException {
        ActiveScheduler now = active;
        return now == null ? Optional.empty() : now.next(worker);
    }

    @Override
    public Optional<BlockJob> nextIndexJob(String worker) throws IOException {
        ActiveScheduler now = active;
        return now == null ? Optional.empty() : now.nextIndexJob(worker);
    }

    @Override
    public boolean hasUrgentWork() {
        ActiveScheduler now = active;
        return now != null
                && now.stateStore().state().openRedactions().stream()
                        .anyMatch(r -> r.hidden() == null);
    }

    @Override
    public List<BlockMeta> neighbours(BlockMeta block) {
        return NeighbourBlocks.of(
                block, context.blocks().blocks(new TenantId(block.tenantId())).live());
    }

    @Override
    public boolean isWanted(UUID job) throws IOException {
        return active().isWanted(job);
    }

    @Override
    public boolean report(UUID job, BlockJobResult result) throws IOException {
        return active().report(job, result);
    }

    private ActiveScheduler active() throws IOException {
        ActiveScheduler now = active;
        if (now == null) {
            throw new IOException("this backend-scheduler does not hold the lease");
        }
        return now;
    }

    // ---- API and status ----

    /** Accepts redactions, whether or not this process has the lease. */
    public RedactionManager redactions() {
        return new RedactionManager(state, context.store().objects(), context.clocks().clock());
    }

    /** Changes the shared state through the lease while this process has it. */
    private final class StateAccess implements RedactionManager.State {

        @Override
        public ObjectNode read() throws IOException {
            return shared.state();
        }

        @Override
        public void change(Consumer<ObjectNode> change) throws IOException {
            ActiveScheduler now = active;
            if (now == null) {
                shared.update(change);
            } else {
                now.stateStore().changeDocument(change);
            }
        }
    }

    /** Adds {@code /status/backendscheduler}. */
    public void register(ServerBuilder http) {
        http.route()
                .get("/status/backendscheduler")
                .decorator(RoutePermission.OPERATOR)
                .build((ctx, request) ->
                        HttpResponse.of(
                                () -> PlainTextResponses.of(HttpStatus.OK, status()),
                                ctx.blockingTaskExecutor()));
    }

    /** The text of the status page. */
    public String status() {
        ActiveScheduler now = active;
        if (now != null) {
            return (paused ? "Compaction and retention are paused: " + PAUSED + "\n\n" : "")
                    + now.status();
        }
        try {
            return "On standby. The active backend-scheduler is: "
                    + shared.currentHolder().orElse("none yet")
                    + "\n";
        } catch (IOException e) {
            return "Cannot determine the active backend-scheduler: "
                    + FileFailure.describe(e)
                    + "\n";
        }
    }

    /** Stops all work and releases the lease. */
    @Override
    public void close() {
        List.of(reporter, maintainer, redactor, diskWatch, leaseKeeper)
                .forEach(PeriodicTask::close);
        deregister();
        ActiveScheduler last = active;
        active = null;
        if (last != null) {
            last.stateStore().close();
        }
    }

    private void deregister() {
        // A store that is failing would only delay the shutdown.
        if (context.recent().isMonolithic()
                && leaseKeeper.problem().isEmpty()
                && reporter.problem().isEmpty()) {
            try {
                local.deregister(state);
            } catch (IOException e) {
                LOG.warn(
                        "cannot deregister from the backend-scheduler, so the next redaction will"
                                + " wait for this process: {}",
                        FileFailure.describe(e));
            }
        }
    }
}
