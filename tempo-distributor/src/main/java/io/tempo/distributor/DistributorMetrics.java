package io.tempo.distributor;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.metrics.Histograms;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.AttributeTruncation;
import io.tempo.core.tasks.OutcomeCounter;

import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The distributor's counters, under the names that Tempo's dashboards use. */
final class DistributorMetrics {

    private final MeterRegistry registry;
    private final Map<TenantId, PerTenant> tenants = BoundedTenantMaps.newMap();

    private record PerTenant(Counter ingressBytes, Counter receivedBytes, Counter receivedSpans,
            Counter receivedTraces, DistributionSummary pushBytes, Timer pushDuration) {}

    DistributorMetrics(MeterRegistry registry) {
        this.registry = registry;
    }

    /**
     * @param receiver {@code otlp}, {@code jaeger}, {@code zipkin} or {@code kafka}
     */
    Transport transport(String receiver, String transport) {
        Tags tags =
                Tags.of("receiver", receiver + "/" + receiver + "_receiver", "transport", transport);
        return new Transport(
                registry.counter("tempo_receiver_accepted_spans", tags),
                registry.counter("tempo_receiver_refused_spans", tags),
                registry.counter("tempo_receiver_refused_messages_total", tags));
    }

    /** Counts the records of a Kafka receiver that Kafka has lost before they were stored. */
    Counter droppedRecords(String reason) {
        return Counter.builder("tempo_distributor_records_dropped_total")
                .tag("reason", reason)
                .register(registry);
    }

    /** As {@link OutcomeCounter#addTask}. */
    OutcomeCounter addTask(String name) {
        return OutcomeCounter.addTask(name, registry);
    }

    void ingress(TenantId tenant, int bytes) {
        of(tenant).ingressBytes.increment(bytes);
    }

    void pushed(TenantId tenant, long nanos) {
        of(tenant).pushDuration.record(nanos, TimeUnit.NANOSECONDS);
    }

    void received(TenantId tenant, int bytes, int spans, int traces) {
        PerTenant counters = of(tenant);
        counters.receivedBytes.increment(bytes);
        counters.receivedSpans.increment(spans);
        counters.receivedTraces.increment(traces);
        counters.pushBytes.record(bytes);
    }

    void truncated(TenantId tenant, AttributeTruncation.Cut cut) {
        cut.countIn(registry, tenant);
    }

    void discarded(TenantId tenant, String reason, int spans) {
        registry.counter("tempo_discarded_spans_total", "tenant", tenant.value(), "reason", reason)
                .increment(spans);
    }

    private PerTenant of(TenantId tenant) {
        PerTenant counters = tenants.get(tenant);
        return counters != null ? counters : tenants.computeIfAbsent(tenant, this::create);
    }

    private PerTenant create(TenantId tenant) {
        return new PerTenant(
                registry.counter("tempo_distributor_ingress_bytes_total", "tenant", tenant.value()),
                registry.counter(
                        "tempo_distributor_bytes_received_total", "tenant", tenant.value()),
                registry.counter(
                        "tempo_distributor_spans_received_total", "tenant", tenant.value()),
                registry.counter(
                        "tempo_distributor_received_traces_total", "tenant", tenant.value()),
                DistributionSummary.builder("tempo_distributor_push_bytes")
                        .tag("tenant", tenant.value())
                        .serviceLevelObjectives(1 << 10, 1 << 12, 1 << 14, 1 << 16, 1 << 18, 1 << 20, 1 << 22, 1 << 24)
                        .register(registry),
                Histograms.timer("tempo_distributor_push_duration_seconds")
                        .tag("tenant", tenant.value())
                        .register(registry));
    }
}
