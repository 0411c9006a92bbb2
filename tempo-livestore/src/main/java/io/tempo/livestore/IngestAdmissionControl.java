package io.tempo.livestore;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.tasks.RateLimitedLogger;

import java.time.Duration;
import java.util.Optional;

/**
 * Refuses ingest requests that the heap has no room for: those of a tenant beyond the limit on
 * tenants, those of the largest tenants when memory is short, and all when the block list has
 * outgrown its share. Thread-safe.
 */
final class IngestAdmissionControl {

    private static final Duration RETRY_SOON = Duration.ofSeconds(1);
    private static final Duration RETRY_LATER = Duration.ofSeconds(30);

    private final LiveContext context;
    private final LiveTenants tenants;
    private final RateLimitedLogger warnings = new RateLimitedLogger(IngestAdmissionControl.class);
    private volatile long listedBlocks;

    IngestAdmissionControl(LiveContext context, LiveTenants tenants) {
        this.context = context;
        this.tenants = tenants;
    }

    /** The last sentence of a refusal that more memory would avoid. */
    static String heapAdvice() {
        return "The limit follows from the heap of %,d MiB; raise it with -Xmx"
                .formatted(Runtime.getRuntime().maxMemory() >> 20);
    }

    /**
     * Checks that a request of a tenant may be stored.
     *
     * @throws IngestBackpressureException naming the limit
     */
    void check(TenantId id) throws IngestBackpressureException {
        LiveStoreSettings settings = context.settings();
        if (listedBlocks > settings.maxListedBlocks()) {
            throw refusal(
                    "object storage has %,d blocks, and the block list has room for %,d"
                            .formatted(listedBlocks, settings.maxListedBlocks()),
                    RETRY_LATER);
        }
        Optional<LiveTenant> tenant = tenants.find(id);
        if (tenant.isEmpty() && tenants.all().size() >= settings.maxTenants()) {
            throw refusal(
                    "no room for tenant %s: the live-store holds recent data of at most %,d tenants"
                            .formatted(id, settings.maxTenants()),
                    RETRY_LATER);
        }
        long held = tenant.map(LiveTenant::memoryBytes).orElse(0L);
        if (context.memory().isInReserve() && held > largestTenantBytes() / 2) {
            throw refusal(
                    "tenant %s has %,d bytes of live traces, and the remaining memory is reserved for smaller tenants"
                            .formatted(id, held),
                    RETRY_SOON);
        }
    }

    private long largestTenantBytes() {
        long largest = 0;
        for (LiveTenant tenant : tenants.all()) {
            largest = Math.max(largest, tenant.memoryBytes());
        }
        return largest;
    }

    private IngestBackpressureException refusal(String reason, Duration retryAfter) {
        String message = reason + ". " + heapAdvice();
        // Operators do not see the errors of clients.
        warnings.warn("refusal", "Refusing spans: {}", message);
        return new IngestBackpressureException(message, retryAfter);
    }

    /** Counts the blocks of the list for the next checks. */
    void count(BlockList list) {
        long count = 0;
        for (TenantId tenant : list.tenants()) {
            TenantBlocks blocks = list.blocks(tenant);
            count += blocks.live().size() + blocks.unmarked().size() + blocks.compacted().size();
        }
        listedBlocks = count;
    }
}
