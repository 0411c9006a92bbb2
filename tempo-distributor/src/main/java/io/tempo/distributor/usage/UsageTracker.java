package io.tempo.distributor.usage;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.tempo.core.config.DistributorConfig;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;

import java.time.InstantSource;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Passes spans to a sink and counts their bytes by the tenant's {@code
 * cost_attribution.dimensions}. A request that the sink refuses is not counted, so its retry is not
 * billed twice. Thread-safe.
 *
 * <p>Cost for tenants with dimensions: one more pass over each span's attributes.
 */
public final class UsageTracker implements SpanSink {

    private static final String METRIC = "tempo_usage_tracker_bytes_received";
    private static final long SWEEP_MILLIS = 60_000;

    private final SpanSink sink;
    private final DistributorConfig.CostAttribution config;
    private final Function<TenantId, OverrideLimits.CostAttribution> limits;
    private final MemoryAccount memory;
    private final InstantSource clock;
    private final MeterRegistry metrics;
    private final ConcurrentHashMap<TenantId, TenantUsage> tenants = new ConcurrentHashMap<>();
    private volatile long sweptMillis;

    /**
     * A tracker without series.
     *
     * @param memory the memory for all tenants' series; further series are counted as overflow
     */
    public UsageTracker(
            SpanSink sink,
            DistributorConfig.CostAttribution config,
            Function<TenantId, OverrideLimits.CostAttribution> limits,
            MemoryAccount memory,
            InstantSource clock,
            MeterRegistry metrics) {
        this.sink = sink;
        this.config = config;
        this.limits = limits;
        this.memory = memory;
        this.clock = clock;
        this.metrics = metrics;
    }

    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        PushResult result = sink.push(tenant, batch);
        OverrideLimits.CostAttribution own = limits.apply(tenant);
        if (!own.dimensions().isEmpty() && batch.spanCount() > 0) {
            count(tenant, own, batch);
        }
        return result;
    }

    private void count(TenantId tenant, OverrideLimits.CostAttribution own, SpanBatch batch) {
        long now = clock.millis();
        if (Math.abs(now - sweptMillis) >= SWEEP_MILLIS) {
            sweep(now);
        }
        int maxSeries = own.maxCardinality() > 0 ? own.maxCardinality() : config.maxCardinality();
        // Inside compute, so that a sweep cannot remove the tenant's series meanwhile.
        tenants.compute(
                tenant,
                (_, known) -> {
                    TenantUsage usage = known;
                    if (known == null || !known.hasDimensions(own.dimensions())) {
                        if (known != null) {
                            known.removeUnusedSince(Long.MAX_VALUE);
                        }
                        usage = new TenantUsage(own.dimensions(), memory);
                    }
                    if (usage.add(batch, maxSeries, now)) {
                        metrics.counter(
                                        "tempo_distributor_usage_tracker_errors_total",
                                        Tags.of("tenant", tenant.value(), "reason", "overflow"))
                                .increment();
                    }
                    return usage;
                });
    }

    private void sweep(long now) {
        sweptMillis = now;
        long stale = now - config.staleDuration().toMillis();
        for (TenantId tenant : tenants.keySet()) {
            tenants.computeIfPresent(
                    tenant, (_, usage) -> usage.removeUnusedSince(stale) ? null : usage);
        }
    }

    /** The series of some tenants in the text format of Prometheus. */
    public String page(Predicate<TenantId> shown) {
        sweep(clock.millis());
        CounterSnapshot.Builder counter = CounterSnapshot.builder().name(METRIC);
        tenants.forEach((tenant, usage) -> {
            if (shown.test(tenant)) {
                usage.addTo(counter, tenant);
            }
        });
        PrometheusMeterRegistry page = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        page.getPrometheusRegistry().register((Collector) counter::build);
        return page.scrape();
    }
}
