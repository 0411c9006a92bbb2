package io.tempo.core.storage.blocks;

import java.time.Duration;

/**
 * How the list of blocks is kept current; the keys {@code blocklist_poll…} and {@code
 * empty_tenant_deletion…} of {@code storage.trace}.
 *
 * @param interval from one poll to the next
 * @param concurrency metas of a tenant that are read at the same time
 * @param tenantConcurrency tenants that are polled at the same time
 * @param fallback whether a process that does not write a tenant's index lists its blocks itself,
 *     where the index cannot be used
 * @param staleTenantIndex age at which an index is no more used; zero for never
 * @param jitter most time to wait before a meta is read
 * @param tolerateConsecutiveErrors how often a tenant is tried again in one poll
 * @param tolerateTenantFailures tenants that may fail without the poll being given up
 * @param deleteEmptyTenants whether what is left of a tenant without blocks is deleted
 * @param emptyTenantDeletionAge how old all of that must be
 */
public record PollSettings(
        Duration interval,
        int concurrency,
        int tenantConcurrency,
        boolean fallback,
        Duration staleTenantIndex,
        Duration jitter,
        int tolerateConsecutiveErrors,
        int tolerateTenantFailures,
        boolean deleteEmptyTenants,
        Duration emptyTenantDeletionAge) {

    public PollSettings {
        concurrency = Math.max(1, concurrency);
        tenantConcurrency = Math.max(1, tenantConcurrency);
        if (emptyTenantDeletionAge.isZero()) {
            emptyTenantDeletionAge = Duration.ofHours(12);
        }
    }
}
