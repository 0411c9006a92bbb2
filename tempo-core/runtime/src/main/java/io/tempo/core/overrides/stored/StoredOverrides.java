package io.tempo.core.overrides.stored;

import com.google.common.util.concurrent.Striped;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.config.schema.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.core.tasks.RateLimitedLogger;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;

/**
 * Polls the stored limits of tenants and applies them to the {@link Overrides} of this process. If
 * a document cannot be read, its previous content stays in effect. Thread-safe.
 */
public final class StoredOverrides implements AutoCloseable {

    private static final int PARALLEL_READS = 32;

    private final OverridesStore store;
    private final Overrides overrides;
    private final Section defaults;
    private final Counter failures;
    private final Map<TenantId, UserLimits> limits = new ConcurrentHashMap<>();

    /**
     * Held from reading a tenant's document until it is in {@link #limits}, so an older document
     * never replaces a newer one.
     */
    private final Striped<Lock> locks = Striped.lock(8 * PARALLEL_READS);

    /** The listing entry of each document when it was last read. */
    private final Map<TenantId, Listed> listed = new ConcurrentHashMap<>();

    private final RateLimitedLogger warnings = new RateLimitedLogger(StoredOverrides.class);

    private final PeriodicTask poller;

    /**
     * The objects of a tenant in a listing.
     *
     * @param settled whether two polls have seen them so. Times in a listing are whole seconds, and
     *     would hide a second write in the same one
     */
    private record Listed(List<ObjectInfo> objects, boolean settled) {}

    /**
     * Reads nothing before {@link #start}. Closes the store when it is closed.
     *
     * @param defaults {@code overrides.defaults} by key
     */
    public StoredOverrides(
            OverridesStore store, Overrides overrides, Section defaults, MeterRegistry metrics) {
        this.store = store;
        this.overrides = overrides;
        this.defaults = defaults;
        this.failures =
                metrics.counter("tempo_overrides_user_configurable_overrides_reload_failed_total");
        this.poller =
                new PeriodicTask(
                        "overrides-poll",
                        "cannot list the stored overrides, keeping the previous limits",
                        metrics,
                        this::poll);
    }

    /**
     * Reads all documents, and then again at an interval unless that is zero.
     *
     * @throws IOException if the store cannot be listed
     */
    public void start(Duration interval) throws IOException {
        poll();
        if (interval.isPositive()) {
            poller.start(interval);
        }
    }

    /** Reads the documents that a listing shows as changed. */
    void poll() throws IOException {
        Map<TenantId, List<ObjectInfo>> found;
        try {
            found = store.list();
        } catch (IOException e) {
            failures.increment();
            throw e;
        }
        listed.keySet().retainAll(found.keySet());
        limits.keySet().forEach(tenant -> found.putIfAbsent(tenant, List.of()));
        found.entrySet()
                .removeIf(now -> new Listed(now.getValue(), true).equals(listed.get(now.getKey())));
        Concurrently.forEach(
                found.keySet(), PARALLEL_READS, tenant -> refresh(tenant, found.get(tenant)));
    }

    private void refresh(TenantId tenant, List<ObjectInfo> objects) {
        Lock lock = locks.get(tenant);
        lock.lock();
        try {
            set(tenant, store.read(tenant).limits());
            listed.compute(
                    tenant,
                    (_, before) ->
                            new Listed(
                                    objects, before != null && before.objects().equals(objects)));
        } catch (IOException | IllegalArgumentException e) {
            failures.increment();
            warnings.warn(
                    tenant,
                    "cannot read the stored overrides of tenant {}, keeping the previous limits:"
                            + " {}",
                    tenant,
                    e.getMessage());
        } finally {
            lock.unlock();
        }
    }

    private void set(TenantId tenant, Optional<UserLimits> document) {
        limits.compute(tenant, (_, _) -> document.orElse(null));
        overrides.overlay(tenant, document, defaults);
    }

    OverridesStore.Stored read(TenantId tenant) throws IOException {
        return store.read(tenant);
    }

    /**
     * Writes through {@link OverridesStore#write}. The change is in effect in this process on
     * return.
     */
    String write(TenantId tenant, OverridesStore.Stored before, Optional<UserLimits> document)
            throws IOException {
        Lock lock = locks.get(tenant);
        lock.lock();
        try {
            String etag = store.write(tenant, before, document);
            set(tenant, document);
            return etag;
        } finally {
            lock.unlock();
        }
    }

    /** The limits that a tenant would have with a document. */
    Section merged(TenantId tenant, UserLimits document) {
        return document.over(overrides.runtimeEntry(tenant).orElse(defaults));
    }

    /** The keys of a document that the runtime file sets for a tenant. */
    List<String> setByRuntimeFile(TenantId tenant) {
        return overrides.runtimeEntry(tenant).map(UserLimits::writtenIn).orElse(List.of());
    }

    /** The documents that are in effect; a read-only view. */
    public Map<TenantId, UserLimits> documents() {
        return Collections.unmodifiableMap(limits);
    }

    @Override
    public void close() {
        poller.close();
        store.close();
    }
}
