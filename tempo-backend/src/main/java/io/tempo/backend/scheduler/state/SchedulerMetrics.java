package io.tempo.backend.scheduler.state;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.LastSuccessfulJobs;
import io.tempo.core.metrics.Histograms;
import io.tempo.core.model.TenantId;
import io.tempo.core.tasks.OutcomeCounter;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** The scheduler's metrics, with Tempo's names where Tempo has them. Thread-safe. */
public final class SchedulerMetrics {

    private static final String PREFIX = "tempo_backend_scheduler_";
    private static final String REDACTIONS_WAITING = PREFIX + "redactions_waiting";

    private final MeterRegistry registry;
    private final LastSuccessfulJobs lastSuccess;
    private final Map<String, AtomicLong> gauges = new ConcurrentHashMap<>();
    private final Timer retention;
    public final Counter retentionErrors;
    public final Counter markedForDeletion;
    public final Counter restored;
    public final Counter deleted;

    // For the cluster status.
    public final OutcomeCounter compaction;
    public final OutcomeCounter retentionPasses;
    public final OutcomeCounter redaction;

    public SchedulerMetrics(MeterRegistry registry) {
        this.registry = registry;
        this.lastSuccess =
                new LastSuccessfulJobs(PREFIX + "last_successful_job_timestamp_seconds", registry);
        this.retention =
                Timer.builder("tempodb_retention_duration_seconds")
                        .serviceLevelObjectives(Histograms.seconds(.25, .5, 1, 2, 4, 8))
                        .register(registry);
        this.retentionErrors = registry.counter("tempodb_retention_errors_total");
        this.markedForDeletion = registry.counter("tempodb_retention_marked_for_deletion_total");
        this.restored = registry.counter("tempodb_retention_restored_total");
        this.deleted = registry.counter("tempodb_retention_deleted_total");
        this.compaction = OutcomeCounter.addTask("compaction", registry);
        this.retentionPasses = OutcomeCounter.addTask("retention", registry);
        this.redaction = OutcomeCounter.addTask("redaction", registry);
    }

    public MeterRegistry registry() {
        return registry;
    }

    public void created(RunningJob job) {
        count("jobs_created_total", job.tenant(), job.kind());
        // Tempo numbers its job providers in the order of the job kinds.
        registry.counter(
                        PREFIX + "provider_jobs_merged_total",
                        "id",
                        Integer.toString(job.kind().ordinal()))
                .increment();
        if (job.kind() == JobKind.COMPACTION) {
            registry.counter(
                            PREFIX + "compaction_jobs_created_total",
                            "tenant",
                            job.tenant().value())
                    .increment();
        }
    }

    /**
     * Counts a planned job that was not handed out: its blocks are gone or busy, or there is no
     * room for it.
     */
    public void dropped(TenantId tenant, JobKind kind) {
        count("jobs_dropped_total", tenant, kind);
    }

    /** Changes the number of planned jobs that no worker has yet. */
    public void pending(TenantId tenant, JobKind kind, int change) {
        gauge(PREFIX + "jobs_pending", tenant, "job_type", kind.label()).addAndGet(change);
    }

    /** Counts the traces that a redaction's job has removed, or found in a dry run. */
    public void redacted(TenantId tenant, boolean dryRun, long traces) {
        registry.counter(
                        PREFIX + "redaction_traces_found_total",
                        "tenant",
                        tenant.value(),
                        "mode",
                        dryRun ? "dry_run" : "apply")
                .increment((double) traces);
    }

    public void ended(FinishedJobs.Finished end) {
        if (!end.succeeded()) {
            count("jobs_failed_total", end.job().tenant(), end.job().kind());
            return;
        }
        count("jobs_completed_total", end.job().tenant(), end.job().kind());
        lastSuccess.record(end.job().kind());
        Duration took = Duration.between(end.job().began(), end.ended());
        Histograms.timer(PREFIX + "job_duration_seconds")
                .tag("job_type", end.job().kind().label())
                .register(registry)
                .record(took.isNegative() ? Duration.ZERO : took);
    }

    /** Counts a job that a worker returned; another worker will run it. */
    public void retried(RunningJob job) {
        registry.counter(
                        PREFIX + "jobs_retry_total",
                        "tenant",
                        job.tenant().value(),
                        "job_type",
                        job.kind().label(),
                        "worker_id",
                        job.worker())
                .increment();
    }

    /** Records the duration of a retention pass that deleted files. */
    public void retained(long nanos) {
        retention.record(nanos, TimeUnit.NANOSECONDS);
    }

    /** The blocks of a tenant whose deletion is delayed, and the time until the last one goes. */
    public void held(
            TenantId tenant, RetentionState.Cause cause, int blocks, long bytes, Duration left) {
        String name = "tempodb_retention_held_";
        gauge(name + "blocks", tenant, "cause", cause.label()).set(blocks);
        gauge(name + "bytes", tenant, "cause", cause.label()).set(bytes);
        gauge(name + "remaining_seconds", tenant, "cause", cause.label()).set(left.toSeconds());
    }

    /** Counts a poll that found no job. */
    public void notFound(String worker) {
        registry.counter(PREFIX + "jobs_not_found_total", "worker_id", worker).increment();
    }

    /** Blocks of a tenant that could be merged now. */
    public void outstanding(TenantId tenant, int blocks) {
        gauge("tempodb_compaction_outstanding_blocks", tenant).set(blocks);
    }

    /** The age of a tenant's oldest block in a window where blocks pile up. */
    public void unmerged(TenantId tenant, Duration age) {
        gauge("tempodb_compaction_unmerged_age_seconds", tenant).set(age.toSeconds());
    }

    /** Counts the jobs that workers have, and the blocks that are set aside. */
    public void watch(SchedulerState state, Set<TenantId> tenants, Instant now) {
        gauges.computeIfAbsent(REDACTIONS_WAITING, name -> registry.gauge(name, new AtomicLong()))
                .set(count(state.openRedactions(), r -> r.waitingFor() != null));
        for (TenantId tenant : tenants) {
            for (JobKind kind : EnumSet.complementOf(EnumSet.of(JobKind.INDEX))) {
                pending(tenant, kind, 0);
                gauge(PREFIX + "jobs_active", tenant, "job_type", kind.label())
                        .set(
                                count(
                                        state.jobs(),
                                        job -> job.tenant().equals(tenant) && job.kind() == kind));
            }
            gauge(PREFIX + "blocks_set_aside", tenant)
                    .set(
                            count(
                                    state.failures(),
                                    f -> f.tenant().equals(tenant) && f.setsAside(now)));
        }
    }

    /** Resets the gauges and ends the failures after the lease was lost. */
    public void idle() {
        gauges.values().forEach(value -> value.set(0));
        List.of(compaction, retentionPasses, redaction).forEach(OutcomeCounter::succeeded);
    }

    private static <T> int count(List<T> list, Predicate<T> counted) {
        return (int) list.stream().filter(counted).count();
    }

    private void count(String name, TenantId tenant, JobKind kind) {
        registry.counter(PREFIX + name, "tenant", tenant.value(), "job_type", kind.label())
                .increment();
    }

    private AtomicLong gauge(String name, TenantId tenant, String... tags) {
        return gauges.computeIfAbsent(
                name + ' ' + tenant + ' ' + String.join(" ", tags),
                key -> {
                    AtomicLong value = new AtomicLong();
                    Gauge.builder(name, value, AtomicLong::get)
                            .tag("tenant", tenant.value())
                            .tags(tags)
                            .register(registry);
                    return value;
                });
    }
}
