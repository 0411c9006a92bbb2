package io.tempo.distributor;

import com.github.benmanes.caffeine.cache.Caffeine;

import io.tempo.core.model.TenantId;

import java.util.concurrent.ConcurrentMap;

/**
 * Creates bounded maps for per-tenant state that can be rebuilt. The bound is needed because
 * clients choose their tenant IDs.
 */
final class BoundedTenantMaps {

    /**
     * The most tenants in a map. An entry takes about 200 bytes, so a full map takes less than 1%
     * of the heap.
     */
    private static final long MAX_TENANTS = Runtime.getRuntime().maxMemory() >> 15;

    private BoundedTenantMaps() {}

    /** A map that drops the tenants that send least when it is full. */
    static <V> ConcurrentMap<TenantId, V> newMap() {
        return Caffeine.newBuilder()
                .maximumSize(MAX_TENANTS)
                .executor(Runnable::run)
                .<TenantId, V>build()
                .asMap();
    }
}
