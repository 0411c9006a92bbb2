package io.tempo.core.storage.blocks;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** What is measured of polling. */
final class PollMetrics {

    private final MeterRegistry registry;
    private final Clock clock;
    private final Timer duration;
    private final Map<TenantId, OfTenant> tenants = new ConcurrentHashMap<>();

    private static final class OfTenant {
        final AtomicBoolean isRegistered = new AtomicBoolean();
        volatile TenantBlocks blocks = TenantBlocks.NONE;
        volatile int builder;
        volatile Instant indexCreatedAt;
    }

    PollMetrics(MeterRegistry registry, Clock clock) {
        this.registry = registry;
        this.clock = clock;
        this.duration =
                Timer.builder("tempodb_blocklist_poll_duration_seconds")
                        .serviceLevelObjectives(
                                Duration.ofMillis(100),
                                Duration.ofSeconds(1),
                                Duration.ofSeconds(10),
                                Duration.ofSeconds(60),
                                Duration.ofSeconds(300))
                        .register(registry);
    }

    void polled(Timer.Sample sample) {
        sample.stop(duration);
    }

    /** A folder gets its gauges with its first block: until then it may be another program's. */
    void blocks(TenantId tenant, TenantBlocks blocks) {
        OfTenant of = of(tenant);
        of.blocks = blocks;
        if (!blocks.live().isEmpty() && !of.isRegistered.getAndSet(true)) {
            register(tenant, of);
        }
    }

    void builder(TenantId tenant, boolean builds) {
        of(tenant).builder = builds ? 1 : 0;
    }

    void index(TenantId tenant, Instant createdAt) {
        of(tenant).indexCreatedAt = createdAt;
    }

    void pollError(TenantId tenant) {
        counter("tempodb_blocklist_poll_errors_total", tenant).increment();
    }

    void indexError(TenantId tenant) {
        counter("tempodb_blocklist_tenant_index_errors_total", tenant).increment();
    }

    private Counter counter(String name, TenantId tenant) {
        return registry.counter(name, "tenant", tenant.value());
    }

    private OfTenant of(TenantId tenant) {
        return tenants.computeIfAbsent(tenant, _ -> new OfTenant());
    }

    private void register(TenantId tenant, OfTenant of) {
        gauge("tempodb_blocklist_length", tenant, of, o -> o.blocks.live().size());
        stored("tempodb_backend_objects_total", tenant, of, BlockMeta::totalObjects);
        stored("tempodb_backend_bytes_total", tenant, of, BlockMeta::size);
        gauge("tempodb_blocklist_tenant_index_builder", tenant, of, o -> o.builder);
        gauge("tempodb_blocklist_tenant_index_age_seconds", tenant, of, this::indexAge);
    }

    private void stored(String name, TenantId tenant, OfTenant of, ToLongFunction<BlockMeta> size) {
        gauge(name, tenant, of, o -> o.blocks.live().stream().mapToLong(size).sum(), "status", "live");
        gauge(
                name,
                tenant,
                of,
                o ->
                        Stream.concat(
                                        o.blocks.unmarked().stream(),
                                        o.blocks.compacted().stream().map(CompactedBlock::meta))
                                .mapToLong(size)
                                .sum(),
                "status",
                "compacted");
    }

    private double indexAge(OfTenant of) {
        Instant created = of.indexCreatedAt;
        return created == null ? 0 : Duration.between(created, clock.instant()).toMillis() / 1000.0;
    }

    private void gauge(
            String name, TenantId tenant, OfTenant of, ToDoubleFunction<OfTenant> value, String... labels) {
        Gauge.builder(name, of, value)
                .tag("tenant", tenant.value())
                .tags(labels)
                .strongReference(true)
                .register(registry);
    }
}
