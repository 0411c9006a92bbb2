package io.tempo.livestore;

import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentView;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** The tenants of one store. Thread-safe. */
final class LiveTenants {

    private final LiveContext context;
    private final Map<TenantId, LiveTenant> tenants = new ConcurrentHashMap<>();

    private final ReentrantLock cutting = new ReentrantLock();

    /** Where the next spans of a tenant come from. */
    private volatile Function<TenantId, SegmentLog.Source> logs;

    /**
     * @param logs gives the heads of a tenant their logs
     */
    LiveTenants(LiveContext context, Function<TenantId, SegmentLog.Source> logs) {
        this.context = context;
        this.logs = logs;
    }

    /** A tenant; a new one if there was nothing of it. */
    LiveTenant get(TenantId id) {
        return tenants.computeIfAbsent(id, t -> new LiveTenant(context, t, logs.apply(t)));
    }

    /** Gives a tenant a block, while {@link #discardEmpty} cannot forget it. */
    LiveTenant add(TenantId id, LocalBlock block) {
        return tenants.compute(
                id,
                (_, known) -> {
                    LiveTenant tenant = known == null ? new LiveTenant(context, id, logs.apply(id)) : known;
                    tenant.blocks().add(block);
                    return tenant;
                });
    }

    /** A tenant, if it has recent data. */
    Optional<LiveTenant> find(TenantId id) {
        return Optional.ofNullable(tenants.get(id));
    }

    Collection<LiveTenant> all() {
        return tenants.values();
    }

    Set<TenantId> ids() {
        return Set.copyOf(tenants.keySet());
    }

    /** The next spans are of this section. For the thread that pushes. */
    void begin(Section next) {
        logs = tenant -> KafkaSegmentLog.of(next, tenant);
        tenants.values().forEach(tenant -> tenant.begin(KafkaSegmentLog.of(next, tenant.id())));
    }

    /** See {@link LiveTenant#open}. */
    RecentView open(TenantId id, Predicate<UUID> stored, List<String> missing) {
        long moment = context.clock().millis();
        LiveTenant tenant = tenants.get(id);
        return tenant == null ? View.empty(missing, moment) : tenant.open(stored, missing);
    }

    /** Ends idle traces and cuts old heads. */
    void sweep(Instant now) {
        HeadAgePolicy age = new HeadAgePolicy(context.settings().maxBlockDuration(), tenants.size());
        tenants.values().forEach(tenant -> tenant.sweep(now, age));
    }

    /**
     * Closes the oldest open segments of the largest tenants: only closed segments become blocks and
     * free their memory. Does nothing while another thread does the same.
     *
     * @param whenCut is called with each tenant whose head was cut
     */
    void cutLargestHeads(Consumer<LiveTenant> whenCut) {
        if (!cutting.tryLock()) {
            return;
        }
        try {
            // Sizes are copied, because they change while they are sorted.
            record Head(LiveTenant tenant, long bytes) {}
            List<Head> heads = new ArrayList<>();
            tenants.values().forEach(t -> heads.add(new Head(t, t.headMemoryBytes())));
            heads.sort(Comparator.comparingLong(Head::bytes).reversed());
            long wanted = context.memory().limit() / 32;
            for (Head head : heads) {
                if (wanted <= 0 || head.bytes == 0) {
                    break;
                }
                wanted -= head.bytes;
                head.tenant.closeOldest();
                whenCut.accept(head.tenant);
            }
        } finally {
            cutting.unlock();
        }
    }

    /** Whose head has the most bytes of memory; empty if there are no heads. */
    Optional<LiveTenant> withLargestHead() {
        return tenants.values().stream()
                .max(Comparator.comparingLong(LiveTenant::headMemoryBytes))
                .filter(tenant -> tenant.headMemoryBytes() > 0);
    }

    /** Forgets tenants that have nothing any more. */
    void discardEmpty() {
        for (LiveTenant tenant : tenants.values()) {
            tenants.computeIfPresent(
                    tenant.id(), (id, t) -> t == tenant && t.discardIfEmpty() ? null : t);
        }
    }
}
