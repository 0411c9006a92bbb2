package io.tempo.backend.scheduler;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.ServerBuilder;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.Redactions;
import io.tempo.core.config.Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.config.schema.HostName;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.Access;
import io.tempo.core.storage.ThreadPools;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.LeaseLostException;
import io.tempo.core.storage.lease.SharedState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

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

    /** Spans can fill a disk by a gigabyte a minute. */
    private static final Duration DISK_WATCH = Duration.ofSeconds(2);

    private static final String PAUSED =
            "Tempo's own backend-scheduler is running; it has recently written "
                    + TempoScheduler.STATE;

    private final SchedulerContext context;
    private final Refresh refresh;
    private final SharedState shared;
    private final Redactions.State state = new StateAccess();
    private final LocalRedactions local;
    private final FinishedJobs finished;
    private final ScheduledExecutorService leaseKeeper;
    private final ScheduledExecutorService maintainer;

    /** Null while another process has the lease, or may have it. */
    private volatile ActiveScheduler active;

    /** Whether Tempo's own scheduler is working on the store. */
    private volatile boolean paused;

    /** The last error in acquiring or renewing the lease; "" if there was none. */
    private volatile String problem = "";

    /** When this process last reported to the lease holder; for the maintenance thread. */
    private Instant reportedAt = Instant.MIN;

    /** Why that failed; "" if it did not. */
    private String reportProblem = "";

    /** Brings the list of blocks up to date. */
    @FunctionalInterface
    public interface Refresh {
        void run() throws IOException;
    }

    /**
     * Creates a scheduler, which is idle until it is {@linkplain #start started}.
     *
     * @param name of this process in logs and on the status page
     * @param blocks of the store; the caller keeps polling it
     * @param refresh polls the blocks at once, and marks the lists of failing tenants as incomplete
     * @param policy of each tenant; not cached
     * @param recent spans that are not in stored blocks yet
     */
    public BackendScheduler(
            Config config,
            String name,
            BlockStore store,
            BlockList blocks,
            Refresh refresh,
            Function<TenantId, CompactionPolicy> policy,
            RecentSpans recent,
            Clock clock,
            MeterRegistry registry) {
        this(
                new SchedulerContext(
                        SchedulerSettings.of(config),
                        policy,
                        store,
                        blocks,
                        new Time(clock, System::nanoTime),
                        new SchedulerMetrics(registry),
                        recent,
                        disk(config.storage().trace()),
                        HostName.get()
                                + ":"
                                + config.liveStore().wal().path().toAbsolutePath().normalize()),
                name,
                refresh);
        Gauge.builder("tempo_backend_scheduler_active", this, s -> s.isActive() ? 1 : 0)
                .register(registry);
    }

    private static Disk disk(StorageConfig.Trace storage) {
        return storage.backend() == StorageBackend.LOCAL
                ? Disk.of(storage.local().path())
                : Disk.ENDLESS;
    }

    BackendScheduler(SchedulerContext context, String name, Refresh refresh) {
        this.context = context;
        this.refresh = refresh;
        this.shared =
                new SharedState(
                        context.store().objects(),
                        STATE,
                        name,
                        context.time().clock(),
                        context.time().nanoTime());
        this.local = new LocalRedactions(context, refresh);
        this.finished = new FinishedJobs(context.settings().rememberedJobs());
        this.leaseKeeper = thread("backend-scheduler-lease");
        this.maintainer = thread("backend-scheduler");
    }

    private static ScheduledExecutorService thread(String name) {
        return Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name(name).factory());
    }

    /** Starts competing for the lease, and works once it has it. */
    public void start() {
        every(
                leaseKeeper,
                Lease.RENEWAL,
                () -> {
                    boolean worked = isActive();
                    keepLease();
                    if (!worked && isActive()) {
                        maintainer.execute(this::maintain);
                    }
                });
        every(maintainer, context.settings().maintenanceInterval(), this::maintain);
        every(maintainer, REDACTION_INTERVAL, this::redact);
        every(maintainer, DISK_WATCH, this::watchDisk);
    }

    private static void every(ScheduledExecutorService thread, Duration period, Runnable task) {
        var _ =
                thread.scheduleWithFixedDelay(
                        () -> {
                            try {
                                task.run();
                            } catch (RuntimeException | Error e) {
                                LOG.error("a periodic task of the backend-scheduler failed", e);
                            }
                        },
                        0,
                        period.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    /** Whether this process holds the lease. */
    public boolean isActive() {
        return active != null;
    }

    // ---- the lease ----

    /** Why the last attempt to take or renew the lease failed; empty if it did not. */
    public Optional<String> leaseProblem() {
        return Optional.of(problem)
                .filter(reason -> !reason.isEmpty())
                .map(reason -> "the backend-scheduler cannot use its lease: " + reason);
    }

    void keepLease() {
        ActiveScheduler now = active;
        try {
            if (now == null) {
                Optional<Lease> lease = shared.tryAcquire();
                if (lease.isPresent()) {
                    takeOver(lease.get());
                }
            } else {
                now.ledger().renew();
            }
            problem = "";
        } catch (LeaseLostException e) {
            active = null;
            context.metrics().idle();
            LOG.warn("lost the backend-scheduler lease, now on standby: {}", e.getMessage());
        } catch (IOException e) {
            warnOnce(e);
        }
    }

    /** Logs each distinct error once, since the lease is retried every few seconds. */
    private void warnOnce(IOException e) {
        String reason = String.valueOf(e.getMessage());
        if (!problem.equals(reason)) {
            LOG.warn("compaction and retention are not running: cannot use {}: {}", STATE, reason);
        }
        problem = reason;
    }

    private void takeOver(Lease lease) throws IOException {
        try {
            active = new ActiveScheduler(new Ledger(lease), context, finished, local, refresh);
            LOG.info(
                    "acquired the backend-scheduler lease; this process now runs compaction and"
                            + " retention");
        } catch (IOException e) {
            lease.close();
            throw e;
        }
    }

    void maintain() {
        ActiveScheduler now = active;
        if (now == null) {
            return;
        }
        try {
            now.maintain();
            if (context.settings().monolithic()) {
                local.register(state, now.ledger().document());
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
        } catch (IOException e) {
            LOG.warn("block maintenance failed, will retry: {}", e.getMessage());
        }
    }

    /** Advances redactions; runs often because users wait for them. */
    void redact() {
        ActiveScheduler now = active;
        if (now == null) {
            reportToLeaseHolder();
        } else if (now.isReady()) {
            try {
                now.redact();
            } catch (IOException e) {
                LOG.warn("advancing redactions failed, will retry: {}", e.getMessage());
            }
        }
    }

    private void reportToLeaseHolder() {
        Instant now = context.time().monotonic();
        if (!context.settings().monolithic() || now.isBefore(reportedAt.plus(Lease.RENEWAL))) {
            return;
        }
        reportedAt = now;
        try {
            local.report(state);
            reportProblem = "";
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(reportProblem)) {
                LOG.warn("redactions may not cover this process's recent spans: {}", reason);
            }
            reportProblem = reason;
        }
    }

    /** Frees disk space before the live-store has to refuse spans. */
    void watchDisk() {
        ActiveScheduler now = active;
        if (now != null && now.isReady()) {
            try {
                now.makeRoom();
            } catch (IOException e) {
                LOG.warn(
                        "cannot check or free space on the disk of the blocks: {}", e.getMessage());
            }
        }
    }

    private boolean isTempoAtWork(ActiveScheduler now) throws IOException {
        boolean before = paused;
        Optional<Instant> seen = TempoScheduler.lastSeen(context.store().objects());
        Instant silentSince = context.time().now().minus(TempoScheduler.SILENCE);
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

    // ---- workers ----

    @Override
    public Optional<BlockJob> next(String worker) throws IOException {
        ActiveScheduler now = active;
        return now == null ? Optional.empty() : now.next(worker);
    }

    @Override
    public boolean hasUrgentWork() {
        ActiveScheduler now = active;
        return now != null
                && now.ledger().state().openRedactions().stream().anyMatch(r -> r.hidden() == null);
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
    public Redactions redactions() {
        return new Redactions(state, context.store().objects(), context.time().clock());
    }

    /** Changes the shared state through the lease while this process has it. */
    private final class StateAccess implements Redactions.State {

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
                now.ledger().changeDocument(change);
            }
        }
    }

    /** Adds {@code /status/backendscheduler}. */
    public void register(ServerBuilder http) {
        http.route()
                .get("/status/backendscheduler")
                .decorator(Access.OPERATOR)
                .build(
                        (ctx, request) ->
                                HttpResponse.of(
                                        () ->
                                                HttpResponse.of(
                                                        HttpStatus.OK,
                                                        MediaType.PLAIN_TEXT_UTF_8,
                                                        status()),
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
            return "Cannot determine the active backend-scheduler: " + e.getMessage() + "\n";
        }
    }

    /** Stops all work and releases the lease. */
    @Override
    public void close() {
        maintainer.shutdownNow();
        leaseKeeper.shutdownNow();
        ThreadPools.awaitEnd(maintainer, LOG, "block maintenance");
        ThreadPools.awaitEnd(leaseKeeper, LOG, "a renewal of the lease");
        deregister();
        ActiveScheduler last = active;
        active = null;
        if (last != null) {
            last.ledger().close();
        }
    }

    private void deregister() {
        // A store that is failing would only delay the shutdown.
        if (context.settings().monolithic() && problem.isEmpty() && reportProblem.isEmpty()) {
            try {
                local.deregister(state);
            } catch (IOException e) {
                LOG.warn("the next redaction will wait for this process: {}", e.getMessage());
            }
        }
    }
}
