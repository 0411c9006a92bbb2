package io.tempo.querier.frontend.queue;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.noop.NoopGauge;
import io.tempo.core.metrics.Histograms;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryWorkStats;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/** Metrics of the query-frontend, named as Tempo's. Thread-safe. */
public final class FrontendMetrics {

    private final MeterRegistry registry;
    private final AtomicInteger slots = new AtomicInteger();
    private final ConcurrentHashMap<String, AtomicInteger> queueLengths = new ConcurrentHashMap<>();
    private final Counter partialAnswers;
    private final OutcomeCounter outcomes;
    private final DistributionSummary retries;
    private final Counter jobSeconds;

    /** Metrics in a registry. */
    public FrontendMetrics(MeterRegistry registry) {
        this.registry = registry;
        Gauge.builder("tempo_query_frontend_connected_clients", slots, AtomicInteger::get)
                .register(registry);
        this.partialAnswers =
                registry.counter("tempo_query_frontend_partial_answers_total");
        this.outcomes = OutcomeCounter.ofQueries(registry);
        this.jobSeconds =
                registry.counter("tempo_query_frontend_job_seconds_total");
        this.retries =
                DistributionSummary.builder("tempo_query_frontend_retries")
                        .serviceLevelObjectives(0.5, 1, 2, 3, 4, 5)
                        .register(registry);
    }

    /** For the cluster status. */
    public OutcomeCounter outcomes() {
        return outcomes;
    }

    void watchWaitingJobs(IntSupplier jobs) {
        Gauge.builder("tempo_query_frontend_waiting_jobs", jobs::getAsInt)
                .register(registry);
    }

    void jobEnded(long nanos) {
        jobSeconds.increment(nanos / 1e9);
    }

    void connectedSlots(int count) {
        slots.set(count);
    }

    void queueLength(String tenant, int length) {
        AtomicInteger value = queueLengths.computeIfAbsent(tenant, this::registerQueueLength);
        if (value != null) {
            value.set(length);
        }
    }

    /** Null if the registry takes no more tenants, so that the map is bounded as well. */
    private AtomicInteger registerQueueLength(String tenant) {
        AtomicInteger value = new AtomicInteger();
        Gauge gauge =
                Gauge.builder("tempo_query_frontend_queue_length", value, AtomicInteger::get)
                        .tag("user", tenant)
                        .register(registry);
        return gauge instanceof NoopGauge ? null : value;
    }

    void discarded(String tenant) {
        Counter.builder("tempo_query_frontend_discarded_requests_total")
                .tag("user", tenant)
                .register(registry)
                .increment();
    }

    /** A query has ended. */
    public void ended(QueryContext query, String result, boolean withinSlo, QueryWorkStats work, int again) {
        String tenant = query.tenantName();
        String op = query.operation().name().toLowerCase(Locale.ROOT);
        Counter.builder("tempo_query_frontend_queries_total")
                .tags("tenant", tenant, "op", op, "result", result)
                .register(registry)
                .increment();
        if (withinSlo) {
            Counter.builder("tempo_query_frontend_queries_within_slo_total")
                    .tags("tenant", tenant, "op", op, "result", result)
                    .register(registry)
                    .increment();
        }
        Counter.builder("tempo_query_frontend_bytes_inspected_total")
                .tags("tenant", tenant, "op", op)
                .register(registry)
                .increment(work.work().bytes());
        DistributionSummary.builder("tempo_query_frontend_jobs_per_query")
                .tag("op", op)
                .serviceLevelObjectives(1, 10, 100, 1_000, 10_000, 100_000, 1_000_000)
                .register(registry)
                .record(work.jobs());
        DistributionSummary.builder("tempo_query_frontend_bytes_processed_per_second")
                .tags("tenant", tenant, "op", op)
                .register(registry)
                .record(work.work().bytes() * 1e9 / Math.max(1, query.elapsedNanos()));
        Timer.builder("tempo_query_frontend_query_duration_seconds")
                .tag("op", op)
                .serviceLevelObjectives(Histograms.seconds(.01, .05, .25, 1, 5, 30))
                .register(registry)
                .record(Duration.ofNanos(query.elapsedNanos()));
        Timer.builder("tempo_query_frontend_queue_duration_seconds")
                .tag("op", op)
                .serviceLevelObjectives(Histograms.seconds(.001, .01, .1, 1, 10))
                .register(registry)
                .record(Duration.ofNanos(query.queuedNanos()));
        retries.record(again);
        partialAnswers.increment(work.caveats().isPartial() ? 1 : 0);
    }
}
