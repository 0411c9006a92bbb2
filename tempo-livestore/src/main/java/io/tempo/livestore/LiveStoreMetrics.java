package io.tempo.livestore;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.metrics.Histograms;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** What is measured, under the reference's names where it has them. */
final class LiveStoreMetrics {

    final MeterRegistry registry;
    private final Map<Segment.CutReason, Counter> blocksCut =
            new EnumMap<>(Segment.CutReason.class);
    final Counter blocksCompleted;
    final Counter failedCompletions;
    final Counter completionRetries;
    final Timer completionDuration;
    final DistributionSummary completionSize;
    final Counter blocksFlushed;
    final Counter failedFlushes;
    final Counter flushRetries;
    final Timer flushDuration;
    final DistributionSummary flushSize;
    final Counter blocksCleared;
    final Counter walDamages;
    final Counter walDamagedBytes;
    final Counter tracesCarried;
    private final Timer backPressure;
    private final Counter waitingForWriters;
    private final Counter waitingForMemory;

    private final Map<TenantId, OfTenant> tenants = new HashMap<>();
    private final List<Meter> gauges = new ArrayList<>();

    /** What is counted for one tenant, in all stores of the process. */
    static final class OfTenant {
        final Counter bytesReceived;
        final Counter recordsProcessed;
        final Counter tracesCreated;
        final Counter traceTooLarge;
        private final List<LiveTenant> parts = new CopyOnWriteArrayList<>();
        private final List<Meter> gauges = new ArrayList<>();

        OfTenant(MeterRegistry registry, TenantId tenant) {
            String id = tenant.value();
            bytesReceived =
                    registry.counter(
                            "tempo_live_store_bytes_received_total",
                            "tenant",
                            id,
                            "data_type",
                            "trace");
            recordsProcessed =
                    registry.counter("tempo_live_store_records_processed_total", "tenant", id);
            tracesCreated = registry.counter("tempo_live_store_traces_created_total", "tenant", id);
            traceTooLarge = discarded(registry, id, "trace_too_large");
            // The distributor counts these; rate() needs the series before the first refusal.
            discarded(registry, id, LiveTenant.LIVE_TRACES_EXCEEDED);
            gauge(registry, id, "tempo_live_store_live_traces", LiveTenant::liveTraces);
            gauge(registry, id, "tempo_live_store_live_trace_bytes", LiveTenant::memoryBytes);
        }

        private void gauge(
                MeterRegistry registry, String id, String name, ToLongFunction<LiveTenant> value) {
            gauges.add(
                    Gauge.builder(name, parts, p -> p.stream().mapToLong(value).sum())
                            .tag("tenant", id)
                            .register(registry));
        }

        private static Counter discarded(MeterRegistry registry, String id, String reason) {
            return registry.counter("tempo_discarded_spans_total", "reason", reason, "tenant", id);
        }
    }

    LiveStoreMetrics(MeterRegistry registry) {
        this.registry = registry;
        for (Segment.CutReason reason : Segment.CutReason.values()) {
            blocksCut.put(
                    reason,
                    registry.counter(
                            "tempo_live_store_blocks_cut_total", "reason", reason.label()));
        }
        blocksCompleted = registry.counter("tempo_live_store_blocks_completed_total");
        failedCompletions = registry.counter("tempo_live_store_failed_completions_total");
        completionRetries = registry.counter("tempo_live_store_completion_retries_total");
        completionDuration = timer("tempo_live_store_completion_duration_seconds");
        completionSize =
                Histograms.blockSizes("tempo_live_store_completion_size_bytes").register(registry);
        blocksFlushed = registry.counter("tempo_live_store_local_blocks_flushed_total");
        failedFlushes = registry.counter("tempo_live_store_local_failed_flushes_total");
        flushRetries = registry.counter("tempo_live_store_local_flush_retries_total");
        flushDuration = timer("tempo_live_store_local_flush_duration_seconds");
        flushSize =
                Histograms.blockSizes("tempo_live_store_local_flush_size_bytes").register(registry);
        blocksCleared =
                registry.counter("tempo_live_store_blocks_cleared_total", "block_type", "complete");
        walDamages = registry.counter("tempo_live_store_wal_damages_total");
        walDamagedBytes = registry.counter("tempo_live_store_wal_damaged_bytes_total");
        tracesCarried = registry.counter("tempo_live_store_traces_carried_total");
        backPressure =
                Histograms.timer("tempo_live_store_back_pressure_duration_seconds").register(registry);
        String waited = "tempo_live_store_back_pressure_seconds_total";
        waitingForWriters = registry.counter(waited, "reason", "waiting_for_wal");
        waitingForMemory = registry.counter(waited, "reason", "waiting_for_live_traces");
    }

    /** Begins to measure what is not told but asked. */
    void watch(IntSupplier queuedBlocks, LiveMemory memory) {
        gauge("tempo_live_store_complete_queue_length", queuedBlocks::getAsInt);
        gauge("tempo_live_store_memory_bytes", memory::used);
        gauge("tempo_live_store_memory_limit_bytes", memory::limit);
    }

    /** A request waited until blocks were written. */
    void waitedForWriters(long nanos) {
        waited(waitingForWriters, nanos);
    }

    /** A partition was not read because the memory for live traces was full. */
    void waitedForMemory(long nanos) {
        waited(waitingForMemory, nanos);
    }

    private void waited(Counter seconds, long nanos) {
        seconds.increment(nanos / 1e9);
        backPressure.record(Duration.ofNanos(nanos));
    }

    void cut(Segment.CutReason reason) {
        blocksCut.get(reason).increment();
    }

    /** Begins to measure what a store has of a tenant. */
    synchronized OfTenant add(LiveTenant part) {
        OfTenant tenant = tenants.computeIfAbsent(part.id(), id -> new OfTenant(registry, id));
        tenant.parts.add(part);
        return tenant;
    }

    /**
     * Stops measuring what a store had of a tenant; the counters stay.
     *
     * @param part a second time does nothing
     */
    synchronized void remove(LiveTenant part) {
        OfTenant tenant = tenants.get(part.id());
        if (tenant != null && tenant.parts.remove(part) && tenant.parts.isEmpty()) {
            tenant.gauges.forEach(registry::remove);
            tenants.remove(part.id());
        }
    }

    /** Unregisters all gauges, which refer to one store; the counters stay. */
    synchronized void removeGauges() {
        gauges.forEach(registry::remove);
        tenants.values().forEach(tenant -> tenant.gauges.forEach(registry::remove));
    }

    private synchronized void gauge(String name, Supplier<Number> value) {
        gauges.add(Gauge.builder(name, value).strongReference(true).register(registry));
    }

    private Timer timer(String name) {
        return Timer.builder(name)
                .serviceLevelObjectives(Histograms.doubling(Duration.ofSeconds(1), 10))
                .register(registry);
    }

    /** Counts the spans of a request that is too large for the memory. */
    void neverFits(TenantId tenant, int spans) {
        OfTenant.discarded(registry, tenant.value(), LiveTenant.LIVE_TRACES_EXCEEDED).increment(spans);
    }
}
